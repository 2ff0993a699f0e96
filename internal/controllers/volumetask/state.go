// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/reach"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

var (
	kind          = volumetasks.TaskKind
	volumeKind    = corev1.SchemeGroupVersion.WithKind("PersistentVolume")
	claimKind     = corev1.SchemeGroupVersion.WithKind("PersistentVolumeClaim")
	podKind       = corev1.SchemeGroupVersion.WithKind("Pod")
	secretKind    = corev1.SchemeGroupVersion.WithKind("Secret")
	nodeKind      = corev1.SchemeGroupVersion.WithKind("Node")
	namespaceKind = corev1.SchemeGroupVersion.WithKind("Namespace")
	configKind    = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	accountKind   = corev1.SchemeGroupVersion.WithKind("ServiceAccount")
)

type state struct {
	Snapshot
	live   Workload
	spec   storagev1.VolumeTaskSpec
	id     string
	record volumetasks.Record
	// refusal explains why the step Checking has no complete proposal in record.
	refusal string
	// withData is the claim whose data is the cause.
	withData string
	// users are the Pods of the claims that have not ended.
	users []*corev1.Pod
}

func newState(snapshot Snapshot) *state {
	task := snapshot.Task
	s := &state{Snapshot: snapshot, live: snapshot.Workload.Value, spec: task.Spec, id: volumetasks.IDOf(task), record: volumetasks.RecordOf(task)}
	if s.record.Step == volumetasks.Checking {
		s.refusal = s.propose()
	}
	s.findUsers()
	return s
}

func (s *state) findUsers() {
	s.users = nil
	for i := range s.live.Pods {
		if pod := &s.live.Pods[i]; !hasEnded(pod) && s.uses(pod) {
			s.users = append(s.users, pod)
		}
	}
}

func (s *state) uses(pod *corev1.Pod) bool {
	return slices.ContainsFunc(volumes.ClaimNames(pod), s.covers)
}

func (s *state) covers(claim string) bool {
	return slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool { return v.Old.Spec.ClaimRef.Name == claim })
}

func (s *state) isBackup() bool  { return s.spec.Action == storagev1.Backup }
func (s *state) isRestore() bool { return s.spec.Action == storagev1.Restore }
func (s *state) canceled() bool  { return s.Task.DeletionTimestamp != nil }
func (s *state) withdrawn() bool { return volumetasks.IsWithdrawn(s.Task) }

// switches is true for a task that gives its claims new folders.
func (s *state) switches() bool { return s.isRestore() || s.spec.Action == storagev1.Move }

func (s *state) stopsPods() bool {
	return s.switches() || s.record.Consistency == storagev1.ConsistencyStop
}

// now has the precision of a record.
func (s *state) now() time.Time { return s.Now.UTC().Truncate(time.Millisecond) }

func (s *state) age() time.Duration { return s.Now.Sub(s.record.Since) }

func (s *state) clusterKey() types.NamespacedName {
	return types.NamespacedName{Namespace: s.Task.Namespace, Name: s.spec.ClusterName}
}

func (s *state) command(verb string) string {
	return volumetasks.Command(verb, s.Task.Namespace, s.spec.ClusterName, s.spec.Claim)
}

// ref refers to an object of the workload cluster.
func (s *state) ref(kind schema.GroupVersionKind, object metav1.Object) plan.Ref {
	ref := plan.RefTo(kind, object)
	ref.Cluster = s.clusterKey()
	return ref
}

// named returns nil if a list lacks the name.
func named[T any, P interface {
	*T
	GetName() string
}](list []T, name string) P {
	for i := range list {
		if P(&list[i]).GetName() == name {
			return &list[i]
		}
	}
	return nil
}

func (s *state) liveVolume(v volumetasks.Volume) *corev1.PersistentVolume {
	return named(s.live.Volumes, v.Old.Name)
}

// liveClaim returns nil if the claim is gone, or if its name belongs to another one.
func (s *state) liveClaim(v volumetasks.Volume) *corev1.PersistentVolumeClaim {
	ref := v.Old.Spec.ClaimRef
	claim := named(s.live.Claims, ref.Name)
	if claim == nil {
		return nil
	}
	recreated := ref.UID != "" && claim.UID != ref.UID
	awaitsVolume := ref.UID != "" && claim.Spec.VolumeName == ""
	if recreated || claim.Spec.VolumeName != v.Old.Name && !awaitsVolume {
		return nil
	}
	return claim
}

func (s *state) isReady(name string) bool {
	return conditions.NodeReady(named(s.live.Nodes, name))
}

// cutOff continues a sentence about a Node; empty unless its peers are known not to reach it.
func (s *state) cutOff(name string) string {
	isCutOff, why := reach.CutOff(cmp.Or(named(s.live.Nodes, name), &corev1.Node{}))
	if !isCutOff {
		return ""
	}
	return strings.TrimSuffix(fmt.Sprintf("is not reached by the other Nodes: %.300s", why), ": ")
}

// hasClaims is false if a user has deleted all claims of the task, or their namespace.
func (s *state) hasClaims() bool {
	return !s.namespaceEnds() && slices.ContainsFunc(s.record.Volumes, func(v volumetasks.Volume) bool {
		claim := s.liveClaim(v)
		return claim != nil && claim.DeletionTimestamp == nil
	})
}

// namespaceEnds comes long before the deletion of its claims, which waits for all Pods.
func (s *state) namespaceEnds() bool {
	return s.live.Namespace != nil && s.live.Namespace.DeletionTimestamp != nil
}

func hostOf(node *corev1.Node) string { return cmp.Or(node.Labels[corev1.LabelHostname], node.Name) }

// placeOf prefers the label that the Machine has recorded, because a kubelet can change that of its Node.
func (s *state) placeOf(machine *clusterv1.Machine) volumetasks.Place {
	place := volumetasks.Place{Machine: machine.Name, Node: machine.Status.NodeRef.Name, Host: volumes.RecordOf(machine).Host}
	if node := named(s.live.Nodes, place.Node); node != nil {
		place.Host = cmp.Or(place.Host, hostOf(node))
	}
	return place
}

// rival returns another Node with the label of a place; empty if there is none. It could get the data and the key of the backups.
func (s *state) rival(place volumetasks.Place) string {
	for i := range s.live.Nodes {
		if node := &s.live.Nodes[i]; place.Node != "" && node.Name != place.Node && hostOf(node) == place.Host {
			return node.Name
		}
	}
	for i := range s.Machines {
		other := s.placeOf(&s.Machines[i])
		isOtherNode := other.Node != place.Node && other.Node != "" && place.Node != ""
		if other.Host == place.Host && isOtherNode && !machines.Deleting(&s.Machines[i]) {
			return other.Node
		}
	}
	return ""
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

func isPlaced(pod *corev1.Pod) bool { return pod.Spec.NodeName != "" }

func serves(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && conditions.PodReady(pod)
}

func where(pods []*corev1.Pod, matches func(*corev1.Pod) bool) []*corev1.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod *corev1.Pod) bool { return !matches(pod) })
}

func selects(selector *metav1.LabelSelector, pod *corev1.Pod) bool {
	parsed, err := metav1.LabelSelectorAsSelector(selector)
	return err == nil && parsed.Matches(labels.Set(pod.Labels))
}
