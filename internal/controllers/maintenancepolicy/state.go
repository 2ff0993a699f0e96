// SPDX-License-Identifier: Apache-2.0

package maintenancepolicy

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now    time.Time
	Policy *maintenancev1.MaintenancePolicy
	// Policies are all of the namespace.
	Policies []maintenancev1.MaintenancePolicy
	Selected int32
	// Clusters are the selected ones for whose minor version the policy has the patch versions, sorted by name.
	Clusters []Cluster
	// Others are the selected ones with other minor versions.
	Others      []*clusterv1.Cluster
	LastFailure *plan.Failure
}

// Cluster is a cluster with the objects that state its versions.
type Cluster struct {
	*clusterv1.Cluster
	// Version is the specified one of the topology or the control plane, and Target the newest listed one of its minor version.
	Version, Target string
	ControlPlane    *contract.Object
	Workers         []topology.ExistingWorkers
	// Edits are the remaining writes: of the Cluster if it has a class, otherwise of its control plane and its workers.
	Edits []Edit
	// Obstacle prevents all edits. It is not searched for while a Cluster stops the waves.
	Obstacle *Obstacle
}

// Edit gives one object the target version.
type Edit struct {
	Kind   schema.GroupVersionKind
	Object metav1.Object
	// From is the value at VersionPath, and Infrastructure the one at InfrastructurePath.
	From                            string
	Infrastructure                  contract.Ref
	VersionPath, InfrastructurePath []string
	// Template takes the place of Infrastructure; nil if that stays. It has no UID if it does not exist yet.
	Template *unstructured.Unstructured
}

// Obstacle keeps a Cluster at its version until a person acts.
type Obstacle struct{ Reason, Message string }

func (o *Obstacle) Error() string { return o.Message }

func obstacle(reason, format string, values ...any) *Obstacle {
	return &Obstacle{reason, fmt.Sprintf(format, values...)}
}

// The reasons in status.patches, beside the ones for a closed window and a pause.
const (
	upgradingReason   = "Upgrading"
	unhealthyReason   = "ClusterNotHealthy"
	revertedReason    = "VersionReverted"
	busyReason        = "ClusterBusy"
	waveReason        = "WaitingForWave"
	gitOpsReason      = "ManagedByGitOps"
	unsupportedReason = "NeedsManualUpgrade"
)

// movingReason is the outcome for the pause of a move, because the engine publishes no wait with the reason Paused.
const movingReason = "ClusterMoving"

func hasPatches(policy *maintenancev1.MaintenancePolicy) bool {
	return policy.Spec.PatchVersions != nil
}

// patches reports whether the policy is the first by name with versions for a Cluster. Two would bypass each other's waves.
func (s Snapshot) patches(cluster *clusterv1.Cluster) bool {
	selecting := windows.Selecting(s.Policies, cluster)
	first := slices.IndexFunc(selecting, hasPatches)
	return first >= 0 && selecting[first].Name == s.Policy.Name
}

// distribution matches the name in a suffix such as +rke2r1 or -eks-5.
var distribution = regexp.MustCompile(`[-+][A-Za-z]*`)

// sameSeries reports whether a listed version can be a patch of another: it has the same minor version and distribution. That excludes
// release candidates too.
func sameSeries(listed, version string) bool {
	a, errA := versions.Parse(listed)
	b, errB := versions.Parse(version)
	return errA == nil && errB == nil && a.Major() == b.Major() && a.Minor() == b.Minor() && distribution.FindString(listed) == distribution.FindString(version)
}

// targetOf is empty if no listed version is of the same series.
func targetOf(listed []string, version string) (target string) {
	for _, candidate := range listed {
		if sameSeries(candidate, version) && (target == "" || isNewer(candidate, target)) {
			target = candidate
		}
	}
	return target
}

func isNewer(a, b string) bool { return versions.Reached(a, b) && !versions.Reached(b, a) }

// neededEdits leaves out workers of another minor version, which their user keeps there.
func (c Cluster) neededEdits() (edits []Edit) {
	if c.Spec.Topology.IsDefined() {
		edits = append(edits, Edit{Kind: clusterKind, Object: c.Cluster, From: c.Version, VersionPath: []string{"spec", "topology", "version"}})
	} else {
		edits = append(edits, controlPlaneEdit(c.ControlPlane))
		for _, workers := range c.Workers {
			edits = append(edits, workersEdit(workers))
		}
	}
	return slices.DeleteFunc(edits, func(e Edit) bool { return !sameSeries(c.Target, e.From) || !isNewer(c.Target, e.From) })
}

func controlPlaneEdit(object *contract.Object) Edit {
	edit := Edit{Kind: object.GroupVersionKind(), Object: object, From: object.DesiredVersion(), VersionPath: []string{"spec", "version"}}
	// The contract v1beta1 uses the second path, and an API version instead of the group.
	for _, path := range [][]string{{"spec", "machineTemplate", "spec", "infrastructureRef"}, {"spec", "machineTemplate", "infrastructureRef"}} {
		if ref, found, _ := unstructured.NestedStringMap(object.Object, path...); found {
			group, _, _ := strings.Cut(cmp.Or(ref["apiGroup"], ref["apiVersion"]), "/")
			edit.Infrastructure, edit.InfrastructurePath = contract.Ref{APIGroup: group, Kind: ref["kind"], Name: ref["name"]}, path
			break
		}
	}
	return edit
}

func workersEdit(workers topology.ExistingWorkers) Edit {
	edit := Edit{
		Kind: deploymentKind, Object: workers.Object(), From: workers.MachineSpec().Version,
		Infrastructure: contract.RefFrom(workers.MachineSpec().InfrastructureRef),
		VersionPath:    []string{"spec", "template", "spec", "version"}, InfrastructurePath: []string{"spec", "template", "spec", "infrastructureRef"},
	}
	if workers.Pool != nil {
		edit.Kind = poolKind
	}
	return edit
}

// begun reports whether at most the workers lack the target.
func (c Cluster) begun() bool { return !isNewer(c.Target, c.Version) }

func (c Cluster) paused() bool {
	paused, _ := lifecycle.Paused(c.Cluster, c.Cluster)
	return paused
}

// stop returns the reason for which a Cluster holds the next wave; empty if it does not. An upgrade to any version counts, so that a longer
// list does not pass a canary that has failed.
func (c Cluster) stop() (reason, message string) {
	lags := func(running string) bool { return !versions.Reached(running, c.Version) }
	incomplete := func(workers topology.ExistingWorkers) bool { return !workers.IsComplete() }
	switch {
	case c.paused() && lifecycle.Moving(c.Cluster):
		return clusterv1.PausedReason, "it is being moved"
	case c.paused():
	case slices.ContainsFunc(c.Edits, func(e Edit) bool { return e.Object.GetAnnotations()[windows.PatchedAnnotation] == c.Target }):
		return revertedReason, "its version was set back, so the waves have stopped; remove " + c.Target + " from the list, or upgrade this Cluster yourself"
	case slices.ContainsFunc(controlPlaneVersions(c.Cluster), lags), slices.ContainsFunc(c.Workers, topology.ExistingWorkers.IsUpgrading):
		return upgradingReason, "its upgrade to " + c.Version + " is not complete"
	case !isAvailable(c.Cluster):
		return unhealthyReason, "it is not Available"
	case c.begun() && (!isSettled(c.Cluster) || slices.ContainsFunc(c.Workers, incomplete)):
		return unhealthyReason, "not all of its machines and add-ons are up to date and available"
	}
	return "", ""
}

// controlPlaneVersions are from the same status as the Cluster's conditions, so these cannot be from before the upgrade.
func controlPlaneVersions(cluster *clusterv1.Cluster) (running []string) {
	if cluster.Status.ControlPlane != nil {
		for _, counted := range cluster.Status.ControlPlane.Versions {
			running = append(running, counted.Version)
		}
	}
	return running
}

func isAvailable(cluster *clusterv1.Cluster) bool {
	return conditions.HasStatus(cluster.Status.Conditions, clusterv1.AvailableCondition, metav1.ConditionTrue)
}

// isSettled is false for a provider that reports no running version, because the end of its upgrade would be unknown.
func isSettled(cluster *clusterv1.Cluster) bool {
	found := conditions.Find(cluster.Status.Conditions, clusterv1.ReconcilingCondition)
	return found != nil && found.Status == metav1.ConditionFalse && found.ObservedGeneration == cluster.Generation &&
		precedence.Running(cluster) == 0 && len(controlPlaneVersions(cluster)) > 0
}
