// SPDX-License-Identifier: Apache-2.0

package nodestart

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
)

func TestExplain(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "n"}, Spec: corev1.NodeSpec{Taints: []corev1.Taint{{Key: Taint}}},
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: "False", Message: "reason:NetworkPluginNotReady"}}},
	}
	pod := func(name string, change func(*corev1.Pod)) corev1.Pod {
		p := corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "cloud", Name: name}, Spec: corev1.PodSpec{NodeName: "n", HostNetwork: true}}
		change(&p)
		return p
	}
	starts := func(*corev1.Pod) {}
	runs := func(since time.Duration) func(*corev1.Pod) {
		return func(p *corev1.Pod) {
			state := corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.NewTime(now.Add(-since))}}
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: "True"}}
			p.Status.ContainerStatuses = []corev1.ContainerStatus{{Ready: true, State: state}}
		}
	}
	pending := func(p *corev1.Pod) {
		p.Spec.NodeName, p.Status.Conditions = "", []corev1.PodCondition{{Type: corev1.PodScheduled, Status: "False", Message: "taints"}}
	}
	for name, test := range map[string]struct {
		pods   []corev1.Pod
		reason string
		fault  addons.Fault
	}{
		"other Pods":        {[]corev1.Pod{pod("coredns", pending), pod("kube-proxy-a", starts)}, NoCloudControllerReason, ""},
		"no effect":         {[]corev1.Pod{pod("aws-cloud-controller-manager-a", runs(time.Hour))}, NoCloudControllerReason, Ineffective},
		"just started":      {[]corev1.Pod{pod("ccm-a", runs(time.Second))}, "", Ineffective},
		"not scheduled":     {[]corev1.Pod{pod("vsphere-cpi-a", pending)}, NoCloudControllerReason, addons.Unschedulable},
		"second replica":    {[]corev1.Pod{pod("ccm-a", pending), pod("ccm-b", starts)}, "", Starting},
		"needs the network": {[]corev1.Pod{pod("ccm-a", func(p *corev1.Pod) { p.Spec.HostNetwork = false })}, NoNetworkReason, Starting},
	} {
		start := Of(node, now.Add(-time.Hour))
		if reason, _, _ := start.Explain(now); reason != "" {
			t.Errorf("without a list of Pods: %s", reason)
		}
		start.PodsRead, start.CloudPods = true, test.pods
		reason, message, stated := start.Explain(now)
		if waits := WaitsIn(stated); reason != test.reason || len(waits) != 2 || waits[0].Fault != test.fault || waits[1].Part != Network {
			t.Errorf("%s: got %q: %s", name, reason, message)
		}
	}
}

func TestCloudControllerThatNeedsTheNetwork(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	start := Of(&corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "n"}, Spec: corev1.NodeSpec{Taints: []corev1.Taint{{Key: Taint}}},
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: "False", Message: "reason:NetworkPluginNotReady"}}},
	}, now.Add(-time.Hour))
	start.PodsRead, start.DaemonSets = true, []appsv1.DaemonSet{{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "aws-cloud-controller-manager"}}}
	pod := &start.DaemonSets[0].Spec.Template.Spec
	pod.Tolerations = []corev1.Toleration{{Key: Taint}, {Key: corev1.TaintNodeNotReady, Effect: corev1.TaintEffectNoExecute}}
	reason, message, stated := start.Explain(now)
	if waits := WaitsIn(stated); reason != NoNetworkReason || len(waits) != 1 || waits[0].Part != Network || len(NetworkFirst.In(stated)) != 1 {
		t.Errorf("got %q: %s", reason, message)
	}
	// This one has no Pod for another reason, such as its node selector.
	pod.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	if reason, message, _ := start.Explain(now); reason != NoCloudControllerReason {
		t.Errorf("got %q: %s", reason, message)
	}
}
