// SPDX-License-Identifier: Apache-2.0

package machine_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/eventually"
)

// createRunningMachine creates the Machine a with its host and Node.
// The host has a finalizer.
func (w testEnv) createRunningMachine() (host *unstructured.Unstructured, node *corev1.Node) {
	w.Helper()
	host = newObject("infrastructure.cluster.x-k8s.io/v1beta2", "DockerMachine", "a", map[string]any{"providerID": "docker:////a"})
	host.SetFinalizers([]string{"test.example.com/host"})
	w.Create(host)
	machine := newMachine("a")
	secret := "a"
	machine.Spec.Bootstrap = clusterv1.Bootstrap{DataSecretName: &secret}
	machine.Spec.Taints = []clusterv1.MachineTaint{{Key: "example.com/kept", Effect: corev1.TaintEffectPreferNoSchedule, Propagation: clusterv1.MachineTaintPropagationAlways}}
	w.Create(machine)
	w.updateStatus(host, map[string]any{"initialization": map[string]any{"provisioned": true}})
	node = &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: corev1.NodeSpec{ProviderID: "docker:////a"}}
	w.Create(node)
	node.Status.Conditions = []corev1.NodeCondition{{Type: "Ready", Status: "True"}}
	if err := w.Client.Status().Update(w.Context(), node); err != nil {
		w.Fatal(err)
	}
	return host, node
}

// createPod creates a ready Pod on Node a.
func (w testEnv) createPod(name string, labels map[string]string, owners ...metav1.OwnerReference) {
	w.Helper()
	no := false
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name, Labels: labels, OwnerReferences: owners},
		Spec:       corev1.PodSpec{NodeName: "a", AutomountServiceAccountToken: &no, Containers: []corev1.Container{{Name: "c", Image: "i"}}},
	}
	w.Create(pod)
	pod.Status.Phase = corev1.PodRunning
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	if err := w.Client.Status().Update(w.Context(), pod); err != nil {
		w.Fatal(err)
	}
}

// deletingPods returns the names of Pods that are being deleted.
func (w testEnv) deletingPods() []string {
	w.Helper()
	pods := &corev1.PodList{}
	if err := w.Client.List(w.Context(), pods, client.InNamespace("shop")); err != nil {
		w.Fatal(err)
	}
	var names []string
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp != nil {
			names = append(names, pod.Name)
		}
	}
	return names
}

// removeDeletingPods does the kubelet's part.
func (w testEnv) removeDeletingPods() {
	w.Helper()
	for _, name := range w.deletingPods() {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}}
		if err := w.Client.Delete(w.Context(), pod, client.GracePeriodSeconds(0)); err != nil {
			w.Fatal(err)
		}
	}
}

// setDisruptionsAllowed does the disruption controller's part.
func (w testEnv) setDisruptionsAllowed(budget *policyv1.PodDisruptionBudget, disruptions int32) {
	w.Helper()
	if err := w.Client.Get(w.Context(), client.ObjectKeyFromObject(budget), budget); err != nil {
		w.Fatal(err)
	}
	budget.Status = policyv1.PodDisruptionBudgetStatus{ObservedGeneration: budget.Generation, DisruptionsAllowed: disruptions, CurrentHealthy: 1 + disruptions, DesiredHealthy: 1, ExpectedPods: 2}
	if err := w.Client.Status().Update(w.Context(), budget); err != nil {
		w.Fatal(err)
	}
}

func (w testEnv) hasDeletingCondition(reason, text string) bool {
	w.Helper()
	deleting := conditions.Find(w.machine("a").Status.Conditions, clusterv1.DeletingCondition)
	return deleting != nil && deleting.Reason == reason && strings.Contains(deleting.Message, text)
}

// testDrain drains a Node: it respects budgets and the order of Pods, keeps Pods that are
// excluded, and deletes the host after the last volume is detached.
func testDrain(t *testing.T, w testEnv) {
	host, node := w.createRunningMachine()
	w.Create(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Labels: map[string]string{"team": "a"}}})
	w.Create(&corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "default"}})
	yes := true
	w.createPod("agent", nil, metav1.OwnerReference{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "agent", UID: "agent-uid", Controller: &yes})
	w.createPod("log", map[string]string{clusterv1.PodDrainLabel: clusterv1.PodDrainLabelSkip})
	w.createPod("db", map[string]string{"app": "db"})
	w.createPod("web-0", map[string]string{"app": "web"})
	w.createPod("web-1", map[string]string{"app": "web"})
	one := intstr.FromInt32(1)
	budget := &policyv1.PodDisruptionBudget{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}, Spec: policyv1.PodDisruptionBudgetSpec{
		MinAvailable: &one, Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}},
	}}
	w.Create(budget)
	w.setDisruptionsAllowed(budget, 0)
	order := int32(5)
	w.Create(&clusterv1.MachineDrainRule{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "db"}, Spec: clusterv1.MachineDrainRuleSpec{
		Drain: clusterv1.MachineDrainRuleDrainConfig{Behavior: clusterv1.MachineDrainRuleDrainBehaviorDrain, Order: &order},
		Pods: []clusterv1.MachineDrainRulePodSelector{{
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": "db"}}, NamespaceSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"team": "a"}},
		}},
	}})
	volume := "pv-1"
	attachment := &storagev1.VolumeAttachment{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: storagev1.VolumeAttachmentSpec{
		Attacher: "csi.example.com", NodeName: "a", Source: storagev1.VolumeAttachmentSource{PersistentVolumeName: &volume},
	}}
	w.Create(attachment)
	eventually.True(w, "the Node has the Machine's taint", func() bool {
		if err := w.Client.Get(t.Context(), client.ObjectKey{Name: "a"}, node); err != nil {
			t.Fatal(err)
		}
		kept := slices.ContainsFunc(node.Spec.Taints, func(taint corev1.Taint) bool { return taint.Key == "example.com/kept" })
		return kept && node.Annotations[clusterv1.TaintsFromMachineAnnotation] == "example.com/kept:PreferNoSchedule" && w.machine("a").Status.NodeRef.Name == "a"
	})

	if err := w.Client.Delete(t.Context(), w.machine("a")); err != nil {
		t.Fatal(err)
	}
	eventually.True(w, "the message names the budget and its Pods", func() bool {
		return w.hasDeletingCondition(clusterv1.DrainingNodeReason, "Pods shop/web-0, shop/web-1: cannot evict")
	})
	if err := w.Client.Get(t.Context(), client.ObjectKey{Name: "a"}, node); err != nil || !node.Spec.Unschedulable {
		t.Errorf("the Node is not cordoned (%v)", err)
	}
	if names := w.deletingPods(); len(names) > 0 {
		t.Fatalf("evicted against the budget or out of order: %v", names)
	}
	w.setDisruptionsAllowed(budget, 1)
	eventually.True(w, "one Pod of the budget is evicted", func() bool { return len(w.deletingPods()) == 1 })
	eventually.True(w, "the other Pod is blocked", func() bool {
		return w.hasDeletingCondition(clusterv1.DrainingNodeReason, "Pod shop/web-1: cannot evict") &&
			w.hasDeletingCondition(clusterv1.DrainingNodeReason, "will be evicted: shop/db")
	})
	w.removeDeletingPods()
	w.setDisruptionsAllowed(budget, 1)
	eventually.True(w, "the other Pod is evicted", func() bool { names := w.deletingPods(); return len(names) == 1 && names[0] == "web-1" })
	w.removeDeletingPods()
	eventually.True(w, "the next batch is evicted", func() bool { names := w.deletingPods(); return len(names) == 1 && names[0] == "db" })
	w.removeDeletingPods()
	eventually.True(w, "waiting for the volume", func() bool {
		return w.hasDeletingCondition(clusterv1.WaitingForVolumeDetachReason, "PersistentVolume pv-1")
	})
	starts := w.machine("a").Status.Deletion
	if starts == nil || starts.NodeDrainStartTime.IsZero() || starts.WaitForNodeVolumeDetachStartTime.IsZero() {
		t.Errorf("start times are missing: %+v", starts)
	}
	if err := w.Client.Delete(t.Context(), attachment); err != nil {
		t.Fatal(err)
	}
	eventually.True(w, "the host is being deleted", func() bool {
		return w.hasDeletingCondition(clusterv1.WaitingForInfrastructureDeletionReason, "DockerMachine default/a")
	})
	for _, name := range []string{"agent", "log"} {
		pod := &corev1.Pod{}
		if err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: name}, pod); err != nil || pod.DeletionTimestamp != nil {
			t.Errorf("Pod %s was evicted: %v", name, err)
		}
	}
	if err := w.Client.Get(t.Context(), client.ObjectKeyFromObject(host), host); err != nil {
		t.Fatal(err)
	}
	host.SetFinalizers(nil)
	if err := w.Client.Update(t.Context(), host); err != nil {
		t.Fatal(err)
	}
	eventually.True(w, "the Machine is deleted", func() bool {
		return apierrors.IsNotFound(w.Client.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "a"}, &clusterv1.Machine{}))
	})
}
