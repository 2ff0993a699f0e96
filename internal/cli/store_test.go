// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

func newObject(apiVersion, kind, namespace, name string, labels map[string]string) *unstructured.Unstructured {
	made := &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
	made.SetNamespace(namespace)
	made.SetName(name)
	made.SetLabels(labels)
	made.SetUID(types.UID("uid-" + name))
	return made
}

func newStore(t *testing.T, objects ...*unstructured.Unstructured) *apistore.Store {
	t.Helper()
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	store, err := apistore.New("", known, time.Now, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, object := range objects {
		store.Load(object)
	}
	return store
}
