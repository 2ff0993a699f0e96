// SPDX-License-Identifier: Apache-2.0

package addons

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// The readiness probe of CoreDNS in new clusters. A Pod may fail it for 30 seconds, as with kubeadm's.
const DNSProbePeriod, DNSProbeFailures = 1, 30

// DNSPods are the labels that the Service kube-dns selects.
var DNSPods = map[string]string{"k8s-app": "kube-dns"}

// ServesDNS reports whether a Pod gets queries from the Service kube-dns.
func ServesDNS(pod *corev1.Pod) bool {
	return pod.Namespace == metav1.NamespaceSystem && pod.Labels["k8s-app"] == DNSPods["k8s-app"] && pod.DeletionTimestamp == nil &&
		podCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}
