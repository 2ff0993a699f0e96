// SPDX-License-Identifier: Apache-2.0

package filecopies

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// clusterWith takes the key k of each Secret.
func clusterWith(secrets ...string) *clusterv1.Cluster {
	var items []string
	for i, name := range secrets {
		items = append(items, fmt.Sprintf(`{"path": "/%d", "secret": {"name": %q, "key": "k"}}`, i, name))
	}
	cluster := &clusterv1.Cluster{}
	cluster.Namespace, cluster.Name, cluster.Spec.Topology.ClassRef.Name = "ns", "a", builtin.Hosts
	cluster.Spec.Topology.Variables = []clusterv1.ClusterVariable{{Name: "files", Value: clusterv1.JSON{Raw: []byte("[" + strings.Join(items, ",") + "]")}}}
	return cluster
}

func observedWith(size int, salt string) Observed {
	return Observed{Sources: map[string]Source{"s": {Allowed: true, Data: map[string][]byte{"k": make([]byte, size)}}}, FreshSalt: []byte(salt)}
}

func TestProblems(t *testing.T) {
	taken := observedWith(1, "x")
	taken.Store = &corev1.Secret{}
	for want, got := range map[string]Copies{
		"which cannot exist":         Resolve(clusterWith("../s"), nil, observedWith(1, "x"), nil),
		"the limit is 16":            Resolve(clusterWith(strings.Split("abcdefghijklmnopq", "")...), nil, observedWith(1, "x"), nil),
		"the 256 KiB":                Resolve(clusterWith("s"), nil, observedWith(maxBytes+1, "x"), nil),
		"a-file-copies has the name": Resolve(clusterWith("s"), nil, taken, nil),
	} {
		if !strings.Contains(got.Problem.Text, want) || got.Add() != nil {
			t.Errorf("got %q, want %q", got.Problem.Text, want)
		}
	}
}

func TestNamesDependOnTheSalt(t *testing.T) {
	key := builtin.SecretKey{Name: "s", Key: "k"}
	a, b := Resolve(clusterWith("s"), nil, observedWith(1, "x"), nil), Resolve(clusterWith("s"), nil, observedWith(1, "y"), nil)
	if a.Entries[key] == b.Entries[key] {
		t.Errorf("a viewer could guess the content of %s", a.Entries[key])
	}
}

func TestAFullStoreDropsOnlyWhatNoTemplateHas(t *testing.T) {
	observed, full := observedWith(maxBytes, "fresh"), make([]byte, maxBytes)
	observed.Store = &corev1.Secret{Type: storeSecretType, Data: map[string][]byte{saltKey: []byte("x"), "a": full, "b": full, "c": full}}
	user := func(entry string) *unstructured.Unstructured {
		file := map[string]any{"contentFrom": map[string]any{"secret": map[string]any{"name": "a-file-copies", "key": entry}}}
		return &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"kubeadmConfigSpec": map[string]any{"files": []any{file}}}}}
	}
	users := []*unstructured.Unstructured{user("a"), user("b"), user("c")}
	operations := Resolve(clusterWith("s"), nil, observed, users[:2]).Add().(plan.Patch).Operations
	if data := operations[len(operations)-1].Value.(map[string]any); len(data) != 4 || data["c"] != nil || data[saltKey] != "eA==" {
		t.Errorf("the store has %d entries, and the salt %v", len(data), data[saltKey])
	}
	if got := Resolve(clusterWith("s"), nil, observed, users).Problem.Text; !strings.Contains(got, "no room") {
		t.Errorf("got %q", got)
	}
}

func TestNoFileKeepsTheSecretOfItsVariable(t *testing.T) {
	values := map[string]any{"groupFiles": []any{map[string]any{"secret": map[string]any{"name": "ssh", "key": "k"}}}}
	if got := fmt.Sprint(Redirect(clusterWith(), values, nil)); strings.Contains(got, "ssh") || !strings.Contains(fmt.Sprint(values), "ssh") {
		t.Errorf("got %s from %v", got, values)
	}
}

func TestALostEntryNeverGetsTheContentOfAnotherPath(t *testing.T) {
	observed := observedWith(1, "x")
	observed.Sources["t"] = Source{Allowed: true, Data: map[string][]byte{"k": []byte("other")}}
	copies := Resolve(clusterWith("s", "t"), nil, observed, nil)
	file := func(path, entry string) (file bootstrapv1.File) {
		file.Path, file.ContentFrom.Secret.Name, file.ContentFrom.Secret.Key = path, "a-file-copies", entry
		return file
	}
	entry := func(source string) string { return copies.Entries[builtin.SecretKey{Name: source, Key: "k"}] }
	wants := []bootstrapv1.File{file("/0", entry("s")), file("/1", entry("t"))}
	has := []bootstrapv1.File{file("/0", "lost"), file("/1", "lost")}
	if copies.Restore([]Template{{Has: has[:1], Wants: wants}}) == nil || copies.Restore([]Template{{Has: has, Wants: wants}}) != nil {
		t.Error("an entry must return exactly if its paths have one content")
	}
	store := &corev1.Secret{Type: storeSecretType, Data: copies.current}
	if store.Data["lost"] = []byte("other"); IsRestored(store, entry("t")) || !IsRestored(store, "lost") {
		t.Error("only the lost entry is restored")
	}
}
