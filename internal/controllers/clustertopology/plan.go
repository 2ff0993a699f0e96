// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
)

const (
	name = "topology"

	// unwatchedRecheck applies to problems with objects that cause no events here, such as missing providers.
	unwatchedRecheck = 10 * time.Second
	// revisionRecheck reports a lost revision before the Cluster needs it.
	revisionRecheck = 10 * time.Minute

	waitingForDeletionReason = "WaitingForDeletion"
)

var (
	kind            = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	deploymentKind  = clusterv1.GroupVersion.WithKind(clusterv1.MachineDeploymentKind)
	poolKind        = clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind)
	healthCheckKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineHealthCheckKind)
)

// Plan creates and updates the objects of a Cluster with a ClusterClass.
func Plan(s Snapshot) plan.Plan[Status] {
	decided, found := decide(s)
	if len(decided.Actions) > 0 && !s.CommitEnds.IsZero() { // GitOps tools apply a Cluster before its settings
		decided = plan.Wait(configv1.WaitingForSettingsReason, "the change starts in a few seconds, with the settings that belong to it").RecheckAt(s.CommitEnds)
		found.active = false
	}
	shown := status(s, decided, found)
	// The release waits for a quiet moment: while a Cluster is created, the positions of its managed fields change.
	if release := releaseVariables(s.Cluster); release != nil && len(decided.Actions) == 0 && found.active {
		decided = plan.Act("ReleasingVariables", "", release)
	}
	// The stored revision stands in for a deleted template, so the condition stays true. But the class cannot change, and new Clusters cannot use it.
	if lost := s.LostTemplate; lost.Name != "" && decided.Outcome.Kind == plan.Converged && !hasOwnBuiltinClass(s.Cluster) {
		decided = plan.Block("TemplatesMissing", fmt.Sprintf("%s of ClusterClass %s does not exist: create it again, or correct the class", lost, s.Class.Name)).
			ForSubject(lost).RecheckAt(decided.Recheck)
	}
	if s.RevisionIsStored {
		decided = decided.RecheckAt(plan.Earliest(decided.Recheck, s.Now.Add(revisionRecheck)))
	}
	if s.Files != nil {
		decided = decided.RecheckAt(plan.Earliest(decided.Recheck, s.Now.Add(filesRecheck)))
	}
	decided.Recheck = plan.Earliest(decided.Recheck, s.External.RecheckAt, s.Gate.Recheck)
	result := plan.New(decided, shown)
	if found.warning != "" {
		result.Warning = plan.Warning{Reason: "TopologyWarning", Message: found.warning}
	}
	return withoutEarlySuccess(s, result)
}

// findings are the results of a decision that the status shows.
type findings struct {
	topology.Upgrade
	// active is false if the Cluster must not be changed.
	active  bool
	warning string
	// held is true if the next version of the control plane waits for a maintenance window.
	held bool
	// hook is the life-cycle hook that is due; nil if there is none.
	hook *hooks.Step
}

// builtinClassDelay is the time that the controller of settings has to create the class of the first Cluster that names it.
const builtinClassDelay = 30 * time.Second

func hasOwnBuiltinClass(cluster *clusterv1.Cluster) bool {
	return builtin.ClassOf(cluster) != "" && topology.ClassOf(cluster).Namespace == cluster.Namespace
}

func decide(s Snapshot) (plan.Decision, findings) {
	if !s.Cluster.Spec.Topology.IsDefined() {
		return plan.Converge("NoTopology"), findings{}
	}
	if paused, why := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return plan.Wait(clusterv1.PausedReason, why), findings{}
	}
	if s.Cluster.DeletionTimestamp != nil {
		return plan.Converge(clusterv1.DeletingReason), findings{}
	}
	found := findings{active: true}
	if expected := lifecycle.Created(s.Cluster).Add(builtinClassDelay); s.Class == nil && hasOwnBuiltinClass(s.Cluster) && s.Now.Before(expected) {
		return plan.Wait(clusterv1.ClusterCreatingReason, "its built-in class is being created").RecheckAt(expected), found
	}
	if s.Class == nil {
		return blockOnClass(s.Cluster), found
	}
	if s.ControlPlane == nil && builtin.AwaitsNetwork(s.Cluster) {
		return plan.Wait(clusterv1.ClusterCreatingReason, "its settings choose the Pod network first"), found
	}
	if s.Err != "" {
		return plan.Block(clusterv1.ReconcileFailedReason, s.Err).RecheckAt(s.Now.Add(unwatchedRecheck)), found
	}
	if s.External.Pending {
		return plan.Wait(runtimev1.WaitingForExtensionReason, hooks.ErrPending.Error()), found
	}
	if s.External.Err != "" {
		return plan.Block(runtimev1.ExtensionFailedReason, s.External.Err), found
	}
	input, err := nextInput(s, &found)
	if err != nil {
		return plan.Block(clusterv1.ReconcileFailedReason, err.Error()), found
	}
	files := resolveFiles(s)
	input.FileEntries = files.Entries
	wanted, err := topology.Compute(input)
	if err != nil {
		return plan.Block(clusterv1.ReconcileFailedReason, err.Error()).ForSubject(missingTemplate(s)), found
	}
	c := &changes{Snapshot: s, upgrade: found.Upgrade, groups: input.Existing.Workers, secrets: wanted.Secrets, files: files}
	if files.Problem.Text != "" {
		return c.withoutFiles(wanted), found
	}
	if restore := c.restoreFiles(wanted); restore != nil {
		return plan.Act("CopyingFiles", "", restore), found
	}
	refusal, warnings := c.checkValues(wanted)
	if refusal != "" {
		return c.scaleOnly(wanted, clusterv1.ReconcileFailedReason, refusal), found
	}
	if refusal := c.filesRefusal(wanted); refusal != "" {
		return c.scaleOnly(wanted, hostsv1.FilesNotAllowedReason, refusal), found
	}
	const mostWarnings = 5
	found.warning = plan.JoinFirst(append(warnings, wanted.Warnings...), mostWarnings, "; ")
	if input.Draft {
		// BeforeClusterCreate gets the Cluster with its defaults.
		if store := storeVariables(s.Cluster, wanted.Variables); store != nil {
			return plan.Act("StoringDefaults", "", store), found
		}
		return withHook(plan.Decision{}, found.hook), found
	}
	decided := decideChanges(c, wanted)
	if found.held && decided.Outcome.Reason == clusterv1.ClusterUpgradingReason {
		decided = *s.Gate.Hold()
		decided.Outcome.Message = upgradeMessage(found.Upgrade)
	}
	return withHook(decided, found.hook), found
}

// nextInput chooses the versions that the rules of upgrades and the hooks allow.
func nextInput(s Snapshot, found *findings) (input topology.Input, err error) {
	input = newInput(s)
	if found.Upgrade, err = topology.NextVersionsBy(s.External.Value.Upgrade, s.Cluster, s.Class, input.Existing); err != nil {
		return input, err
	}
	// Until the window, no hook announces the step, and repairs use the present version. An upgrade that cannot end is corrected at once.
	if route := found.Route; s.Gate.Closed && route.ControlPlaneStable && route.WorkersStable && found.Versions.ControlPlane != route.ControlPlane {
		found.ControlPlanePending = fmt.Sprintf("the control plane gets %s later: %s", found.Versions.ControlPlane, s.Gate.Message)
		found.held = true
		found.Versions.ControlPlane = route.ControlPlane
	}
	if s.Gate.Closed {
		found.AdvanceIncomplete(input.Existing)
	}
	found.hook = nextHook(s, found.Upgrade)
	if found.hook != nil {
		found.Hold(input.Existing, "the control plane gets its next version after the hooks of extensions")
		input.Draft = isNew(s.Cluster)
	}
	input.Versions = found.Versions
	input.Discovered = s.External.Value.Variables
	input.Patched = s.External.Value.Patched
	return input, nil
}

func decideChanges(c *changes, wanted topology.Objects) plan.Decision {
	references, problem := checkReferences(c.Snapshot, wanted)
	if problem != nil {
		return *problem
	}
	// Defaults are stored before any machine has them.
	if store := storeVariables(c.Cluster, wanted.Variables); store != nil {
		return plan.Act("StoringDefaults", "", slices.DeleteFunc([]plan.Action{store, references}, func(action plan.Action) bool { return action == nil })...)
	}
	if references != nil {
		return plan.Act("SettingReferences", "", references)
	}
	if problem := takenName(c.Snapshot, wanted.Workers); problem != "" {
		return plan.Block(clusterv1.ReconcileFailedReason, problem).RecheckAt(c.Now.Add(unwatchedRecheck))
	}
	// A step of its own, because the names of the entries follow from the salt of the store that exists afterwards.
	if add := c.files.Add(); add != nil {
		return plan.Act("CopyingFiles", "", add)
	}
	c.files.Mark(wanted.ControlPlane)
	c.planAll(wanted)
	switch {
	case len(c.actions) > 0:
		return plan.Act("ApplyingClusterClass", "", c.actions...)
	case !c.upgrade.Complete():
		return plan.Wait(clusterv1.ClusterUpgradingReason, upgradeMessage(c.upgrade)).AsPlanned() // each group reports its own trouble
	case c.waitsFor != "":
		return plan.Wait(waitingForDeletionReason, c.waitsFor+" is created again when its deletion is complete")
	default:
		return planRevision(c.Snapshot)
	}
}

func newInput(s Snapshot) topology.Input {
	input := topology.Input{
		Cluster: s.Cluster, Class: s.Class, Cancel: s.Cancel, Templates: map[clusterv1.ClusterClassTemplateReference]*contract.Object{},
		Existing: topology.Existing{ControlPlane: s.ControlPlane, ControlPlaneMachines: s.ControlPlaneMachines, Workers: map[topology.Group]Workers{}, Replaced: s.Replaced},
	}
	for _, template := range s.Templates {
		if template.Object != nil {
			input.Templates[template.Ref] = template.Object
		}
	}
	for _, workers := range s.Workers {
		if workers.Object().GetDeletionTimestamp() == nil {
			input.Existing.Workers[groupOf(workers)] = workers
		}
	}
	return input
}

// checkReferences returns the action that sets the references and labels of the Cluster; nil if it has them. It refuses a class with
// another infrastructure or control plane, because the existing one would be lost.
func checkReferences(s Snapshot, wanted topology.Objects) (action plan.Action, problem *plan.Decision) {
	fields := map[string]any{}
	for _, reference := range []struct {
		field string
		has   clusterv1.ContractVersionedObjectReference
		want  *unstructured.Unstructured
		found *contract.Object
		used  bool
	}{
		{"infrastructureRef", s.Cluster.Spec.InfrastructureRef, wanted.Infrastructure, s.Infrastructure, ptr.Deref(s.Cluster.Status.Initialization.InfrastructureProvisioned, false)},
		{"controlPlaneRef", s.Cluster.Spec.ControlPlaneRef, wanted.ControlPlane, s.ControlPlane, ptr.Deref(s.Cluster.Status.Initialization.ControlPlaneInitialized, false)},
	} {
		kind := reference.want.GroupVersionKind()
		block := func(format string, values ...any) *plan.Decision {
			return new(plan.Block(clusterv1.ReconcileFailedReason, fmt.Sprintf(format, values...)).For(reference.has.Kind, reference.has.Name))
		}
		if reference.has.IsDefined() && (reference.has.APIGroup != kind.Group || reference.has.Kind != kind.Kind) {
			return nil, block("the Cluster refers to the kind %s, and ClusterClass %s describes the kind %s, which would replace the whole cluster: "+
				"choose another class, or create another Cluster",
				reference.has.Kind, s.Class.Name, kind.Kind)
		}
		if reference.found == nil && reference.used {
			return nil, block("%s %s has been deleted: restore it, or delete the Cluster", reference.has.Kind, reference.has.Name)
		}
		if other := ownerOfOthers(s.Cluster, reference.found); other != "" {
			return nil, block("%s %s belongs to Cluster %s: delete one of them, or choose another name in the naming template of ClusterClass %s",
				reference.has.Kind, reference.has.Name, other, s.Class.Name)
		}
		fields[reference.field] = map[string]any{"apiGroup": kind.Group, "kind": kind.Kind, "name": reference.want.GetName()}
	}
	intent := plan.IntentFor(kind, s.Cluster)
	intent.Object["spec"] = fields
	intent.SetLabels(wanted.ClusterLabels)
	if plan.ObjectNeedsApply(kind, s.Cluster, intent, topology.FieldManager, "") {
		return plan.Apply{Object: intent, Reason: "the ClusterClass describes these objects"}, nil
	}
	return nil, nil
}

// ownerOfOthers returns the name of another Cluster that owns an object; empty if there is none.
func ownerOfOthers(cluster *clusterv1.Cluster, object *contract.Object) string {
	if object == nil {
		return ""
	}
	for _, owner := range object.GetOwnerReferences() {
		isCluster := owner.Kind == kind.Kind && strings.HasPrefix(owner.APIVersion, kind.Group+"/")
		isAnother := owner.UID != cluster.UID && owner.Name != cluster.Name
		if isCluster && isAnother {
			return owner.Name
		}
	}
	return ""
}

// changes collects the actions for one Cluster.
type changes struct {
	Snapshot
	upgrade topology.Upgrade
	// groups are the existing workers that are not being deleted.
	groups map[topology.Group]Workers
	// waitsFor names deleted workers whose name a group needs; empty if there are none.
	waitsFor string
	// secrets are the texts in the wanted objects that come from variables.
	secrets []string
	files   filecopies.Copies
	actions []plan.Action
}

func (c *changes) planAll(wanted topology.Objects) {
	c.apply(objectOf(c.Infrastructure), wanted.Infrastructure)
	if c.controlPlaneWaits(wanted) {
		c.applyReplicas(c.ControlPlane.Unstructured, wanted.ControlPlane)
	} else {
		if wanted.ControlPlaneMachines != nil {
			c.applyTemplate(c.ControlPlaneMachines, wanted.ControlPlaneMachines)
		}
		c.apply(objectOf(c.ControlPlane), wanted.ControlPlane)
	}
	healthChecks := []*unstructured.Unstructured{wanted.ControlPlaneHealthCheck}
	for _, workers := range wanted.Workers {
		c.applyWorkers(workers)
		healthChecks = append(healthChecks, workers.HealthCheck)
	}
	c.applyHealthChecks(slices.DeleteFunc(healthChecks, func(check *unstructured.Unstructured) bool { return check == nil }))
	c.deleteWorkers(wanted.Workers)
	c.deleteReplaced()
	c.pruneFiles()
}

// controlPlaneWaits reports whether the control plane has not got its next version yet. Other changes wait for it, because each
// would replace all machines once more. A deleted template and a correction cannot wait: without them, the control plane may never become stable.
func (c *changes) controlPlaneWaits(wanted topology.Objects) bool {
	templateIsGone := c.ControlPlaneMachines == nil && wanted.ControlPlaneMachines != nil
	if c.ControlPlane == nil || templateIsGone || topology.UpgradesInPlace(c.ControlPlane) {
		return false
	}
	return c.upgrade.ControlPlanePending != "" && c.upgrade.Versions.ControlPlane == c.ControlPlane.DesiredVersion()
}

func objectOf(object *contract.Object) plan.Object {
	if object == nil {
		return nil
	}
	return object.Unstructured
}

// apply creates or updates an object.
func (c *changes) apply(existing plan.Object, wanted *unstructured.Unstructured) {
	action := plan.Apply{Object: wanted, Secrets: c.secrets, Reason: fmt.Sprintf("ClusterClass %s describes it", c.Class.Name)}
	if existing == nil {
		action.MayCreate = true
		c.actions = append(c.actions, action)
		return
	}
	if existing.GetDeletionTimestamp() != nil {
		return
	}
	wanted.SetUID(existing.GetUID())
	if keep := keepReplicas(existing, wanted); keep != nil {
		c.actions = append(c.actions, keep)
		return
	}
	if topology.NeedsApply(existing, wanted) {
		c.actions = append(c.actions, action)
	}
}

// replicasAspect owns the number of machines after the topology has stopped to state it.
const replicasAspect = "replicas"

// keepReplicas preserves the number of machines when the topology no longer states it. Without another owner of the field, the
// API server would remove it, and its default is 1. It returns nil if there is nothing to preserve.
func keepReplicas(existing plan.Object, wanted *unstructured.Unstructured) plan.Action {
	if _, stated, _ := unstructured.NestedFieldNoCopy(wanted.Object, "spec", "replicas"); stated {
		return nil
	}
	wouldBeRemoved := plan.Manages(existing, topology.FieldManager, "spec", "replicas") &&
		!plan.Manages(existing, plan.FieldManager(name, replicasAspect), "spec", "replicas")
	if !wouldBeRemoved {
		return nil
	}
	replicas, found, err := unstructured.NestedInt64(plan.LiveObject(wanted.GroupVersionKind(), existing, "spec").Object, "spec", "replicas")
	if err != nil || !found {
		return nil
	}
	intent := plan.IntentFor(wanted.GroupVersionKind(), existing)
	intent.Object["spec"] = map[string]any{"replicas": replicas}
	return plan.Apply{Object: intent, Aspect: replicasAspect, Reason: "the topology no longer states the number of machines, so it stays"}
}

// applyTemplate creates a template unless it is the current one, and updates its metadata.
func (c *changes) applyTemplate(current *contract.Object, wanted *unstructured.Unstructured) {
	if current == nil || current.GetName() != wanted.GetName() || current.GetKind() != wanted.GetKind() {
		c.apply(nil, wanted)
		return
	}
	// Other objects may use the template of an adopted Cluster.
	if _, owned := current.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]; owned {
		c.apply(current.Unstructured, wanted)
	}
}

// applyReplicas scales an object and leaves its other fields unchanged.
func (c *changes) applyReplicas(existing plan.Object, wanted *unstructured.Unstructured) {
	replicas, found, err := unstructured.NestedInt64(wanted.Object, "spec", "replicas")
	if err != nil || !found {
		return
	}
	live := plan.LiveObject(wanted.GroupVersionKind(), existing, "spec")
	has, _, err := unstructured.NestedInt64(live.Object, "spec", "replicas")
	if err != nil || has == replicas {
		return
	}
	const path = "/spec/replicas"
	c.actions = append(c.actions, plan.Patch{Ref: plan.RefTo(wanted.GroupVersionKind(), existing), Reason: "the topology has another number of machines", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(existing.GetUID())}, {Op: "test", Path: path, Value: has}, {Op: "replace", Path: path, Value: replicas},
	}})
}

func (c *changes) applyHealthChecks(wanted []*unstructured.Unstructured) {
	names := map[string]bool{}
	for _, check := range wanted {
		names[check.GetName()] = true
		index := slices.IndexFunc(c.HealthChecks, func(h *clusterv1.MachineHealthCheck) bool { return h.Name == check.GetName() })
		if index < 0 {
			c.apply(nil, check)
			continue
		}
		c.apply(c.HealthChecks[index], check)
	}
	for _, check := range c.HealthChecks {
		if !names[check.Name] && check.DeletionTimestamp == nil {
			c.actions = append(c.actions, plan.Delete{
				Ref: plan.RefTo(healthCheckKind, check), Takes: plan.Nothing, Reason: "the topology has no such health check any more",
			})
		}
	}
}
