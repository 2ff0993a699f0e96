// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "cluster"

	// providerRecheck applies to missing providers, because their CRDs cause no events here.
	providerRecheck = 10 * time.Second
	// secretRecheck applies to missing Secrets, which are not watched.
	secretRecheck = 10 * time.Second
)

var (
	kind           = clusterv1.GroupVersion.WithKind("Cluster")
	deploymentKind = clusterv1.GroupVersion.WithKind("MachineDeployment")
	setKind        = clusterv1.GroupVersion.WithKind("MachineSet")
	poolKind       = clusterv1.GroupVersion.WithKind(clusterv1.MachinePoolKind)
	machineKind    = clusterv1.GroupVersion.WithKind("Machine")
	secretKind     = corev1.SchemeGroupVersion.WithKind("Secret")
)

// Plan decides the actions and the status of a Cluster.
func Plan(snapshot Snapshot) plan.Plan[clusterv1.ClusterStatus] {
	s := newState(snapshot)
	decided := decide(s)
	if len(decided.Actions) == 0 {
		_, controlPlaneRecheck := machinesReportingUpToDate(s, s.controlPlaneMachines)
		_, workersRecheck := machinesReportingUpToDate(s, s.workers)
		_, addonsRecheck := addonsConditions(s)
		decided.Recheck = plan.Earliest(decided.Recheck, s.connectionGraceEnd, controlPlaneRecheck, workersRecheck, addonsRecheck, s.Kubeconfig.RenewAt)
	}
	return plan.New(decided, status(s, decided.Outcome))
}

func decide(s state) plan.Decision {
	if copies := copyProtection(s); len(copies) > 0 {
		return plan.Act("CopyingDeletionProtection", "", copies...)
	}
	if paused, why := lifecycle.Paused(s.Cluster, s.Cluster); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.deleting {
		decided := planDeletion(s)
		decided.Actions = append(ownersBeforeDeletion(s), decided.Actions...)
		return decided
	}
	if decided, ready := prepare(s); !ready {
		return decided
	}
	if kubeconfig := createKubeconfig(s); kubeconfig != nil {
		reason := "CreatingKubeconfig"
		if s.Kubeconfig.Replaces != "" {
			reason = "RenewingKubeconfig"
		}
		return plan.Act(reason, "", kubeconfig)
	}
	if record := recordFixed(s); record != nil {
		return plan.Act("RecordingNetwork", "", record)
	}
	if reason, message := fixedProblem(s); message != "" {
		return plan.Block(reason, message)
	}
	return progress(s)
}

// prepare adopts the Cluster and its references and sets its endpoint.
func prepare(s state) (decided plan.Decision, ready bool) {
	if !slices.Contains(s.Cluster.Finalizers, clusterv1.ClusterFinalizer) {
		return plan.Act("Claiming", "", plan.AddFinalizer(kind, s.Cluster, clusterv1.ClusterFinalizer)), false
	}
	if decided, ok := checkOwnership(s); !ok {
		return decided, false
	}
	if adoptions := adoptReferences(s); len(adoptions) > 0 {
		return plan.Act("ClaimingReferences", "", adoptions...), false
	}
	if endpoint := applyEndpoint(s); endpoint != nil {
		return plan.Act("SettingEndpoint", "", endpoint), false
	}
	return decided, true
}

// checkOwnership blocks a Cluster that refers to another Cluster's object. Adopting it would mean that deleting
// this Cluster deletes the object.
func checkOwnership(s state) (decided plan.Decision, ok bool) {
	for _, referenced := range []ReferencedObject{s.Infrastructure, s.ControlPlane} {
		if other := referenced.OwnedBy; other != "" {
			return plan.Block("NameTaken", fmt.Sprintf("%s %s belongs to Cluster %s; correct the reference in Cluster %s, or delete Cluster %s first",
				referenced.Object.GetKind(), referenced.Object.GetName(), other, s.Cluster.Name, other)).
				For(referenced.Object.GetKind(), referenced.Object.GetName()), false
		}
	}
	return decided, true
}

// adoptReferences adds the owner reference and the cluster label to the referenced objects.
func adoptReferences(s state) []plan.Action {
	var actions []plan.Action
	all := []ReferencedObject{s.Infrastructure, s.ControlPlane}
	if s.Cluster.Spec.InfrastructureRef == s.Cluster.Spec.ControlPlaneRef {
		all = all[:1] // one object can be both, such as an AWSManagedControlPlane
	}
	for _, referenced := range all {
		object := referenced.Object
		if object == nil || object.GetDeletionTimestamp() != nil {
			continue
		}
		intent := plan.IntentFor(object.GroupVersionKind(), object)
		intent.SetLabels(map[string]string{clusterv1.ClusterNameLabel: s.Cluster.Name})
		// With a managed topology, the Cluster is the controller of its objects.
		intent.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(kind, s.Cluster, s.Cluster.Spec.Topology.IsDefined())})
		if plan.NeedsApply(object.Unstructured, intent, plan.FieldManager(name), "") {
			actions = append(actions, plan.Apply{Object: intent, Reason: "the Cluster refers to it"})
		}
	}
	return actions
}

// progress names the first missing prerequisite of a Cluster.
func progress(s state) plan.Decision {
	spec, initialization := s.Cluster.Spec, s.Cluster.Status.Initialization
	for _, referenced := range []ReferencedObject{s.Infrastructure, s.ControlPlane} {
		if referenced.Err != "" {
			return plan.Block("NoProvider", referenced.Err).RecheckAt(s.Now.Add(providerRecheck))
		}
	}
	if decided, ok := checkExists(spec.InfrastructureRef, s.Infrastructure, ptr.Deref(initialization.InfrastructureProvisioned, false)); !ok {
		return decided
	}
	if ref := spec.InfrastructureRef; ref.IsDefined() && !s.Infrastructure.Object.Provisioned() {
		return plan.Wait(clusterv1.WaitingForClusterInfrastructureReadyReason, fmt.Sprintf("waiting for %s %s", ref.Kind, ref.Name))
	}
	if decided, ok := checkExists(spec.ControlPlaneRef, s.ControlPlane, ptr.Deref(initialization.ControlPlaneInitialized, false)); !ok {
		return decided
	}
	if spec.Topology.IsDefined() && !spec.InfrastructureRef.IsDefined() {
		return plan.Wait("WaitingForTopology", "the objects of the ClusterClass do not exist yet; see the condition TopologyReconciled")
	}
	if decided, ok := checkEndpoint(s); !ok {
		return decided
	}
	if !spec.ControlPlaneEndpoint.IsValid() {
		return plan.Wait("WaitingForEndpoint", "neither the infrastructure nor the control plane provides an endpoint yet; you may also set spec.controlPlaneEndpoint")
	}
	if decided, ok := checkKubeconfig(s); !ok {
		return decided
	}
	if !s.controlPlaneInitialized {
		return plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason, "the API server of the workload cluster has not answered yet")
	}
	return plan.Converge("Provisioned")
}

// checkExists waits for a referenced object, and blocks if it was used already and then deleted.
func checkExists(ref clusterv1.ContractVersionedObjectReference, referenced ReferencedObject, wasUsed bool) (decided plan.Decision, ok bool) {
	switch {
	case !ref.IsDefined():
		return decided, true
	case referenced.Object != nil && referenced.Object.GetDeletionTimestamp() != nil && wasUsed:
		return plan.Block(clusterv1.ObjectDeletedReason, fmt.Sprintf("%s %s is being deleted, although the Cluster is not; to keep the cluster, "+
			"%s --overwrite; or else delete the Cluster", ref.Kind, ref.Name, lifecycle.FromBackup(ref.Kind, referenced.Object.GetNamespace(), ref.Name))).
			For(ref.Kind, ref.Name), false
	case referenced.Object != nil:
		return decided, true
	case wasUsed:
		return plan.Block(clusterv1.ObjectDeletedReason, fmt.Sprintf("%s %s has been deleted; restore it, or delete the Cluster", ref.Kind, ref.Name)).
			For(ref.Kind, ref.Name), false
	default:
		return plan.Wait(clusterv1.ObjectDoesNotExistReason, fmt.Sprintf("%s %s does not exist yet", ref.Kind, ref.Name)).For(ref.Kind, ref.Name), false
	}
}
