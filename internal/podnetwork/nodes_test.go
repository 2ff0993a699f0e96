// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestParseNode(t *testing.T) {
	n := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "one", UID: "u"},
		Spec:       corev1.NodeSpec{PodCIDR: "10.244.1.0/24", PodCIDRs: []string{"10.244.1.0/24", "nonsense"}},
		Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{
			{Type: corev1.NodeHostName, Address: "one"},
			{Type: corev1.NodeInternalIP, Address: "172.18.0.2"},
			{Type: corev1.NodeExternalIP, Address: "8.8.8.8"},
			{Type: corev1.NodeInternalIP, Address: "fd00::2"},
			{Type: corev1.NodeInternalIP, Address: "172.18.0"},
		}},
	}
	got, problems := parseNode(n)
	if diff := cmp.Diff("[10.244.1.0/24] [172.18.0.2 fd00::2]", strings.Join([]string{sprint(got.PodCIDRs), sprint(got.Addresses)}, " ")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if len(problems) != 2 || !strings.Contains(problems[0], `"nonsense"`) || !strings.Contains(problems[1], `"172.18.0"`) {
		t.Errorf("problems: %q", problems)
	}
	heartbeat := n.DeepCopy()
	heartbeat.ResourceVersion = "7"
	heartbeat.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady}}
	if diff := cmp.Diff(relevantFields(n), relevantFields(heartbeat)); diff != "" {
		t.Errorf("a heartbeat is a relevant change:\n%s", diff)
	}
}

func sprint(v any) string { return fmt.Sprint(v) }
