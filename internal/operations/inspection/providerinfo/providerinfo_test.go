// SPDX-License-Identifier: Apache-2.0

package providerinfo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

func TestLastError(t *testing.T) {
	object := &unstructured.Unstructured{}
	object.SetKind("AWSCluster")
	object.SetNamespace("default")
	object.SetName("demo")
	object.SetCreationTimestamp(metav1.Date(2026, 11, 26, 12, 0, 0, 0, time.Local))
	entry := func(at, err, name string) string {
		return fmt.Sprintf(`E1126 %s:00.123456    4711 controller.go:474] "Reconciler error" err=%s AWSCluster="default/%s"`+"\n", at, err, name)
	}
	const stack = "<\n\tfailed to create scope: AssumeRole, RequestID: 1-2, api error AccessDenied\n\tmain.go:12\n >"
	for _, test := range [][2]string{
		{entry("12:01", `"first"`, "demo") + entry("12:02", `"no \"default\""`, "demo") + entry("12:03", `"other"`, "demo2"), `no "default"`},
		{entry("12:01", stack, "demo") + entry("12:02", stack, "other"), "failed to create scope: AssumeRole, api error AccessDenied"},
		{entry("12:01", `"aws_secret_access_key = hunter2 for AKIAABCDEFGHIJKLMNOP"`, "demo"), "aws_secret_access_key = [redacted] for [redacted]"},
		{entry("11:59", `"of an earlier cluster"`, "demo"), ""},
	} {
		if got := lastError(test[0], object); got != test[1] {
			t.Errorf("got %q, want %q", got, test[1])
		}
	}
}

// installed has the CRD and the inventory of one provider.
type installed struct{}

func (installed) Get(_ context.Context, key client.ObjectKey, crd client.Object, _ ...client.GetOption) error {
	if key.Name == "doclusters.infrastructure.cluster.x-k8s.io" {
		crd.SetLabels(map[string]string{clusterv1.ProviderNameLabel: "infrastructure-digitalocean"})
	}
	return nil
}

func (installed) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	for name, version := range map[string]string{"infrastructure-digitalocean": "v1.6.0", "cluster-api": "v1.14.2"} {
		entry := unstructured.Unstructured{Object: map[string]any{"version": version, "metadata": map[string]any{"name": name}}}
		list.(*unstructured.UnstructuredList).Items = append(list.(*unstructured.UnstructuredList).Items, entry)
	}
	return nil
}

func TestRead(t *testing.T) {
	folder := t.TempDir()
	log := strings.Repeat("old\n", logTail) + `E1126 12:00:00.1 1 a.go:1] "Reconciler error" err="no token" DOCluster="a/b"` + "\n"
	if err := os.WriteFile(filepath.Join(folder, "infrastructure-digitalocean"), []byte(log), 0o600); err != nil {
		t.Fatal(err)
	}
	tree := clustertree.Tree{Cluster: &clusterv1.Cluster{}, Infrastructure: &contract.Object{Unstructured: &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta1", "kind": "DOCluster", "metadata": map[string]any{"namespace": "a", "name": "b"},
	}}}}
	got := Read(t.Context(), installed{}, tree, func(provider string) string { return filepath.Join(folder, provider) })
	if got != (clustertree.Provider{Name: "infrastructure-digitalocean", Version: "v1.6.0", LastError: "no token"}) {
		t.Errorf("got %+v", got)
	}
}
