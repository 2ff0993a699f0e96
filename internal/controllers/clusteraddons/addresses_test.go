// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
)

func TestNodeWithin(t *testing.T) {
	node := corev1.Node{Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{{Address: "server-1"}, {Address: "10.0.0.21"}}}}
	node.Name = "a"
	for text, want := range map[string]string{"10.0.0.200-10.0.0.220": "", "10.0.0.20-10.0.0.220": "a"} {
		if ranges, err := addons.ParseRanges(text); err != nil || nodeWithin([]corev1.Node{node}, ranges) != want {
			t.Errorf("%s: want %q; %v", text, want, err)
		}
	}
}
