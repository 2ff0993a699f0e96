// SPDX-License-Identifier: Apache-2.0

package drains

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	resourcehelper "k8s.io/component-helpers/resource"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"k8s.io/utils/ptr"

	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Around is the cluster around a drained Node.
type Around struct {
	Nodes []corev1.Node
	Pods  []corev1.Pod
	// Joining is true while a new Machine starts. Autoscaled is true if a Pod without a Node may get a new one.
	Joining, Autoscaled bool
}

// Returns reports whether an update or a reboot has cordoned a Node, which then takes Pods again without a user.
func Returns(node *corev1.Node) bool {
	cordon := node.Annotations[inplace.CordonAnnotation]
	return cordon != "" && cordon != hostcare.MaintenanceReason
}

// placement is the zero value for a Pod that another Node takes now.
type placement struct {
	// later is true if that Node is not ready for it yet.
	later bool
	// refusal explains why the Pod will not run while its Node is away, and names the fix.
	refusal string
}

// places predicts the scheduler. It leaves out the affinity to Pods, constraints of spread and the zones of volumes.
type places struct {
	Drain
	nodes     []*corev1.Node
	residents map[string][]*corev1.Pod
}

func newPlaces(d Drain) *places {
	p := &places{Drain: d, residents: map[string][]*corev1.Pod{}}
	for i := range d.Around.Nodes {
		if node := &d.Around.Nodes[i]; node.Name != d.Node {
			p.nodes = append(p.nodes, node)
		}
	}
	slices.SortFunc(p.nodes, func(a, b *corev1.Node) int { return strings.Compare(a.Name, b.Name) })
	for i := range d.Around.Pods {
		if pod := &d.Around.Pods[i]; !hasEnded(pod) && pod.DeletionTimestamp == nil {
			p.residents[pod.Spec.NodeName] = append(p.residents[pod.Spec.NodeName], pod)
		}
	}
	return p
}

// take finds a Node for the successor of a Pod, which then counts as a resident there.
func (p *places) take(pod *corev1.Pod) placement {
	switch {
	case metav1.GetControllerOfNoCopy(pod) == nil:
		return placement{refusal: "nothing would create Pod " + pod.Name + " again: give it a controller"}
	case p.Pinned(pod):
		return placement{refusal: "Pod " + pod.Name + " has a volume on this Node: move the volume"}
	}
	var reasons []string
	later := p.Around.Joining
	for _, node := range p.nodes {
		switch reason := p.unfit(node, pod); {
		case reason != "":
			reasons = append(reasons, node.Name+" "+reason)
		case node.Spec.Unschedulable || !conditions.NodeReady(node) || untolerated(node, pod, true) != "":
			later = true
		default:
			p.residents[node.Name] = append(p.residents[node.Name], pod)
			return placement{}
		}
	}
	switch {
	case later:
		return placement{later: true}
	case p.Around.Autoscaled:
		return placement{}
	case len(reasons) == 0:
		return placement{refusal: "the cluster has no other Node: add a worker"}
	}
	return placement{refusal: fmt.Sprintf("no other Node takes Pod %s (%s): add a worker that does", pod.Name, plan.JoinFirst(reasons, 2, ", "))}
}

// lastingKind gives an operator its chance, if there is a Node to which it could hand the work over.
func (p *places) lastingKind(pod *corev1.Pod, budgets ...*budget) Kind {
	switch {
	case !slices.ContainsFunc(p.nodes, func(node *corev1.Node) bool { return isOpen(node) && untolerated(node, pod, false) == "" }):
		return Lasting
	case slices.ContainsFunc(budgets, func(b *budget) bool { return len(b.OwnerReferences) > 0 }):
		return AwaitsCordon
	case hasOperator(pod):
		return AwaitsDrain
	}
	return Lasting
}

func isOpen(node *corev1.Node) bool { return !node.Spec.Unschedulable || Returns(node) }

// unfit continues a sentence about a Node that would not take a Pod even when it is ready; empty if it would.
func (p *places) unfit(node *corev1.Node, pod *corev1.Pod) string {
	matches, err := nodeaffinity.GetRequiredNodeAffinity(pod).Match(node)
	switch taint := untolerated(node, pod, false); {
	case !isOpen(node):
		return "is cordoned"
	case taint != "":
		return "has the taint " + taint
	case err == nil && !matches:
		return "does not match its node selector or affinity"
	}
	for _, near := range p.nodes {
		for _, other := range p.residents[near.Name] {
			if repels(pod, other, node, near) || repels(other, pod, node, near) {
				return "is excluded by the anti-affinity with Pod " + other.Name
			}
		}
	}
	return lack(node, pod, p.residents[node.Name])
}

// untolerated returns a taint that keeps a Pod away. A passing taint describes the state of a Node.
func untolerated(node *corev1.Node, pod *corev1.Pod, passing bool) string {
	for _, taint := range node.Spec.Taints {
		domain, _, _ := strings.Cut(taint.Key, "/")
		passes := slices.Contains([]string{"node.kubernetes.io", "node.cluster.x-k8s.io", "node.cloudprovider.kubernetes.io"}, domain) ||
			strings.HasSuffix(domain, "slipway.dev") || strings.HasPrefix(domain, "startup-taint.")
		tolerates := func(t corev1.Toleration) bool { return t.ToleratesTaint(logr.Discard(), &taint, true) }
		if passes == passing && taint.Effect != corev1.TaintEffectPreferNoSchedule && !slices.ContainsFunc(pod.Spec.Tolerations, tolerates) {
			return taint.Key
		}
	}
	return ""
}

// repels reports whether the required anti-affinity of a Pod forbids that it and another one run on two Nodes, which may be the same.
func repels(pod, other *corev1.Pod, a, b *corev1.Node) bool {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.PodAntiAffinity == nil {
		return false
	}
	return slices.ContainsFunc(pod.Spec.Affinity.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, func(term corev1.PodAffinityTerm) bool {
		ownNamespace := term.NamespaceSelector == nil && len(term.Namespaces) == 0 && other.Namespace == pod.Namespace
		allNamespaces := term.NamespaceSelector != nil && term.NamespaceSelector.Size() == 0
		domain := a.Labels[term.TopologyKey]
		if domain == "" || domain != b.Labels[term.TopologyKey] || !ownNamespace && !allNamespaces && !slices.Contains(term.Namespaces, other.Namespace) {
			return false
		}
		selector, err := metav1.LabelSelectorAsSelector(term.LabelSelector)
		return err == nil && selector.Matches(labels.Set(other.Labels))
	})
}

// lack names a port or a resource that the residents of a Node have taken. The scheduler would preempt Pods of a lower priority.
func lack(node *corev1.Node, pod *corev1.Pod, residents []*corev1.Pod) string {
	wanted, used := resourcehelper.PodRequests(pod, resourcehelper.PodResourcesOptions{}), corev1.ResourceList{}
	for _, other := range residents {
		if ptr.Deref(other.Spec.Priority, 0) < ptr.Deref(pod.Spec.Priority, 0) {
			continue
		}
		for _, port := range hostPorts(pod) {
			if slices.ContainsFunc(hostPorts(other), func(taken corev1.ContainerPort) bool { return collide(port, taken) }) {
				return fmt.Sprintf("has no free hostPort %d", port.HostPort)
			}
		}
		for name, amount := range resourcehelper.PodRequests(other, resourcehelper.PodResourcesOptions{}) {
			amount.Add(used[name])
			used[name] = amount
		}
	}
	var short []string
	for name, amount := range wanted {
		sum := used[name]
		sum.Add(amount)
		if !amount.IsZero() && len(node.Status.Allocatable) > 0 && sum.Cmp(node.Status.Allocatable[name]) > 0 {
			short = append(short, string(name))
		}
	}
	if len(short) > 0 {
		return "has too little " + slices.Min(short)
	}
	return ""
}

func hostPorts(pod *corev1.Pod) (ports []corev1.ContainerPort) {
	for i := range pod.Spec.Containers {
		ports = append(ports, pod.Spec.Containers[i].Ports...)
	}
	return slices.DeleteFunc(ports, func(port corev1.ContainerPort) bool { return port.HostPort == 0 })
}

func collide(a, b corev1.ContainerPort) bool {
	onAll := func(port corev1.ContainerPort) bool { return port.HostIP == "" || port.HostIP == "0.0.0.0" }
	return a.HostPort == b.HostPort && a.Protocol == b.Protocol && (a.HostIP == b.HostIP || onAll(a) || onAll(b))
}
