// SPDX-License-Identifier: Apache-2.0

package findings

import (
	"context"
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func TestTreesGetOnlyTheirSettings(t *testing.T) {
	objects, key := map[string][]client.Object{}, client.ObjectKey{Namespace: "default", Name: "c1"}
	read := func() groups {
		all, err := readGroups(t.Context(), func(_ context.Context, kind schema.GroupKind) ([]client.Object, error) {
			return objects[kind.Kind], nil
		})
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	var own []client.Object
	for i := range 3 {
		metadata := metav1.ObjectMeta{Namespace: key.Namespace, Name: fmt.Sprint("c", i)}
		own = append(own, &configv1.ClusterSettings{ObjectMeta: metadata, Spec: configv1.ClusterSettingsSpec{ClusterName: metadata.Name}})
		metadata.Annotations = map[string]string{keys.AppliedAnnotation: "updateStrategy=InPlaceOnly ClusterSettings/" + metadata.Name + "\n"}
		objects[clusterv1.ClusterKind] = append(objects[clusterv1.ClusterKind], &clusterv1.Cluster{ObjectMeta: metadata})
	}
	if tree, err := read().tree(key); err != nil || !tree.SettingsHidden {
		t.Errorf("settings that cannot be listed count as deleted: %v", err)
	}
	objects[configv1.ClusterSettingsKind] = own
	if tree, err := read().tree(key); err != nil || tree.SettingsHidden || len(tree.Settings) != 1 {
		t.Errorf("got %+v, %v", tree.Settings, err)
	}
	for i, object := range own {
		before := read().version(key)
		object.SetResourceVersion("2")
		if changed := read().version(key) != before; changed != (i == 1) {
			t.Errorf("ClusterSettings %s change the version of %s: %t", object.GetName(), key, changed)
		}
	}
}
