// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "machine"

	// recheckInterval applies when no event announces a change, such as a provider that is installed later or a
	// workload cluster that does not answer.
	recheckInterval = 10 * time.Second
)

var (
	kind        = clusterv1.GroupVersion.WithKind("Machine")
	clusterKind = clusterv1.GroupVersion.WithKind("Cluster")
	nodeKind    = corev1.SchemeGroupVersion.WithKind("Node")
	crdKind     = schema.GroupVersionKind{Group: "apiextensions.k8s.io", Version: "v1", Kind: "CustomResourceDefinition"}
)

// Plan decides the actions and the status of a Machine.
func Plan(snapshot Snapshot) plan.Plan[clusterv1.MachineStatus] {
	s := newState(snapshot)
	shown := status(s, plan.Outcome{})
	decided := decide(s, shown)
	if s.deleting {
		// Only a deletion reports its outcome in the status.
		shown = status(s, decided.Outcome)
	}
	decided.Recheck = plan.Earliest(decided.Recheck, availableAt(s, shown), connectionDownAt(s), startRecheck(s))
	if s.Rollout != nil {
		decided.Recheck = plan.Earliest(decided.Recheck, s.Rollout.After)
	}
	planned := plan.New(decided, shown)
	planned.Warning = lossWarning(s)
	return planned
}

// decide runs the checks in order; the first failed check decides.
func decide(s state, shown clusterv1.MachineStatus) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.Machine); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.deleting {
		return planDeletion(s)
	}
	if s.Cluster == nil {
		return lifecycle.WaitForCluster("ClusterNotFound", s.Machine.Namespace+"/"+s.Machine.Spec.ClusterName, s.Machine, clusterv1.MachineFinalizer)
	}
	if record := recordVolumes(s); record != nil {
		return plan.Act("RecordingVolumes", "", record)
	}
	if adoptions := slices.Concat(adoptMachine(s), copyFailureDomain(s), adoptObject(s, s.bootstrap), adoptObject(s, s.infrastructure)); len(adoptions) > 0 {
		// The Node does not depend on these objects, so update it at the same time.
		return plan.Act("Adopting", "", slices.Concat(adoptions, nodeActions(s))...)
	}
	if actions := append(nodeActions(s), liftCordon(s)...); len(actions) > 0 {
		return plan.Act("SyncingNode", "", actions...)
	}
	if drainsForUpdate(s.Machine) {
		return drainForUpdate(s)
	}
	if decided, ok := checkReferences(s); !ok {
		return decided
	}
	return progress(s, shown)
}

// adoptMachine applies all fields that this controller owns on the Machine. A standalone Machine gets the
// Cluster as owner, unless the Cluster is being deleted.
func adoptMachine(s state) []plan.Action {
	standalone := metav1.GetControllerOf(s.Machine) == nil
	if standalone && s.Cluster.DeletionTimestamp != nil {
		return nil
	}
	apply := plan.AddFinalizer(kind, s.Machine, clusterv1.MachineFinalizer)
	apply.Reason = "to set its finalizer, its owner and the fields that its objects report"
	apply.Object.SetLabels(map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name})
	if standalone {
		apply.Object.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clusterKind, s.Cluster, false)})
	}
	spec := map[string]any{}
	if secret := dataSecretName(s); secret != "" {
		spec["bootstrap"] = map[string]any{"dataSecretName": secret}
	}
	if id := s.providerID; id != "" {
		spec["providerID"] = id
	}
	if len(spec) > 0 {
		apply.Object.Object["spec"] = spec
	}
	if !plan.ObjectNeedsApply(kind, s.Machine, apply.Object, plan.FieldManager(name, apply.Aspect), "") {
		return owners.Renew(kind, s.Machine)
	}
	return []plan.Action{apply}
}

// copyFailureDomain follows a provider that chooses the failure domain in the spec of its own object.
func copyFailureDomain(s state) []plan.Action {
	if s.infrastructure == nil || !s.infrastructure.Provisioned() {
		return nil
	}
	domain := s.infrastructure.ChosenFailureDomain()
	if domain == "" || domain == s.Machine.Spec.FailureDomain {
		return nil
	}
	intent := plan.IntentFor(kind, s.Machine)
	intent.Object["spec"] = map[string]any{"failureDomain": domain}
	return []plan.Action{plan.Apply{Object: intent, Aspect: "failure-domain", Reason: "its provider has placed the host there"}}
}

// dataSecretName returns the value that this controller sets for spec.bootstrap.dataSecretName; empty if it is
// unknown or the user provides the Secret. It never changes, because the host may have booted with it.
func dataSecretName(s state) string {
	bootstrap := s.Machine.Spec.Bootstrap
	switch {
	case !bootstrap.ConfigRef.IsDefined():
		return ""
	case ptr.Deref(bootstrap.DataSecretName, "") != "":
		return *bootstrap.DataSecretName
	case s.bootstrap != nil && s.bootstrap.DataSecretCreated():
		return s.bootstrap.DataSecretName()
	default:
		return ""
	}
}

// adoptObject makes the Machine the owner of a referenced object and adds the labels for finding a cluster's
// objects.
func adoptObject(s state, object *contract.Object) []plan.Action {
	if object == nil || object.GetDeletionTimestamp() != nil {
		return nil
	}
	if release := removeCreator(s, object); release != nil {
		return []plan.Action{release}
	}
	labels := map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name}
	for _, key := range []string{
		clusterv1.MachineControlPlaneLabel, clusterv1.MachineControlPlaneNameLabel,
		clusterv1.MachineDeploymentNameLabel, clusterv1.MachineSetNameLabel,
	} {
		if value, ok := s.Machine.Labels[key]; ok {
			labels[key] = value
		}
	}
	current := object.GetLabels()
	upToDate := metav1.IsControlledBy(object, s.Machine)
	for key, value := range labels {
		if got, ok := current[key]; !ok || got != value {
			upToDate = false
		}
	}
	if upToDate {
		return owners.Renew(object.GroupVersionKind(), object)
	}
	intent := plan.IntentFor(object.GroupVersionKind(), object)
	intent.SetLabels(labels)
	intent.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(kind, s.Machine, true)})
	return []plan.Action{plan.Apply{Object: intent, Reason: "Machine " + s.Machine.Name + " refers to it"}}
}

// removeCreator removes the Machine's controller from the owners of an object; nil if it is none. Control planes create
// these objects before the Machine and own them until then.
func removeCreator(s state, object *contract.Object) plan.Action {
	creator := metav1.GetControllerOfNoCopy(s.Machine)
	i := slices.IndexFunc(object.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return creator != nil && owner.UID == creator.UID })
	if i < 0 {
		return nil
	}
	path := fmt.Sprint("/metadata/ownerReferences/", i)
	return plan.Patch{Ref: plan.RefTo(object.GroupVersionKind(), object), Reason: "Machine " + s.Machine.Name + " takes it over", Operations: []plan.PatchOperation{
		{Op: "test", Path: path + "/uid", Value: string(creator.UID)}, {Op: "remove", Path: path},
	}}
}

// checkReferences checks the objects that the Machine refers to.
func checkReferences(s state) (decided plan.Decision, ok bool) {
	bootstrap, initialization := s.Machine.Spec.Bootstrap, s.Machine.Status.Initialization
	if !bootstrap.ConfigRef.IsDefined() && ptr.Deref(bootstrap.DataSecretName, "") == "" && !machines.InPool(s.Machine) {
		return plan.Block("NoBootstrap", fmt.Sprintf("Machine %s/%s has neither spec.bootstrap.configRef nor spec.bootstrap.dataSecretName; set one of them", s.Machine.Namespace, s.Machine.Name)), false
	}
	if decided, ok := checkReference(s, s.Bootstrap, bootstrap.ConfigRef, ptr.Deref(initialization.BootstrapDataSecretCreated, false)); !ok {
		return decided, false
	}
	return checkReference(s, s.Infrastructure, s.Machine.Spec.InfrastructureRef, ptr.Deref(initialization.InfrastructureProvisioned, false))
}

// checkReference waits for a referenced object, and blocks if it was used already and then deleted.
func checkReference(s state, referenced ReferencedObject, field clusterv1.ContractVersionedObjectReference, wasUsed bool) (decided plan.Decision, ok bool) {
	object := objectName(s, field)
	switch {
	case !field.IsDefined():
		return decided, true
	case referenced.Err != "":
		return plan.Block("ProviderMissing", fmt.Sprintf("%s, to which Machine %s refers, cannot be read: %s", object, s.Machine.Name, referenced.Err)).
			For(field.Kind, field.Name).RecheckAt(s.Now.Add(recheckInterval)), false
	case referenced.Object == nil && wasUsed:
		advice := fmt.Sprintf("delete Machine %s, so that its owner creates another", s.Machine.Name)
		// The host still runs, with its data. Only slipway why knows whether etcd can lose a member.
		if field == s.Machine.Spec.Bootstrap.ConfigRef && machines.IsControlPlane(s.Machine) {
			advice = "apply a copy of it, or " + lifecycle.FromBackup(field.Kind, s.Machine.Namespace, field.Name)
		} else if field == s.Machine.Spec.Bootstrap.ConfigRef {
			advice = "apply a copy of it, or move the local volumes to other Nodes and " + advice
		}
		return plan.Block(clusterv1.ObjectDeletedReason, object+" has been deleted; "+advice).For(field.Kind, field.Name), false
	case referenced.Object == nil:
		return plan.Wait(clusterv1.ObjectDoesNotExistReason,
			fmt.Sprintf("%s does not exist yet; the Machine's owner creates it, or you do for a standalone Machine", object)).
			For(field.Kind, field.Name), false
	}
	if owner := foreignController(s.Machine, referenced.Object); owner != nil {
		return plan.Block("NameTaken", fmt.Sprintf("%s belongs to %s %s; change Machine %s to refer to an object of its own", object, owner.Kind, owner.Name,
			s.Machine.Name)).
			For(field.Kind, field.Name), false
	}
	return decided, true
}

func objectName(s state, field clusterv1.ContractVersionedObjectReference) string {
	return fmt.Sprintf("%s %s/%s", field.Kind, s.Machine.Namespace, field.Name)
}

// progress names the missing prerequisite of a Machine with valid references, with the message of its
// condition.
func progress(s state, shown clusterv1.MachineStatus) plan.Decision {
	message := func(conditionType string) string {
		condition := conditions.Find(shown.Conditions, conditionType)
		if condition.Message != "" {
			return condition.Message
		}
		return fmt.Sprintf("condition %s is %s: %s", conditionType, condition.Status, condition.Reason)
	}
	is := func(conditionType string) bool {
		return conditions.HasStatus(shown.Conditions, conditionType, metav1.ConditionTrue)
	}
	switch {
	case s.update.Ended() && metav1.GetControllerOfNoCopy(s.Machine) != nil:
		// Only its owner knows whether a user must act: it may replace the Machine, or have a corrected spec.
		return plan.Wait(clusterv1.InPlaceUpdateFailedReason, s.update.Message(s.Machine)).AsPlanned()
	case s.update.Ended():
		return plan.Block(clusterv1.InPlaceUpdateFailedReason, s.update.Message(s.Machine))
	case s.update.Active():
		return plan.Wait(clusterv1.InPlaceUpdatingReason, s.update.Message(s.Machine))
	case s.care.OutOfService():
		return s.care.Wait(s.Machine)
	case !s.Node.OK() && s.SeveralNodes:
		return plan.Block(clusterv1.InspectionFailedReason, s.Node.Err).RecheckAt(s.Now.Add(recheckInterval))
	case !s.Node.OK() && s.Connection.Connected:
		// The cluster answers, but its response is unusable or this request failed. No event announces a
		// change.
		return plan.Wait(clusterv1.InspectionFailedReason, s.Node.Err).RecheckAt(s.Now.Add(recheckInterval))
	case !ptr.Deref(shown.Initialization.BootstrapDataSecretCreated, false):
		return plan.Wait(clusterv1.WaitingForBootstrapDataReason, message(clusterv1.BootstrapConfigReadyCondition))
	case !ptr.Deref(shown.Initialization.InfrastructureProvisioned, false):
		return plan.Wait("WaitingForInfrastructure", message(clusterv1.InfrastructureReadyCondition))
	case !shown.NodeRef.IsDefined():
		return plan.Wait("WaitingForNode", message(clusterv1.NodeHealthyCondition))
	case !is(clusterv1.NodeHealthyCondition):
		return plan.Wait(conditions.Find(shown.Conditions, clusterv1.NodeHealthyCondition).Reason, message(clusterv1.NodeHealthyCondition))
	case !is(clusterv1.ReadyCondition):
		return plan.Wait(clusterv1.NotReadyReason, message(clusterv1.ReadyCondition))
	case !is(clusterv1.AvailableCondition):
		return plan.Wait(clusterv1.WaitingForMinReadySecondsReason, message(clusterv1.AvailableCondition)).AsPlanned()
	}
	converged := plan.Converge("NodeHealthy")
	converged.Outcome.Message = expiryProblem(s)
	return converged
}
