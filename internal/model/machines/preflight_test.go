// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

func TestPreflightReadsVersionsOfProviders(t *testing.T) {
	for _, test := range []struct{ spec, status, workers, want string }{
		{"v1.33", "1.33", "v1.33.0", ""},
		{"v1.33", "1.33", "v1.33.2", ""},
		{"1.33.2", "1.33", "v1.33.2", ""},
		{"v1.33.2", "v1.33.2-gke.100", "v1.33.2", ""},
		{"v1.33.2-k0s.0", "v1.33.2-k0s.0", "v1.33.2+k0s.0", ""},
		{"v1.33.2", "1.34", "v1.33.2", ""},
		{"v1.34", "1.33", "v1.33.2", "ControlPlaneNotStable"},
		{"v1.33", "1.33", "v1.34.0", "KubernetesVersionSkew"},
		{"v1.33.2", "1.33.2", "v1.33.1", "ControlPlaneVersionSkew"},
		{"stable", "1.33", "v1.33.2", "InvalidControlPlaneVersion"},
	} {
		checks := Preflight{
			Workers: &metav1.ObjectMeta{Labels: map[string]string{clusterv1.ClusterTopologyOwnedLabel: ""}}, Version: test.workers,
			ControlPlane: &contract.Object{Unstructured: &unstructured.Unstructured{Object: map[string]any{
				"spec": map[string]any{"version": test.spec}, "status": map[string]any{"version": test.status},
			}}},
		}
		got := ""
		hosted := clusterv1.ContractVersionedObjectReference{Kind: "Hosted", Name: "one"}
		if problem := checks.Run(&clusterv1.Cluster{Spec: clusterv1.ClusterSpec{ControlPlaneRef: hosted}}); problem != nil {
			got = problem.Outcome.Reason
		}
		if got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
