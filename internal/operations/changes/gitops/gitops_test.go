// SPDX-License-Identifier: Apache-2.0

package gitops

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"github.com/slipway-project/slipway/internal/operations/management/move"
)

func TestPathsShowNoValues(t *testing.T) {
	path := fieldpath.MakePathOrDie("extraArgs", fieldpath.KeyByFields("name", "token", "value", "secret"), "value")
	if got := pathText(path); got != "extraArgs[token].value" {
		t.Error(got)
	}
}

func TestWarningsAreLimited(t *testing.T) {
	var shown []string
	c := Collect(nil, &shown).(*warningClient)
	for i := range 1000 {
		c.show(fmt.Sprint(i))
	}
	if len(shown) != maxWarnings+1 || !strings.Contains(shown[maxWarnings], "further objects") {
		t.Error(shown)
	}
}

func TestMoveReadsOnlyClustersAndNeedsNoAnswer(t *testing.T) {
	var requests []string
	c := Collect(fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		Get: func(context.Context, client.WithWatch, client.ObjectKey, client.Object, ...client.GetOption) error {
			requests = append(requests, "get")
			return errors.New("forbidden")
		},
		Patch: func(context.Context, client.WithWatch, client.Object, client.Patch, ...client.PatchOption) error {
			requests = append(requests, "patch")
			return nil
		},
	}).Build(), &requests)
	for kind, want := range map[string]string{"Cluster": "[get patch]", "Machine": "[patch]"} {
		requests = nil
		object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "cluster.x-k8s.io/v1beta2", "kind": kind}}
		if err := c.Patch(t.Context(), object, client.Merge, client.FieldOwner(move.FieldManager)); err != nil || fmt.Sprint(requests) != want {
			t.Errorf("%s: got %v, %v; want %s", kind, requests, err, want)
		}
	}
}
