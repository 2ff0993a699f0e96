// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// The test is not parallel, because it restarts the shared server.
func TestRealServer(t *testing.T) {
	server, store := realServer.Get(t), &secretStore{}
	store.set("demo-kubeconfig", server.Kubeconfig(t, server.Address()))
	times := defaultTiming
	times.probeInterval = 200 * time.Millisecond
	c, events := startConnections(t, store, times)
	awaitEvent(t, events, "connected", isConnected(c))

	writes, err := c.Writer(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "a"},
		Spec:       corev1.NodeSpec{ProviderID: "docker:////a", Taints: []corev1.Taint{{Key: "node.cluster.x-k8s.io/uninitialized", Effect: "NoSchedule"}}},
	}
	created := time.Now()
	if err := writes.Create(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	awaitEvent(t, events, "the Node's event", func() bool {
		reads, err := c.Reader(t.Context(), demo)
		return err == nil && reads.Get(t.Context(), client.ObjectKey{Name: "a"}, &corev1.Node{}) == nil
	})
	t.Logf("from the create to the Node event: %s", time.Since(created))
	checkReadAfterWrite(t, c, node.UID)
	checkUncachedReads(t, c)
	checkVolumes(t, c, writes, events)
	checkFailingWebhook(t, c, writes, events)

	server.Stop(t)
	awaitEvent(t, events, "lost", func() bool { return !isConnected(c)() })
	t.Logf("cause of the disconnect: %s", c.Probe(demo).Err)
	server.Restart(t)
	awaitEvent(t, events, "reconnected", isConnected(c))
	reads, err := c.Reader(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	var found corev1.NodeList
	if err := reads.List(t.Context(), &found, client.MatchingFields{ProviderIDField: "docker:////a"}); err != nil || len(found.Items) != 1 {
		t.Fatalf("after the restart: %v, %d Nodes", err, len(found.Items))
	}
	checkDelete(t, c, node.UID)
}

// checkReadAfterWrite applies and patches as plans do. The cache must show each write when the call returns.
func checkReadAfterWrite(t *testing.T, c *Connections, uid types.UID) {
	t.Helper()
	writes, err := c.Writer(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	reads, err := c.Reader(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	intent := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Node", "metadata": map[string]any{"name": "a", "uid": string(uid), "labels": map[string]any{"node.cluster.x-k8s.io/pool": "x"}},
	}}
	owner := client.FieldOwner("slipway-machine")
	if err := writes.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(intent), owner, client.ForceOwnership); err != nil {
		t.Fatal(err)
	}
	node := &corev1.Node{}
	if err := reads.Get(t.Context(), client.ObjectKey{Name: "a"}, node); err != nil || node.Labels["node.cluster.x-k8s.io/pool"] != "x" {
		t.Errorf("the cache does not show the apply: %v, labels %v", err, node.Labels)
	}
	if len(node.ManagedFields) != 0 {
		t.Error("the cache keeps managedFields")
	}
	patch := func() error {
		object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Node", "metadata": map[string]any{"name": "a"}}}
		return writes.Patch(t.Context(), object, client.RawPatch(types.JSONPatchType, []byte(
			`[{"op":"test","path":"/spec/taints/0/key","value":"node.cluster.x-k8s.io/uninitialized"},{"op":"remove","path":"/spec/taints/0"}]`)), owner)
	}
	// The server adds a taint to Nodes that are not ready, so ours may not be the first.
	if len(node.Spec.Taints) > 0 && node.Spec.Taints[0].Key == "node.cluster.x-k8s.io/uninitialized" {
		if err := patch(); err != nil {
			t.Fatal(err)
		}
		if err := reads.Get(t.Context(), client.ObjectKey{Name: "a"}, node); err != nil {
			t.Fatal(err)
		}
		for _, taint := range node.Spec.Taints {
			if taint.Key == "node.cluster.x-k8s.io/uninitialized" {
				t.Error("the cache still shows the removed taint")
			}
		}
	}
	if err := patch(); err == nil {
		t.Error("a patch with a failing test succeeded")
	}
}

// checkUncachedReads reads and writes a kind without a cache, found by discovery.
func checkUncachedReads(t *testing.T, c *Connections) {
	t.Helper()
	writes, err := c.Writer(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	reads, err := c.Reader(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	made := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", GenerateName: "x"}, Data: map[string]string{"a": "b"}}
	if err := writes.Create(t.Context(), made); err != nil {
		t.Fatal(err)
	}
	read := &corev1.ConfigMap{}
	if err := reads.Get(t.Context(), client.ObjectKeyFromObject(made), read); err != nil || read.Data["a"] != "b" {
		t.Errorf("read ConfigMap: %v %v", err, read.Data)
	}
}

func checkDelete(t *testing.T, c *Connections, uid types.UID) {
	t.Helper()
	writes, err := c.Writer(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	node := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "v1", "kind": "Node", "metadata": map[string]any{"name": "a"}}}
	wrong := types.UID("another")
	if err := writes.Delete(t.Context(), node, client.Preconditions{UID: &wrong}); !apierrors.IsConflict(err) {
		t.Errorf("delete with another UID: %v", err)
	}
	if err := writes.Delete(t.Context(), node, client.Preconditions{UID: &uid}); err != nil {
		t.Fatal(err)
	}
	reads, err := c.Reader(context.Background(), demo)
	if err != nil {
		t.Fatal(err)
	}
	if err := reads.Get(t.Context(), client.ObjectKey{Name: "a"}, &corev1.Node{}); !apierrors.IsNotFound(err) {
		t.Errorf("the cache still shows the deleted Node: %v", err)
	}
}
