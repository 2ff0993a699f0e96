// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/safety/starts"
	"github.com/slipway-project/slipway/internal/model/volumes"
)

const name = "kubeadmcontrolplane"

var (
	kind        = controlplanev1.GroupVersion.WithKind("KubeadmControlPlane")
	clusterKind = clusterv1.GroupVersion.WithKind("Cluster")
	machineKind = clusterv1.GroupVersion.WithKind("Machine")
	configKind  = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	secretKind  = corev1.SchemeGroupVersion.WithKind("Secret")
)

// Plan decides the next step for a KubeadmControlPlane.
func Plan(snapshot Snapshot) plan.Plan[controlplanev1.KubeadmControlPlaneStatus] {
	s := newState(snapshot)
	decided := decide(s)
	if len(decided.Actions) == 0 {
		decided.Recheck = plan.Earliest(decided.Recheck, nextExpiryNotice(s, decided.Outcome))
	}
	planned := plan.New(decided, status(s, decided.Outcome))
	planned.Warning = withSpaceWarning(expiryWarning(s, decided.Outcome, planned.Status.Conditions), planned.Status.Conditions)
	return planned
}

// decide checks the control plane as a whole, then its Machines. Machines come before the kubeconfig, because its key takes
// time to generate and has no use before an API server answers.
func decide(s *state) plan.Decision {
	if paused, message := lifecycle.Paused(s.Cluster, s.ControlPlane); paused {
		return plan.Wait(clusterv1.PausedReason, message)
	}
	if s.ControlPlane.DeletionTimestamp != nil {
		return reconcileDeletion(s)
	}
	if s.Cluster == nil {
		return withoutCluster(s)
	}
	if s.Cluster.DeletionTimestamp != nil {
		if released := removeHooks(s, "its Cluster is being deleted, and etcd with it"); machines.Owns(s.Cluster, s.ControlPlane) && len(released) > 0 {
			return plan.Act("ClusterDeleting", "", released...)
		}
		return plan.Wait("ClusterDeleting", fmt.Sprintf("Cluster %s is being deleted", s.Cluster.Name))
	}
	if problem := specProblem(s.ControlPlane); problem != "" {
		return plan.Block("InvalidSpec", problem)
	}
	if !s.initialized {
		if problem := settingsProblem(s, bootstrap.Init); problem != nil {
			return plan.Block("InvalidSpec", problem.Error())
		}
	}
	if !hasFinalizer(s.ControlPlane) {
		return plan.Act("Claiming", "", plan.AddFinalizer(kind, s.ControlPlane, controlplanev1.KubeadmControlPlaneFinalizer))
	}
	if s.AwaitedSettings != "" {
		return plan.Wait("WaitingForSettings", s.AwaitedSettings)
	}
	if s.AwaitsTurn {
		return starts.Hold()
	}
	if actions := recordInitialized(s); len(actions) > 0 {
		return plan.Act("NotingInitialization", "", actions...)
	}
	if actions := recordOrdinal(s); len(actions) > 0 {
		return plan.Act("NotingOrdinal", "", actions...)
	}
	return withUnusableKeys(s, decideDetails(s))
}

// withUnusableKeys reports keys that a person has to restore, also while the control plane has other work, which continues.
func withUnusableKeys(s *state, decision plan.Decision) plan.Decision {
	if keys := ensureCertificates(s.Snapshot); keys != nil && keys.Outcome.Kind == plan.Blocked {
		decision.Outcome, decision.Recheck = keys.Outcome, plan.Earliest(decision.Recheck, keys.Recheck)
	}
	return decision
}

// decideDetails chooses among the Machines, the certificates and the kubeconfig. An action that failed last is repeated only
// when nothing else can be done.
func decideDetails(s *state) plan.Decision {
	decision, certificates := withEtcdCare(s, refuseInvalidJoins(s, decideMachines(s))), ensureCertificates(s.Snapshot)
	if certificates != nil && len(decision.Actions) == 0 {
		decision = certificates.RecheckAt(plan.Earliest(certificates.Recheck, decision.Recheck))
	}
	retries := retriesLastFailure(s, decision)
	if len(decision.Actions) > 0 && !retries {
		return withConditionUpdates(s, decision)
	}
	kubeconfig := ensureKubeconfig(s.Snapshot)
	if kubeconfig != nil && len(kubeconfig.Actions) > 0 {
		return *kubeconfig
	}
	if updates := failedActionLast(s, slices.Concat(conditionUpdates(s), expiryUpdates(s), inPlaceUpdates(s))); len(updates) > 0 {
		return plan.Act("UpdatingMachines", "", updates...)
	}
	if retries {
		return decision
	}
	if kubeconfig != nil && certificates == nil {
		decision = kubeconfig.RecheckAt(plan.Earliest(kubeconfig.Recheck, decision.Recheck))
	}
	decision = decision.RecheckAt(plan.Earliest(decision.Recheck, nextRecheck(s), s.Gate.Recheck))
	if after := s.ControlPlane.Spec.Rollout.After.Time; after.After(s.Now) {
		decision = decision.RecheckAt(plan.Earliest(decision.Recheck, after))
	}
	return decision
}

// withConditionUpdates writes the conditions of the Machines before actions that may take long or fail repeatedly: operations
// on etcd, and any action after a failure. It does not when such a write is the action that failed.
func withConditionUpdates(s *state, decision plan.Decision) plan.Decision {
	updates := conditionUpdates(s)
	operates := slices.ContainsFunc(decision.Actions, func(action plan.Action) bool { return action.Verb() == "operate" })
	if s.LastFailure == nil && !operates || slices.ContainsFunc(updates, s.LastFailure.Of) {
		return decision
	}
	decision.Actions = slices.Concat(updates, decision.Actions)
	return decision
}

// withoutCluster explains why the control plane has no Cluster to serve.
func withoutCluster(s *state) plan.Decision {
	switch owner := owningCluster(s.ControlPlane); {
	case len(s.ReferringClusters) == 0:
		return plan.Wait("ClusterNotFound", fmt.Sprintf("no Cluster in namespace %s names KubeadmControlPlane %s in its spec.controlPlaneRef %s",
			s.ControlPlane.Namespace, s.ControlPlane.Name, lifecycle.Yet(hasFinalizer(s.ControlPlane))))
	case owner == nil:
		return plan.Block("NameTaken", fmt.Sprintf("Clusters %s each name KubeadmControlPlane %s in their spec.controlPlaneRef; create another KubeadmControlPlane for all but one of them",
			strings.Join(s.ReferringClusters, " and "), s.ControlPlane.Name))
	case slices.Contains(s.ReferringClusters, owner.Name):
		return plan.Wait("WaitingForOldCluster", fmt.Sprintf("KubeadmControlPlane %s belongs to an earlier Cluster %s (UID %s) and is deleted with it; create it again after that",
			s.ControlPlane.Name, owner.Name, owner.UID))
	default:
		return plan.Block("NameTaken", fmt.Sprintf("KubeadmControlPlane %s belongs to Cluster %s with UID %s, and Cluster %s names it in its spec.controlPlaneRef; create another KubeadmControlPlane for that Cluster",
			s.ControlPlane.Name, owner.Name, owner.UID, strings.Join(s.ReferringClusters, " and ")))
	}
}

// recordInitialized annotates the control plane as soon as it holds data.
func recordInitialized(s *state) []plan.Action {
	if hasInitializedAnnotation(s.ControlPlane) || !s.initialized {
		return nil
	}
	intent := plan.IntentFor(kind, s.ControlPlane)
	intent.SetAnnotations(map[string]string{controlplanev1.InitializedAnnotation: ""})
	return []plan.Action{plan.Apply{Object: intent, Aspect: "initialized", Reason: "a lost status must not lead to the initialization of a second cluster"}}
}

// reconcileDeletion waits for the workers, which need the control plane to leave in order. It then deletes all Machines at
// once, because etcd is not needed any more.
func reconcileDeletion(s *state) plan.Decision {
	if len(s.all) == 0 {
		return lifecycle.Finish(kind, s.ControlPlane, controlplanev1.KubeadmControlPlaneFinalizer, "all its Machines are gone")
	}
	if lifecycle.OrphansDependents(s.ControlPlane) {
		return plan.Wait(clusterv1.DeletingReason, "it is deleted without its Machines: waiting for the garbage collector to remove the owner references from them")
	}
	if len(s.Workers) > 0 {
		return plan.Wait(clusterv1.WaitingForWorkersDeletionReason,
			fmt.Sprintf("the control plane is deleted after the %d worker Machines of Cluster %s: %s", len(s.Workers), clusterName(s.Snapshot), plan.JoinFirst(slices.Sorted(slices.Values(s.Workers)), 3, ", ")))
	}
	if hold := holdForVolumes(s, s.active...); hold != nil && volumes.Applies(s.Cluster) {
		return *hold
	}
	const reason = "its KubeadmControlPlane is being deleted"
	actions := removeHooks(s, reason)
	for _, machine := range s.active {
		actions = append(actions, plan.Delete{Ref: plan.RefTo(machineKind, machine), Takes: losses.OfMachine(s.Cluster, machine.Machine), Reason: reason})
	}
	if len(actions) > 0 {
		return plan.Act(clusterv1.DeletingReason, "", actions...)
	}
	return plan.Wait(controlplanev1.WaitingForMachineDeletionReason,
		fmt.Sprintf("waiting for the deletion of %s: %s", plan.Pluralize(len(s.all), "Machine", "Machines"), joinNames(s.all)))
}

// managesMachines reports whether a plan may create or change Machines. Otherwise observe skips most reads and generates no
// keys.
func managesMachines(s Snapshot) bool {
	paused, _ := lifecycle.Paused(s.Cluster, s.ControlPlane)
	return !paused && s.Cluster != nil && s.Cluster.DeletionTimestamp == nil && s.ControlPlane.DeletionTimestamp == nil &&
		specProblem(s.ControlPlane) == "" && hasFinalizer(s.ControlPlane)
}

func hasFinalizer(controlPlane *controlplanev1.KubeadmControlPlane) bool {
	return slices.Contains(controlPlane.Finalizers, controlplanev1.KubeadmControlPlaneFinalizer)
}

// refersTo reports whether a Cluster's controlPlaneRef names the KubeadmControlPlane.
func refersTo(cluster *clusterv1.Cluster, controlPlane string) bool {
	ref := cluster.Spec.ControlPlaneRef
	return ref.APIGroup == kind.Group && ref.Kind == kind.Kind && ref.Name == controlPlane
}

// owningCluster returns the reference to the Cluster that owns the KubeadmControlPlane; nil when none does.
func owningCluster(controlPlane *controlplanev1.KubeadmControlPlane) *metav1.OwnerReference {
	for _, owner := range controlPlane.OwnerReferences {
		group, err := schema.ParseGroupVersion(owner.APIVersion)
		if err == nil && group.Group == clusterKind.Group && owner.Kind == clusterKind.Kind {
			return &owner
		}
	}
	return nil
}

// clusterName comes from the label when the Cluster is gone.
func clusterName(s Snapshot) string {
	if s.Cluster != nil {
		return s.Cluster.Name
	}
	return s.ControlPlane.Labels[clusterv1.ClusterNameLabel]
}

// specProblem explains why a spec is invalid; empty when it is valid. The API refuses most of these values, but an earlier
// version of it may have stored them.
func specProblem(controlPlane *controlplanev1.KubeadmControlPlane) string {
	spec, replicas := controlPlane.Spec, replicas(controlPlane)
	switch {
	case replicas < 1:
		return fmt.Sprintf("spec.replicas is %d; a control plane has at least 1 machine: set it to 1, 3, 5 or 7", replicas)
	case replicas%2 == 0 && replicas <= controlplanev1.MaxReplicas && !hasExternalEtcd(controlPlane):
		return fmt.Sprintf("spec.replicas is %d; with stacked etcd an even number tolerates no more failures than one replica fewer: set it to %d or %d", replicas, replicas-1, replicas+1)
	}
	if _, err := version.ParseSemantic(spec.Version); err != nil || !strings.HasPrefix(spec.Version, "v") {
		return fmt.Sprintf("spec.version is %q, which is not a Kubernetes version such as v1.37.1", spec.Version)
	}
	return ""
}

// infrastructureProvisioned reports whether the failure domains of the Cluster are known, among which Machines are placed.
func infrastructureProvisioned(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false)
}
