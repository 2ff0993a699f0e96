// SPDX-License-Identifier: Apache-2.0

package machinepool

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/owners"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "machinepool"

	// recheckInterval applies when no event announces a change, such as a permission that is granted later.
	recheckInterval = 10 * time.Second
	// maxActions keeps each plan of a large pool short.
	maxActions = 250
)

var (
	kind        = clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind)
	clusterKind = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	machineKind = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind)
	nodeKind    = corev1.SchemeGroupVersion.WithKind("Node")
)

// Plan decides the actions and the status of a MachinePool.
func Plan(snapshot Snapshot) plan.Plan[clusterv1.MachinePoolStatus] {
	s := newState(snapshot)
	decided := decide(s)
	decided.Actions = decided.Actions[:min(len(decided.Actions), maxActions)]
	decided.Recheck = plan.Earliest(decided.Recheck, s.counted.nextAvailable, s.Gate.Recheck)
	return plan.New(decided, status(s, decided.Outcome))
}

func decide(s state) plan.Decision {
	switch paused, why := lifecycle.Paused(s.Cluster, s.Pool); {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why)
	case s.Pool.DeletionTimestamp != nil:
		return planDeletion(s)
	case s.Cluster == nil:
		return lifecycle.WaitForCluster("ClusterNotFound", s.Pool.Spec.ClusterName, s.Pool, clusterv1.MachinePoolFinalizer)
	case s.Cluster.DeletionTimestamp != nil:
		return plan.Wait("ClusterDeleting", fmt.Sprintf("Cluster %s is being deleted", s.Cluster.Name))
	}
	if decided, found := nextStep(s); found {
		return decided
	}
	if problem := cmp.Or(replacementProblem(s), infraMachineProblem(s)); problem != nil {
		return *problem
	}
	return progress(s)
}

// nextStep returns the first step with actions. A step whose action has failed goes last, so that it does not stop the others.
func nextStep(s state) (decided plan.Decision, found bool) {
	for _, step := range []struct {
		reason  string
		actions func(state) []plan.Action
	}{
		{"SettingReplicas", autoscalerActions}, {"Adopting", adoptions},
		// Retired Nodes are deleted while spec.providerIDList still identifies them.
		{"SyncingNodes", nodeActions}, {"UpdatingSpec", specUpdates},
		{"DeletingMachines", retiredMachineDeletes}, {"CreatingMachines", machineCreates},
		{clusterv1.RemediatingReason, remediations}, {"UpdatingInPlace", machineUpdates},
	} {
		actions := step.actions(s)
		if len(actions) == 0 {
			continue
		}
		decided = plan.Act(step.reason, "", actions...)
		found = true
		// Nothing may be created before the pool has its finalizer.
		if !slices.ContainsFunc(actions, s.LastFailure.Of) || !slices.Contains(s.Pool.Finalizers, clusterv1.MachinePoolFinalizer) {
			break
		}
	}
	return decided, found
}

func autoscalerActions(s state) []plan.Action {
	if machines.ReplicasManagedExternally(s.Pool) {
		return nil
	}
	observed := s.Pool.Status.ObservedGeneration
	if !slices.Contains(s.Pool.Finalizers, clusterv1.MachinePoolFinalizer) {
		observed = 0 // the pool is new, even if it has reported that it waits for its Cluster
	}
	if set := machines.SetAutoscalerReplicas(kind, s.Pool, s.Pool.Spec.Replicas, s.Pool.Status.Replicas, observed); set != nil {
		return []plan.Action{set}
	}
	return appendAction(nil, machines.RecordReplicas(kind, s.Pool, s.replicas))
}

// appendAction ignores nil.
func appendAction(actions []plan.Action, action plan.Action) []plan.Action {
	if action == nil {
		return actions
	}
	return append(actions, action)
}

// adoptions make the Cluster an owner of the pool, and the pool the controller of its objects.
func adoptions(s state) []plan.Action {
	actions := owners.Renew(kind, s.Pool)
	adoptedByCluster := machines.Owns(s.Cluster, s.Pool) && s.Pool.Labels[clusterv1.ClusterNameLabel] == s.Cluster.Name
	if !slices.Contains(s.Pool.Finalizers, clusterv1.MachinePoolFinalizer) || !adoptedByCluster {
		apply := plan.AddFinalizer(kind, s.Pool, clusterv1.MachinePoolFinalizer)
		apply.Object.SetLabels(map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name})
		if !metav1.IsControlledBy(s.Pool, s.Cluster) {
			apply.Object.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clusterKind, s.Cluster, false)})
		}
		actions = append(actions, apply)
	}
	adopt := func(objectKind schema.GroupVersionKind, object metav1.Object, reason string) {
		intent := plan.IntentFor(objectKind, object)
		intent.SetLabels(machines.PoolLabels(s.Pool))
		intent.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(kind, s.Pool, true)})
		actions = append(actions, plan.Apply{Object: intent, Reason: reason})
	}
	for _, object := range []*contract.Object{s.config, s.infrastructure} {
		if object == nil {
			continue
		}
		adopted := metav1.IsControlledBy(object, s.Pool) && object.GetLabels()[clusterv1.ClusterNameLabel] == s.Cluster.Name
		if object.GetDeletionTimestamp() == nil && !adopted {
			adopt(object.GroupVersionKind(), object, "MachinePool "+s.Pool.Name+" refers to it")
		} else {
			actions = append(actions, owners.Renew(object.GroupVersionKind(), object)...)
		}
	}
	for _, machine := range s.Machines {
		isOrphan := machines.InPool(machine) && metav1.GetControllerOf(machine) == nil && !machines.Deleting(machine)
		if isOrphan && s.infraMachines[machine.Spec.InfrastructureRef] != nil {
			adopt(machineKind, machine, "its host belongs to the pool, and it has no controller")
		}
	}
	return actions
}

// specUpdates copies the fields that the pool's objects report.
func specUpdates(s state) []plan.Action {
	var changes []plan.PatchOperation
	if secret := reportedDataSecret(s); secret != "" && secret != ptr.Deref(s.template.Bootstrap.DataSecretName, "") {
		changes = append(changes, plan.PatchOperation{Op: "add", Path: "/spec/template/spec/bootstrap/dataSecretName", Value: secret})
	}
	switch {
	case s.infrastructure == nil || slices.Equal(s.providerIDs, s.Pool.Spec.ProviderIDList):
	case len(s.providerIDs) == 0:
		changes = append(changes, plan.PatchOperation{Op: "remove", Path: "/spec/providerIDList"})
	default:
		changes = append(changes, plan.PatchOperation{Op: "add", Path: "/spec/providerIDList", Value: s.providerIDs})
	}
	if len(changes) == 0 {
		return nil
	}
	return []plan.Action{plan.Patch{Ref: plan.RefTo(kind, s.Pool), Reason: "its providers report these values", Operations: append([]plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.Pool.UID)}, {Op: "test", Path: "/metadata/generation", Value: s.Pool.Generation},
	}, changes...)}}
}

func reportedDataSecret(s state) string {
	if s.config == nil || !s.config.DataSecretCreated() {
		return ""
	}
	return s.config.DataSecretName()
}

// progress names the next event for a pool that needs no action.
func progress(s state) plan.Decision {
	provider := s.template.InfrastructureRef.Kind + " " + s.template.InfrastructureRef.Name
	switch have := int(s.counted.Replicas); {
	case !s.provisioned():
		return plan.Wait("WaitingForInfrastructure", provider+" is not provisioned yet")
	case !s.Nodes.OK() && !s.hasMachines:
		return plan.Wait("WaitingForWorkloadCluster", "the Nodes cannot be read: "+s.Nodes.Err).RecheckAt(s.Now.Add(recheckInterval))
	case s.counted.outdated > 0:
		return plan.Wait(clusterv1.RollingOutReason, fmt.Sprintf("waiting for %s to replace %s", provider, plan.Pluralize(s.counted.outdated, "outdated machine", "outdated machines")))
	case have != s.replicas:
		return plan.Wait("Scaling", fmt.Sprintf("waiting for %s to scale from %d to %s", provider, have, plan.Pluralize(s.replicas, "machine", "machines")))
	case int(s.counted.Available) < have:
		return plan.Wait(clusterv1.NotAvailableReason, fmt.Sprintf("%d of %d machines are available", s.counted.Available, have))
	default:
		return plan.Converge(clusterv1.AvailableReason)
	}
}
