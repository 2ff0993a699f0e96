// SPDX-License-Identifier: Apache-2.0

package authorityrotation

import (
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

const (
	name = "authorityrotation"

	// No event reports changes of Secrets, or of ConfigMaps in the workload cluster. recheckSoon is
	// for changes that other controllers are about to make.
	recheckInterval = 10 * time.Second
	recheckSoon     = 2 * time.Second
	recheckHeld     = 10 * time.Minute
)

var (
	kind          = clusterv1.GroupVersion.WithKind("Cluster")
	machineKind   = clusterv1.GroupVersion.WithKind("Machine")
	setKind       = clusterv1.GroupVersion.WithKind("MachineSet")
	secretKind    = corev1.SchemeGroupVersion.WithKind("Secret")
	configMapKind = corev1.SchemeGroupVersion.WithKind("ConfigMap")
)

// Plan decides the next action of a rotation.
func Plan(s Snapshot) plan.Plan[Status] {
	progress, _ := authorities.ProgressOf(s.Cluster) // decide reports the error
	decided := decide(s, progress)
	decided.Recheck = plan.Earliest(decided.Recheck, s.Gate.Recheck)
	return plan.New(decided, status(s, progress, decided.Outcome))
}

func decide(s Snapshot, progress authorities.Progress) plan.Decision {
	if !authorities.Pending(s.Cluster) {
		return plan.Converge("NoRotationPending")
	}
	if _, err := authorities.ProgressOf(s.Cluster); err != nil {
		return block(s, err.Error()) // also during a pause, because the condition may be the only trace of the rotation
	}
	if waiting := suspended(s.Cluster); waiting != nil {
		return *waiting
	}
	switch {
	case s.Problem != "":
		return block(s, s.Problem)
	case progress.Step == 0 && s.Gate.Closed:
		return s.Gate.Hold().RecheckAt(s.Now.Add(recheckHeld)) // the request can be withdrawn until then
	case progress.Step == 0:
		first := authorities.Progress{Request: s.Cluster.Annotations[clusterv1.RotateAuthoritiesAnnotation], Step: 1, Expires: s.Expires}
		return plan.Act("StartingRotation", "", record(s, first, "a rotation of the CAs is requested"))
	case s.ControlPlanePaused:
		return block(s, fmt.Sprintf("KubeadmControlPlane %s is paused; resume it", s.Cluster.Spec.ControlPlaneRef.Name))
	case progress.Marked && len(markedMachines(s)) > 0:
		return replaceMachines(s)
	}
	if publishing := publish(s, progress); publishing != nil {
		return *publishing
	}
	// While a tool restores the objects, hosts run without their Machines. The steps would pass without any replacement, and
	// drop the keys that those hosts use.
	if have := len(controlPlaneVersions(s)); have < s.ControlPlaneReplicas {
		return plan.Wait("WaitingForControlPlane", fmt.Sprintf("KubeadmControlPlane %s has %d of %s",
			s.Cluster.Spec.ControlPlaneRef.Name, have, plan.Pluralize(s.ControlPlaneReplicas, "Machine", "Machines")))
	}
	if !progress.Marked {
		return markMachines(s, progress)
	}
	return finishStep(s, progress)
}

// isConcerned reports whether there is anything to do or to report for a Cluster.
func isConcerned(cluster *clusterv1.Cluster) bool {
	return authorities.Pending(cluster) || cluster.Annotations[clusterv1.AuthorityRotationAnnotation] != "" ||
		conditions.Find(cluster.Status.Conditions, clusterv1.RotatingAuthoritiesCondition) != nil
}

func isInitialized(cluster *clusterv1.Cluster) bool {
	return ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

// suspended explains why nothing of a Cluster may change now; nil if it may.
func suspended(cluster *clusterv1.Cluster) *plan.Decision {
	switch paused, cause := lifecycle.Paused(cluster, cluster); {
	case paused:
		return new(plan.Wait(clusterv1.PausedReason, cause))
	case cluster.DeletionTimestamp != nil:
		return new(plan.Wait(clusterv1.DeletingReason, "the Cluster is being deleted"))
	case !isInitialized(cluster):
		return new(plan.Wait(clusterv1.WaitingForControlPlaneInitializedReason, "the control plane is not initialized yet"))
	default:
		return precedence.Hold(precedence.Rotation, cluster)
	}
}

func block(s Snapshot, message string) plan.Decision {
	return plan.Block(clusterv1.RotationBlockedReason, message).RecheckAt(s.Now.Add(recheckInterval))
}

// publish updates the sources from which new Machines get their authorities. At the end of a step it also waits for the copies
// that others maintain. It returns nil when all are up to date.
func publish(s Snapshot, progress authorities.Progress) *plan.Decision {
	wait := func(reason, message string) *plan.Decision {
		return new(plan.Wait(reason, message).RecheckAt(s.Now.Add(recheckSoon)))
	}
	switch workload := s.Workload.Value; {
	case len(s.Updates) > 0:
		var actions []plan.Action
		for _, update := range s.Updates {
			ref := plan.Ref{GroupVersionKind: secretKind, Namespace: s.Cluster.Namespace, Name: update.Name, UID: update.UID}
			actions = append(actions, replaceData(ref, update.ResourceVersion, update.Data, "new Machines get their CAs from it"))
		}
		return new(plan.Act("UpdatingAuthorities", "", actions...))
	case !s.Workload.OK():
		return wait("WaitingForWorkloadCluster", "the workload cluster is unreachable: "+s.Workload.Err)
	case workload.Problem != "":
		return new(block(s, workload.Problem))
	case workload.ClusterInfo != nil:
		return new(plan.Act("UpdatingClusterInfo", "", updateConfigMap(s, workload.ClusterInfo, "joining Machines trust the CAs in it")))
	case progress.Marked && !s.KubeconfigCurrent:
		return wait("WaitingForKubeconfig", "waiting for the control plane to renew the admin kubeconfig")
	case progress.Marked && workload.PodsLackAuthority:
		return wait("WaitingForRootCA", "waiting for kube-controller-manager to publish the new CA in the ConfigMaps kube-root-ca.crt")
	default:
		return nil
	}
}

func finishStep(s Snapshot, progress authorities.Progress) plan.Decision {
	const reason = "all Machines of this step are replaced"
	if progress.Step < len(authorities.Steps()) {
		progress.Step, progress.Marked = progress.Step+1, false
		return plan.Act("StartingNextStep", "", record(s, progress, reason))
	}
	var actions []plan.Action
	if authentication := s.Workload.Value.Authentication; authentication != nil {
		actions = append(actions, updateConfigMap(s, authentication, "API servers add CAs to it, but remove only expired ones"))
	}
	return plan.Act("FinishingRotation", "", append(actions, record(s, authorities.Progress{Request: progress.Request}, reason))...)
}

// record writes the progress. Its precondition keeps a delayed request from undoing later progress.
func record(s Snapshot, progress authorities.Progress, reason string) plan.Action {
	return plan.Patch{Ref: plan.RefTo(kind, s.Cluster), Reason: reason, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.Cluster.UID)},
		{Op: "test", Path: "/metadata/annotations", Value: s.Cluster.Annotations},
		{Op: "add", Path: "/metadata/annotations/" + strings.ReplaceAll(clusterv1.AuthorityRotationAnnotation, "/", "~1"), Value: records.Encode(progress)},
	}}
}

func updateConfigMap(s Snapshot, desired *corev1.ConfigMap, reason string) plan.Action {
	ref := plan.RefTo(configMapKind, desired)
	ref.Cluster = types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
	return replaceData(ref, desired.ResourceVersion, desired.Data, reason)
}

func replaceData(ref plan.Ref, resourceVersion string, data any, reason string) plan.Action {
	return plan.Patch{Ref: ref, Reason: reason, Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/resourceVersion", Value: resourceVersion},
		{Op: "replace", Path: "/data", Value: data},
	}}
}
