// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "kubeadmconfig"

	// recheckSecrets is the interval for Secrets and ConfigMaps that a user has to correct, because
	// they are not watched.
	recheckSecrets = 10 * time.Second
	// recheckSoon is the first interval for objects that another controller is about to create or
	// delete; see recheckInterval.
	recheckSoon = time.Second
	// recheckSignature is the first interval for the signature of a token. It grows to recheckSoon,
	// because all requests to a workload cluster share one rate limit. kubeadm join checks at once and
	// then every five seconds, so a host that starts too early joins seconds late.
	recheckSignature = 150 * time.Millisecond
	// initTokenTTL is the lifetime of the token that kubeadm init creates in any case.
	initTokenTTL = time.Minute
	// signatureTimeout is how long a join waits for the signature. Some clusters sign by other means.
	signatureTimeout = 20 * time.Second
	// signerAbsent is how long a control plane waits before this controller signs. After a rollout has removed the leading
	// kube-controller-manager, the next one needs 20 seconds, in which the machine can start etcd and its API server. A worker
	// would gain nothing: it needs that program at once, for the kubelet's certificate.
	signerAbsent = 1500 * time.Millisecond
)

var (
	kind          = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	machineKind   = clusterv1.GroupVersion.WithKind("Machine")
	clusterKind   = clusterv1.GroupVersion.WithKind("Cluster")
	secretKind    = corev1.SchemeGroupVersion.WithKind("Secret")
	configMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
)

// controlPlaneKind is the kind of control-plane object that creates certificates.
const controlPlaneKind = "KubeadmControlPlane"

// Plan decides the next step for a KubeadmConfig.
func Plan(s Snapshot) plan.Plan[bootstrapv1.KubeadmConfigStatus] {
	decided := decide(s)
	return plan.New(decided, status(s, decided.Outcome))
}

// recheckInterval returns a hundredth of the time since the last change of a condition: recent
// changes may soon be followed by others.
func recheckInterval(s Snapshot) time.Duration {
	var changed time.Time
	for _, condition := range s.Config.Status.Conditions {
		if condition.LastTransitionTime.After(changed) {
			changed = condition.LastTransitionTime.Time
		}
	}
	if changed.IsZero() {
		return recheckSoon
	}
	return min(max(s.Now.Sub(changed)/100, recheckSoon), recheckSecrets)
}

// decide makes the checks in order, and the first one that applies decides.
func decide(s Snapshot) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.Config); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if ownedByPool(s) {
		decided := decideForPool(s)
		return decided.RecheckAt(plan.Earliest(decided.Recheck, s.Now.Add(recheckPool)))
	}
	if problem := ownerProblem(s); problem != nil {
		return *problem
	}
	if release := releaseLock(s); release != nil {
		return *release
	}
	switch {
	case isDeleting(s):
		return removeToken(s, plan.Wait(clusterv1.DeletingReason, "the KubeadmConfig is deleted after Machine "+s.Machine.Name+" is gone"))
	case hasNode(s):
		return removeToken(s, plan.Converge("NodeJoined"))
	case s.Cluster.DeletionTimestamp != nil && !dataSecretCreated(s):
		return plan.Wait("ClusterDeleting", fmt.Sprintf("Cluster %s is being deleted", s.Cluster.Name))
	case settingsProblem(s) != nil:
		return blockInvalidConfiguration(s, settingsProblem(s))
	case !infrastructureProvisioned(s.Cluster):
		return plan.Wait(clusterv1.WaitingForClusterInfrastructureReadyReason,
			fmt.Sprintf("the infrastructure of Cluster %s is not provisioned yet", s.Cluster.Name))
	case dataSecretCreated(s) && hasHost(s.Machine) && (s.DataSecret == nil || !ownsSecret(s, s.DataSecret)):
		// The host has already read its data, so neither new data nor another owner's Secret has an effect.
		return plan.Converge("DataSecretAvailable").RecheckAt(s.Now.Add(recheckSecrets))
	case s.DataSecret != nil:
		return maintainDataSecret(s)
	case dataSecretCreated(s) && nodeStateUnknown(s.Machine):
		return waitForMachine(s)
	case startsRestoredEtcd(s):
		return initializeRestored(s)
	case joinHeld(s):
		return plan.Wait("JoinHeld", fmt.Sprintf("Machine %s is queued to join: control-plane Machines join one at a time, "+
			"and the control plane removes the annotation %s when this one is next", s.Machine.Name, bootstrapv1.HoldJoinAnnotation))
	case controlPlaneInitialized(s.Cluster):
		return join(s)
	case isControlPlane(s) && canInitialize(s.Config.Spec):
		return initialize(s)
	default:
		return plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason,
			fmt.Sprintf("the control plane of Cluster %s is not initialized yet", s.Cluster.Name))
	}
}

// ownerProblem blocks while the owner, the Machine or the Cluster is missing.
func ownerProblem(s Snapshot) *plan.Decision {
	switch {
	case s.Owner == nil && statusHasData(s.Config):
		return new(plan.Wait("WaitingForOwner", "no Machine owns this KubeadmConfig any more"))
	case s.Owner == nil:
		return new(plan.Wait("WaitingForOwner", "no Machine owns this KubeadmConfig yet; a Machine becomes its owner when its spec.bootstrap.configRef names it"))
	case s.Owner.Kind != machineKind.Kind:
		return new(plan.Block("OwnerNotServed", fmt.Sprintf("its owner is %s %s; this version creates bootstrap data for Machines and MachinePools only", s.Owner.Kind, s.Owner.Name)))
	case s.Machine == nil:
		return new(plan.Wait("MachineNotFound", fmt.Sprintf("its owner, Machine %s, does not exist any more", s.Owner.Name)))
	case s.Cluster == nil:
		return new(lifecycle.WaitForCluster("ClusterNotFound", s.Machine.Spec.ClusterName, s.Machine, clusterv1.MachineFinalizer))
	default:
		return nil
	}
}

// ownerOf returns the controller of a KubeadmConfig, or else a Machine among its owners.
func ownerOf(config *bootstrapv1.KubeadmConfig) *Owner {
	if controller := metav1.GetControllerOf(config); controller != nil {
		return &Owner{Kind: controller.Kind, Name: controller.Name, UID: controller.UID}
	}
	for _, reference := range config.OwnerReferences {
		if reference.Kind == machineKind.Kind {
			return &Owner{Kind: reference.Kind, Name: reference.Name, UID: reference.UID}
		}
	}
	return nil
}

func isOwner(object metav1.Object, uid types.UID) bool {
	return slices.ContainsFunc(object.GetOwnerReferences(), func(r metav1.OwnerReference) bool { return r.UID == uid })
}

func infrastructureProvisioned(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.InfrastructureProvisioned, false)
}

func controlPlaneInitialized(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

// statusHasData stays true when the Secret is deleted later.
func statusHasData(config *bootstrapv1.KubeadmConfig) bool {
	return ptr.Deref(config.Status.Initialization.DataSecretCreated, false)
}

// hasHost reports whether the host exists, so that it has read its bootstrap data.
func hasHost(machine *clusterv1.Machine) bool {
	return ptr.Deref(machine.Status.Initialization.InfrastructureProvisioned, false)
}

func isControlPlane(s Snapshot) bool { return s.Machine != nil && machines.IsControlPlane(s.Machine) }

// ownerObject returns the Machine or MachinePool, which must exist.
func ownerObject(s Snapshot) metav1.Object {
	if s.Pool != nil {
		return s.Pool
	}
	return s.Machine
}

// ownerName names the Machine or MachinePool in messages.
func ownerName(s Snapshot) string { return s.Owner.Kind + " " + ownerObject(s).GetName() }

func kubernetesVersion(s Snapshot) string {
	if s.Pool != nil {
		return s.Pool.Spec.Template.Spec.Version
	}
	return s.Machine.Spec.Version
}

// joinHeld reports whether the control plane holds the join while the host boots, so that no
// bootstrap data is created. Existing data stays.
func joinHeld(s Snapshot) bool {
	_, annotated := s.Config.Annotations[bootstrapv1.HoldJoinAnnotation]
	return annotated && s.Pool == nil && !dataSecretCreated(s)
}

// isDeleting reports whether the Machine will not become a Node any more.
func isDeleting(s Snapshot) bool {
	return s.Config.DeletionTimestamp != nil || ownerObject(s).GetDeletionTimestamp() != nil
}

// hasNode reports whether the Machine has joined.
func hasNode(s Snapshot) bool { return s.Machine.Status.NodeRef.IsDefined() }

// canInitialize reports whether a configuration can initialize a control plane. It cannot when it
// sets joinConfiguration.controlPlane, or joinConfiguration as the only section for kubeadm.
func canInitialize(spec bootstrapv1.KubeadmConfigSpec) bool {
	if !isZero(spec.InitConfiguration) {
		return true
	}
	joins := !isZero(spec.JoinConfiguration)
	return spec.JoinConfiguration.ControlPlane == nil && (!joins || !isZero(spec.ClusterConfiguration))
}

func isZero(value any) bool { return reflect.ValueOf(value).IsZero() }

// uncachedObjects are the objects of the management cluster that a plan needs at this stage; see
// needsToken for the workload cluster.
type uncachedObjects struct {
	lock, data bool
}

func requiredObjects(s Snapshot) uncachedObjects {
	if s.Machine == nil || s.Cluster == nil {
		return uncachedObjects{}
	}
	if paused, _ := lifecycle.Paused(s.Cluster, s.Config); paused {
		return uncachedObjects{data: statusLost(s)}
	}
	candidate := isControlPlane(s) && canInitialize(s.Config.Spec)
	return uncachedObjects{
		lock: candidate && infrastructureProvisioned(s.Cluster),
		data: statusLost(s) || !tokenObsolete(s) && infrastructureProvisioned(s.Cluster) && (controlPlaneInitialized(s.Cluster) || candidate),
	}
}

// needsRendering reports whether the bootstrap data has to be created or updated.
func needsRendering(s Snapshot) bool {
	switch {
	case s.DataSecret != nil:
		return dataHasOldToken(s)
	case dataSecretCreated(s) && (hasHost(s.Machine) || nodeStateUnknown(s.Machine)), joinHeld(s):
		return false
	case controlPlaneInitialized(s.Cluster):
		return true
	default:
		return holdsLock(s)
	}
}

// invariants returns the rules that no plan for a KubeadmConfig may break.
func invariants(s Snapshot, decided plan.Plan[bootstrapv1.KubeadmConfigStatus]) []string {
	var broken []string
	for _, action := range decided.Actions {
		target := action.Target()
		if target.Kind != secretKind.Kind || action.Verb() != "create" {
			continue
		}
		if target.Cluster.Name == "" && target.Name == s.Config.Name && !controlPlaneInitialized(s.Cluster) && !holdsLock(s) {
			broken = append(broken, fmt.Sprintf("%s: bootstrap data for the initialization would be created without the lock", action))
		}
		if joinHeld(s) && s.DataSecret == nil && target.Cluster.Name == "" {
			broken = append(broken, fmt.Sprintf("%s: bootstrap data would be created for a Machine whose join is held", action))
		}
		if isDeleting(s) {
			broken = append(broken, fmt.Sprintf("%s: an object would be created for a Machine that is being deleted", action))
		}
	}
	if ptr.Deref(s.Config.Status.Initialization.DataSecretCreated, false) && !ptr.Deref(decided.Status.Initialization.DataSecretCreated, false) {
		broken = append(broken, "status.initialization.dataSecretCreated would go back to false")
	}
	return broken
}
