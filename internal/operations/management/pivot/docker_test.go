// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/slipway-project/slipway/internal/providers/docker/policy"
)

func TestCopyPolicy(t *testing.T) {
	lists := func(images string) *corev1.ConfigMap {
		object := policy.Parameter().(*corev1.ConfigMap)
		object.Data = map[string]string{policy.ImagesKey: images}
		return object
	}
	for _, test := range []struct {
		present []client.Object
		want    string
	}{{nil, "source"}, {[]client.Object{policy.Parameter()}, "source"}, {[]client.Object{lists("target")}, "target"}} {
		d, got := &docker{}, &corev1.ConfigMap{}
		d.Source, d.Target = fake.NewClientBuilder().WithObjects(lists("source")).Build(), fake.NewClientBuilder().WithObjects(test.present...).Build()
		if err := d.copyPolicy(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := d.Target.Get(t.Context(), client.ObjectKeyFromObject(policy.Parameter()), got); err != nil || got.Data[policy.ImagesKey] != test.want {
			t.Errorf("with %v the target has %v, want %s; error: %v", test.present, got.Data, test.want, err)
		}
	}
}
