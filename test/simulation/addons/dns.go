// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const (
	dnsReplicas = 2
	// maxEvictions applies while no Node changes.
	maxEvictions = 3
	podStartTime = 5 * time.Second
)

var (
	podKind = corev1.SchemeGroupVersion.WithKind("Pod")
	setKind = appsv1.SchemeGroupVersion.WithKind("ReplicaSet")
)

// dns is the state of CoreDNS's ReplicaSet and of the scheduler.
type dns struct {
	set *appsv1.ReplicaSet
	// created numbers the Pods, and evictions counts the attempts to spread them.
	created, evictions int
	// crowds makes the scheduler ignore the anti-affinity.
	crowds bool
	// hurtAt is when the user or a fault last took a Pod.
	hurtAt time.Time
}

func isDNSPod(object *unstructured.Unstructured) bool {
	return object.GetKind() == podKind.Kind && object.GetLabels()["k8s-app"] == addons.DNSPods["k8s-app"]
}

func isReady(object *unstructured.Unstructured) bool {
	status, _ := core.Condition(object, "Ready")
	return status == "True"
}

func nodeOf(pod *unstructured.Unstructured) string {
	name, _, _ := unstructured.NestedString(pod.Object, "spec", "nodeName")
	return name
}

func (r *run) dnsPods() []*unstructured.Unstructured {
	return slices.DeleteFunc(slices.Clone(r.Store.All(podKind.GroupKind())), func(pod *unstructured.Unstructured) bool { return !isDNSPod(pod) })
}

// servingNodes has an entry for each ready Pod.
func (r *run) servingNodes() (names []string) {
	for _, pod := range r.dnsPods() {
		if isReady(pod) {
			names = append(names, nodeOf(pod))
		}
	}
	return names
}

// installDNS puts all Pods on the first Node, as kubeadm init does.
func (r *run) installDNS() {
	deployment := r.Store.Find(deploymentKind.GroupKind(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.CoreDNS})
	r.set = &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{
		Namespace: metav1.NamespaceSystem, Name: addons.CoreDNS, Labels: addons.DNSPods, Annotations: map[string]string{"deployment.kubernetes.io/revision": "1"},
		OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(deploymentKind, deployment, true)},
	}}
	r.set.Spec.Replicas, r.set.Spec.Template.Spec = new(int32(dnsReplicas)), corev1.PodSpec{
		Affinity:    &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{}},
		Tolerations: []corev1.Toleration{{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule}},
	}
	r.Create(r.set)
	for range dnsReplicas {
		r.createPod(r.InitInstance.Name)
	}
	for _, pod := range r.dnsPods() {
		r.setReady(pod, "True")
	}
}

func (r *run) createPod(node string) {
	r.created++
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: node}, ObjectMeta: metav1.ObjectMeta{
		Namespace: metav1.NamespaceSystem, Name: fmt.Sprint(addons.CoreDNS, "-", r.created), Labels: addons.DNSPods,
		OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(setKind, r.set, true)},
	}}
	r.Sim.Logf("Pod %s starts on %s", pod.Name, node)
	r.Create(pod)
	r.Sim.After(podStartTime, r.playKubernetes)
}

func (r *run) setReady(pod *unstructured.Unstructured, status string) {
	r.Store.MustModify(pod, "status", func(content map[string]any) {
		content["status"] = map[string]any{"phase": "Running", "conditions": []any{map[string]any{"type": "Ready", "status": status}}}
	})
}

// scheduleDNS acts as the kubelets, the controller of ReplicaSets and the scheduler.
func (r *run) scheduleDNS() {
	var used, possible, preferred []string
	for _, pod := range r.dnsPods() {
		used = append(used, nodeOf(pod))
		switch works := isReady(r.Store.Find(core.NodeKind.GroupKind(), client.ObjectKey{Name: nodeOf(pod)})); {
		case !works && isReady(pod):
			r.hurtAt = r.Sim.Now
			r.setReady(pod, "False")
		case works && !isReady(pod) && r.Sim.Now.Sub(pod.GetCreationTimestamp().Time) >= podStartTime:
			r.setReady(pod, "True")
		}
	}
	for _, node := range r.Store.All(core.NodeKind.GroupKind()) {
		if isReady(node) && !core.IsCordoned(node) {
			if possible = append(possible, node.GetName()); slices.Contains(used, node.GetName()) == r.crowds {
				preferred = append(preferred, node.GetName())
			}
		}
	}
	if len(preferred) == 0 {
		preferred = possible
	}
	if len(used) < dnsReplicas && len(preferred) > 0 {
		r.createPod(preferred[r.Sim.Random.IntN(len(preferred))])
	}
	if len(slices.Compact(used)) == dnsReplicas {
		r.evictions = 0
	}
}

// replacePod does not wait, because the store removes a Pod at once. A real one terminates for longer than its successor needs to appear.
func (r *run) replacePod() {
	actor := r.Sim.Actor
	r.Sim.Actor = core.Actor{}
	r.scheduleDNS()
	r.Sim.Actor = actor
}

// checkEviction allows a drain to take the last serving Pod only if no other is about to serve.
func (r *run) checkEviction(before, after *unstructured.Unstructured) {
	if after != nil || !isDNSPod(before) {
		return
	}
	sim := r.Sim
	spreads := sim.Actor.Controller == "dnsspread"
	if spreads {
		if r.evictions++; r.evictions > maxEvictions {
			sim.ReportViolation(invariantFewEvictions, "%d evictions without a change of the Nodes", r.evictions)
		}
	}
	if !isReady(before) || len(r.servingNodes()) > 0 || sim.Now.Sub(r.hurtAt) < time.Second {
		return
	}
	starts := slices.ContainsFunc(r.dnsPods(), func(pod *unstructured.Unstructured) bool {
		return sim.Now.Sub(pod.GetCreationTimestamp().Time) < podStartTime
	})
	if spreads || starts {
		sim.ReportViolation(invariantDNSServes, "%s evicts %s, the last Pod that serves", sim.Actor, before.GetName())
	}
}

func (r *run) unmetDNSGoals(*unstructured.Unstructured) []string {
	if nodes := r.servingNodes(); len(slices.Compact(slices.Clone(nodes))) < dnsReplicas {
		return []string{fmt.Sprint("CoreDNS serves only on ", nodes)}
	}
	return nil
}
