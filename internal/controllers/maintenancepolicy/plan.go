// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/versions"
)

const (
	// maxWave limits the Clusters that one plan changes, as for classes.
	maxWave = 50
	// obstacleRecheck is for images, bundles and field managers, whose changes cause no event.
	obstacleRecheck = time.Minute
)

// Plan decides which Clusters get their patch version now.
func Plan(s Snapshot) plan.Plan[maintenancev1.MaintenancePolicyStatus] {
	limits := limitsOf(s)
	invalid, gate := cmp.Or(windows.Validate(s.Policy), limits.Err), windows.OfPolicy(s.Policy, s.Now)
	var p progress
	var decided plan.Decision
	switch paused, why := lifecycle.Paused(nil, s.Policy); {
	case invalid != nil:
		decided = plan.Block("InvalidSpec", invalid.Error())
	case paused && hasPatches(s.Policy):
		decided = plan.Wait(clusterv1.PausedReason, why)
	default:
		p = newProgress(s, limits)
		decided = p.decide(s)
	}
	decided.Recheck = plan.Earliest(decided.Recheck, p.recheck, p.Proven, gate.Recheck)
	result := plan.New(decided, newStatus(s, gate, invalid, decided.Outcome, p.pending))
	result.Warning = p.Warning
	if len(p.obstacles) > 0 {
		result.Warning = plan.Warning{Reason: p.obstacles[0].Reason, Message: sentence(p.obstacles[0])}
	}
	return result
}

func limitsOf(s Snapshot) waves.Limits {
	spec := ptr.Deref(s.Policy.Spec.PatchVersions, maintenancev1.PatchVersions{})
	for _, version := range spec.Versions {
		if _, err := versions.Parse(version); err != nil {
			return waves.Limits{Err: fmt.Errorf("spec.patchVersions.versions: %w", err)}
		}
	}
	limits := waves.ParseLimits(cmp.Or(spec.MaxChangingClusters, new(intstr.FromInt32(1))).String(), spec.ChangeFirst, int(s.Selected))
	limits.Most, limits.MinHealthy = maxWave, time.Duration(spec.MinHealthySeconds)*time.Second
	if limits.Err != nil {
		limits.Err = fmt.Errorf("spec.patchVersions: %w", limits.Err)
	}
	return limits
}

// progress is the state of the waves.
type progress struct {
	waves.Step[Cluster]
	// pending has the causes first, then the Clusters that wait for them.
	pending, obstacles []maintenancev1.PendingPatch
	recheck            time.Time
}

func newProgress(s Snapshot, limits waves.Limits) (p progress) {
	var stopping, held, later []maintenancev1.PendingPatch
	lacking := slices.DeleteFunc(slices.Clone(s.Clusters), func(c Cluster) bool { return len(c.Edits) == 0 || c.paused() })
	p.Step = rolloutOf(s, limits).Step()
	for _, c := range s.Clusters {
		add := func(list *[]maintenancev1.PendingPatch, reason, message string) {
			*list = append(*list, maintenancev1.PendingPatch{Cluster: c.Name, Version: c.Target, Reason: reason, Message: message})
		}
		same, gate := func(other Cluster) bool { return other.Name == c.Name }, s.gateOf(c)
		p.recheck = plan.Earliest(p.recheck, gate.Recheck)
		switch reason, message := c.stop(); {
		case reason == revertedReason:
			add(&stopping, reason, message)
		case reason == upgradingReason, reason != "" && len(lacking) > 0:
			add(&stopping, reason, fmt.Sprintf("%s, and the next wave waits for it; see: slipway why cluster/%s -n %s", message, c.Name, c.Namespace))
		case len(c.Edits) == 0:
		case slices.ContainsFunc(p.Next, same):
			add(&stopping, upgradingReason, "it gets "+c.Target)
		case c.paused():
			add(&later, clusterv1.PausedReason, "it is paused")
		case p.Lost != "":
			add(&stopping, waves.StoppedReason, p.Lost)
		case p.Proving != "":
			add(&stopping, waves.ProvingReason, p.Proving)
		case c.Obstacle != nil:
			add(&p.obstacles, c.Obstacle.Reason, c.Obstacle.Message)
			p.recheck = plan.Earliest(p.recheck, s.Now.Add(obstacleRecheck))
		case gate.Closed && slices.ContainsFunc(p.First, same):
			add(&held, gate.Hold().Outcome.Reason, gate.Message)
		case !isSettled(c.Cluster):
			add(&held, busyReason, "another change of it is not complete")
		default:
			add(&later, waveReason, "other Clusters are upgraded first")
		}
	}
	p.pending = slices.Concat(stopping, p.obstacles, held, later)
	return p
}

// gateOf begins no upgrade during an override, which a person has set for some other, urgent change.
func (s Snapshot) gateOf(c Cluster) windows.Gate {
	if c.begun() {
		return windows.Of(s.Policies, c.Cluster, s.Now)
	}
	return windows.Scheduled(s.Policies, c.Cluster, s.Now)
}

func rolloutOf(s Snapshot, limits waves.Limits) waves.Rollout[Cluster] {
	rollout := waves.Rollout[Cluster]{Kind: windows.PolicyKind, Owner: s.Policy, Limits: limits, Now: s.Now}
	if hasPatches(s.Policy) {
		rollout.Changes = s.Policy.Spec.PatchVersions.Versions
	}
	for _, c := range s.Clusters {
		m := waves.Member[Cluster]{
			Value: c, Name: c.Name, Labels: c.Labels, Change: c.Target, Begun: c.begun(), Delayed: c.Obstacle != nil || !isSettled(c.Cluster) || s.gateOf(c).Closed,
		}
		m.HealthySince = waves.AvailableSince(c.Status.Conditions)
		recorded := waves.Recorded(s.Policy, c.Name)
		patched := recorded || c.Annotations[windows.PatchedAnnotation] == c.Target ||
			c.ControlPlane != nil && c.ControlPlane.GetAnnotations()[windows.PatchedAnnotation] == c.Target
		switch reason, _ := c.stop(); {
		case reason != "" && !c.paused() && patched:
			m.Stage = waves.Changing
		case reason != "":
			m.Stage = waves.Unknown
		case len(c.Edits) > 0 && !c.paused():
			m.Stage = waves.Waiting
		case len(c.Edits) > 0 && !recorded: // otherwise a person has passed it over with the pause
			m.Stage = waves.Later
		}
		rollout.Members = append(rollout.Members, m)
	}
	for _, c := range s.Others { // a canary may have another minor version
		rollout.Members = append(rollout.Members, waves.Member[Cluster]{Name: c.Name, Labels: c.Labels})
	}
	return rollout
}

func sentence(patch maintenancev1.PendingPatch) string {
	return fmt.Sprintf("%s for Cluster %s: %s", patch.Version, patch.Cluster, patch.Message)
}

func (p progress) decide(s Snapshot) plan.Decision {
	switch {
	case len(p.pending)+len(p.Record) == 0:
		return plan.Converge("UpToDate")
	case len(p.pending) == 0:
		return plan.Act(upgradingReason, "", p.Record...)
	case len(p.Next) == 0:
		decided := p.hold(s)
		decided.Actions = p.Record
		return decided
	}
	actions := p.Record
	created := map[*unstructured.Unstructured]bool{}
	for _, c := range p.Next {
		edits := c.Edits
		if !c.begun() {
			edits = edits[:1] // the workers follow when the control plane is upgraded and healthy
		}
		for _, edit := range edits {
			if template := edit.Template; template != nil && template.GetUID() == "" && !created[template] {
				created[template] = true
				actions = append(actions, plan.Create{Object: template, Reason: "it has the image of " + c.Target})
			}
			actions = append(actions, edit.patch(c.Target, s.Policy.Name))
		}
	}
	return plan.Act(upgradingReason, sentence(p.pending[0]), actions...)
}

// hold explains the first pending patch, which is the cause of the others.
func (p progress) hold(s Snapshot) plan.Decision {
	first := p.pending[0]
	cluster := s.Clusters[slices.IndexFunc(s.Clusters, func(c Cluster) bool { return c.Name == first.Cluster })].Cluster
	waiting := plan.Wait(first.Reason, sentence(first)).AsPlanned()
	switch reason := first.Reason; {
	case reason == waves.ProvingReason:
		return waiting
	case reason == clusterv1.PausedReason && lifecycle.Moving(cluster):
		waiting.Outcome.Reason = movingReason
	case slices.Contains(p.obstacles, first), reason == clusterv1.PausedReason, reason == waves.StoppedReason, reason == revertedReason,
		reason == maintenancev1.NoWindowReason:
		blocked := plan.Block(reason, sentence(first)).For(clusterv1.ClusterKind, first.Cluster)
		return nodeimages.UnlessBuilt(blocked, cluster, nodeimages.NeededSince(s.Policy.Status.Conditions, s.Now), s.Now)
	}
	return waiting.For(clusterv1.ClusterKind, first.Cluster)
}

// patch fails if the spec has changed meanwhile, so that it never takes back a user's newer version.
func (e Edit) patch(target, policy string) plan.Patch {
	changes := []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(e.Object.GetUID())},
		{Op: "test", Path: "/metadata/generation", Value: e.Object.GetGeneration()},
		{Op: "replace", Path: "/" + strings.Join(e.VersionPath, "/"), Value: target},
	}
	if len(e.Object.GetAnnotations()) == 0 {
		changes = append(changes, plan.PatchOperation{Op: "test", Path: "/metadata/resourceVersion", Value: e.Object.GetResourceVersion()},
			plan.PatchOperation{Op: "add", Path: "/metadata/annotations", Value: map[string]string{}})
	}
	mark := "/metadata/annotations/" + strings.ReplaceAll(windows.PatchedAnnotation, "/", "~1")
	changes = append(changes, plan.PatchOperation{Op: "add", Path: mark, Value: target})
	if e.Template != nil {
		changes = append(changes, plan.PatchOperation{Op: "replace", Path: "/" + strings.Join(e.InfrastructurePath, "/") + "/name", Value: e.Template.GetName()})
	}
	return plan.Patch{Ref: plan.RefTo(e.Kind, e.Object), Operations: changes, Reason: fmt.Sprintf("MaintenancePolicy %s lists %s", policy, target)}
}
