// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/test/long"
)

// TestEtcdCare fills an etcd of 64 MiB with the history of one ConfigMap, and expects the cluster to accept writes again without help.
func TestEtcdCare(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	m.createClusterWithQuota(t, "one", 64<<20)
	w := m.waitForCluster(keyOf("one"), 1, 0)
	machines := w.machineNames(t, true)

	ballast := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "ballast"}}
	err := w.api.Create(t.Context(), ballast)
	for i := 0; err == nil && i < 500; i++ {
		ballast.Data = map[string]string{"a": fmt.Sprint(i, strings.Repeat("x", 900<<10))}
		err = w.api.Update(t.Context(), ballast)
	}
	if err == nil || !strings.Contains(err.Error(), "database space exceeded") {
		t.Fatalf("etcd is not full: %v", err)
	}
	began := time.Now()
	// etcd may have stored the write that it answered with the error.
	ballast.ResourceVersion, ballast.Data = "", nil
	eventually(t, 8*time.Minute, "the cluster accepts writes", func() string {
		if err := w.api.Update(t.Context(), ballast); err != nil {
			return err.Error()
		}
		return ""
	})
	t.Logf("writes were refused for %s", time.Since(began).Round(time.Second))
	eventually(t, reportTimeout, "the care is recorded and the warning has ended", func() string {
		got := m.kubectl("", "get", "kubeadmcontrolplanes", "-o", "jsonpath={.items[0].metadata.annotations} {.items[0].status.conditions}").stdout
		if !containsAll(got, []string{"compacted", "defragmentations", "cleared"}) || strings.Contains(got, "EtcdSpaceLow") {
			return "the control plane has " + got
		}
		return ""
	})
	if after := m.waitForCluster(w.key, 1, 0).machineNames(t, true); !slices.Equal(after, machines) {
		t.Errorf("Machines %v were replaced by %v", machines, after)
	}
	m.deleteCluster(w.key)
}

func (m *managementCluster) createClusterWithQuota(t *testing.T, name string, quota int) {
	t.Helper()
	text := m.mustSlipway("create", "cluster", name, "--worker-machine-count", "0", "--kubernetes-version", version, "--dry-run", "-o", "yaml")
	content, err := manifest.Read([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range content.Objects {
		if object.GetKind() == "KubeadmControlPlane" {
			flags := []any{map[string]any{"name": "quota-backend-bytes", "value": fmt.Sprint(quota)}}
			if err := unstructured.SetNestedSlice(object.Object, flags, "spec", "kubeadmConfigSpec", "clusterConfiguration", "etcd", "local", "extraArgs"); err != nil {
				t.Fatal(err)
			}
		}
		encoded, err := object.MarshalJSON()
		if err != nil {
			t.Fatal(err)
		}
		m.mustKubectl(string(encoded), "apply", "--server-side", "-f", "-")
	}
}
