// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons"
)

// expectAddonsRunNow does not wait, because a command has just reported success.
func (w *workloadCluster) expectAddonsRunNow(t *testing.T, at string) {
	t.Helper()
	pods, nodes := &corev1.PodList{}, len(w.nodes(t))
	if err := w.api.List(t.Context(), pods, client.InNamespace(metav1.NamespaceSystem)); err != nil {
		t.Fatal(err)
	}
	for image, want := range map[string]int{"/network:": nodes, "/kube-proxy:" + at: nodes, "/coredns:": 2} {
		ready := 0
		for _, pod := range pods.Items {
			if pod.Labels[addons.Label] == addons.Metrics { // its DaemonSet runs the network's image too
				continue
			}
			if status := pod.Status.ContainerStatuses; len(status) > 0 && status[0].Ready && strings.Contains(pod.Spec.Containers[0].Image, image) {
				ready++
			}
		}
		if ready < want {
			t.Errorf("%d of %d Pods with the image %s are ready", ready, want, image)
		}
	}
}

// expectNoAddonPulls fails if a kubelet has lacked the image of kube-proxy or CoreDNS.
func (w *workloadCluster) expectNoAddonPulls(t *testing.T) {
	t.Helper()
	events := &corev1.EventList{}
	if err := w.api.List(t.Context(), events, client.InNamespace(metav1.NamespaceSystem), client.MatchingFields{"reason": "Pulling"}); err != nil {
		t.Fatal(err)
	}
	for _, event := range events.Items {
		if pod := event.InvolvedObject.Name; strings.HasPrefix(pod, addons.KubeProxy) || strings.HasPrefix(pod, addons.CoreDNS) {
			t.Errorf("Pod %s on %s: %s", pod, event.Source.Host, event.Message)
		}
	}
}

// expectAddonsManaged checks that the management cluster repairs the add-ons, and finds them ready.
func (w *workloadCluster) expectAddonsManaged(t *testing.T) {
	t.Helper()
	eventually(t, creationTimeout, "the StorageClass is deleted", func() string {
		if got := w.kubectl("", "delete", "storageclass/slipway-local", "--wait=false"); got.exitCode != 0 {
			return got.String()
		}
		return ""
	})
	w.mustKubectl(t, "", "wait", "storageclass/slipway-local", "--for=create", "--timeout=2m")
	w.management.mustKubectl("", "wait", "cluster/"+w.key.Name, "-n", w.key.Namespace, "--for=condition="+addons.ReadyCondition, "--timeout=4m")
}
