// SPDX-License-Identifier: Apache-2.0

package dnsspread

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// attemptsAnnotation on the ReplicaSet of CoreDNS counts the evictions that have not spread its Pods yet.
	attemptsAnnotation = "slipway.dev/spread-attempts"
	// recheckInterval is for failed reads and for budgets, which cause no events.
	recheckInterval = 30 * time.Second
)

var (
	clusterKind = clusterv1.GroupVersion.WithKind("Cluster")
	setKind     = appsv1.SchemeGroupVersion.WithKind("ReplicaSet")
	podKind     = corev1.SchemeGroupVersion.WithKind("Pod")

	// pauses precede the attempts with one choice of Nodes. The scheduler has more reasons than this package can predict.
	pauses = []time.Duration{0, 10 * time.Second, 5 * time.Minute}
)

// attempts is not on the Deployment, where an annotation would raise the generation and look like a rollout.
type attempts struct {
	Nodes string    `json:"nodes"`
	Count uint      `json:"count"`
	Last  time.Time `json:"last"`
}

// Valid implements records.Record.
func (a attempts) Valid() bool { return a.Count > 0 }

// Status is empty: the evictions are events of the Cluster.
type Status struct{}

// Plan evicts at most one Pod.
func Plan(s Snapshot) plan.Plan[Status] { return plan.New(decide(s), Status{}) }

// decide may wait for any time: AddonsReady reports Pods that are unscheduled or unreadable, and a budget is the user's choice.
func decide(s Snapshot) plan.Decision {
	used := nodesOf(s.Pods)
	switch {
	case s.ReadError != "":
		return plan.Wait(clusterv1.InspectionFailedReason, s.ReadError).AsPlanned().RecheckAt(s.Now.Add(recheckInterval))
	case hasSlowProbe(s):
		return quickenProbe(s)
	case s.Set == nil || replicas(s.Set) < 2 || !asksToSpread(s.Set.Spec.Template.Spec):
		return plan.Converge("NothingToSpread")
	case len(s.Pods) != replicas(s.Set) || slices.Contains(used, ""):
		return plan.Wait("WaitingForPods", "not all Pods of CoreDNS have a Node").AsPlanned()
	case len(used) == 1:
		return spread(s, used[0])
	// A Pod that its new Node rejects must not reset the count.
	case s.Set.Annotations[attemptsAnnotation] != "" && addons.ServesDNS(leastUseful(s.Pods)):
		forget := plan.RemoveAnnotation(setKind, s.Set, attemptsAnnotation, "CoreDNS runs on several Nodes")
		forget.Ref = s.ref(setKind, s.Set)
		return plan.Act("SpreadingDNS", "", forget)
	}
	return plan.Converge("DNSSpread")
}

func spread(s Snapshot, crowded string) plan.Decision {
	choice, pod := choiceOfNodes(s, crowded), leastUseful(s.Pods)
	past, _ := records.Decode[attempts](s.Set.Annotations[attemptsAnnotation]) // a damaged one is replaced
	if past.Nodes != choice {
		past = attempts{}
	}
	reason := "all Pods of CoreDNS are on Node " + crowded
	switch budget := refusingBudget(s, pod); {
	case choice == "":
		return plan.Converge("NoOtherNode")
	case past.Count >= uint(len(pauses)):
		return plan.Block("DNSNotSpread", fmt.Sprintf("%s after %d evictions; make room on another Node, and delete one of the Pods", reason, past.Count))
	case s.Now.Before(past.Last.Add(pauses[past.Count])):
		return plan.Wait("WaitingToSpreadDNS", reason).RecheckAt(past.Last.Add(pauses[past.Count]))
	case budget != "":
		return plan.Wait("WaitingToSpreadDNS", reason+", and PodDisruptionBudget "+budget+" allows no eviction").AsPlanned().RecheckAt(s.Now.Add(recheckInterval))
	}
	// The count comes first, so no crash causes a loop. Its precondition also fails if the number of ready Pods has changed.
	next := records.Encode(attempts{Nodes: choice, Count: past.Count + 1, Last: s.Now.UTC().Truncate(time.Second)})
	count := plan.Patch{Ref: s.ref(setKind, s.Set), Reason: "to limit the evictions", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/resourceVersion", Value: s.Set.ResourceVersion},
		{Op: "add", Path: "/metadata/annotations/" + strings.ReplaceAll(attemptsAnnotation, "/", "~1"), Value: next},
	}}
	return plan.Act("SpreadingDNS", "", count, plan.Evict{Ref: s.ref(podKind, pod), Reason: reason})
}

func replicas(set *appsv1.ReplicaSet) int { return int(ptr.Deref(set.Spec.Replicas, 1)) }

// asksToSpread is false if the user has removed kubeadm's rule.
func asksToSpread(spec corev1.PodSpec) bool {
	return spec.NodeName == "" && (spec.Affinity != nil && spec.Affinity.PodAntiAffinity != nil || len(spec.TopologySpreadConstraints) > 0)
}

// leastUseful returns a Pod that serves only if all do, and then the youngest.
func leastUseful(pods []corev1.Pod) *corev1.Pod {
	if at := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return !addons.ServesDNS(&pod) }); at >= 0 {
		return &pods[at]
	}
	return new(slices.MaxFunc(pods, func(a, b corev1.Pod) int {
		return cmp.Or(lifecycle.CompareCreated(&a, &b), cmp.Compare(a.Name, b.Name))
	}))
}

func refusingBudget(s Snapshot, pod *corev1.Pod) string {
	for _, budget := range s.Budgets {
		selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
		if err == nil && selector.Matches(labels.Set(pod.Labels)) && budget.Status.DisruptionsAllowed < 1 {
			return budget.Name
		}
	}
	return ""
}

func (s Snapshot) ref(kind schema.GroupVersionKind, object metav1.Object) plan.Ref {
	ref := plan.RefTo(kind, object)
	ref.Cluster = types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}
	return ref
}
