// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestPodRange(t *testing.T) {
	for _, c := range []struct {
		kind, address string
		warns         bool
	}{{"HostCluster", "10.244.3.1", false}, {"HostCluster", "fd00::1", false}, {"HostCluster", "10.0.1.7", true}, {"AWSCluster", "10.0.1.7", false}} {
		r := &run{cluster: &clusterv1.Cluster{}, pods: []*corev1.Pod{{Status: corev1.PodStatus{PodIP: c.address}}}}
		r.cluster.Spec.InfrastructureRef.Kind, r.cluster.Spec.ClusterNetwork.Pods.CIDRBlocks = c.kind, []string{"10.244.0.0/16", "fd00::/56"}
		if got := r.checkPodRange(); (got.Status == Warning) != c.warns {
			t.Errorf("%v: got %v", c, got)
		}
	}
}
