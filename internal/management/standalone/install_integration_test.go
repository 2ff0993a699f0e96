// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/test/eventually"
)

func installedObjects() []client.Object {
	return []client.Object{
		widgets("v1"),
		&rbacv1.ClusterRole{
			ObjectMeta: metav1.ObjectMeta{Name: "test:all"},
			AggregationRule: &rbacv1.AggregationRule{ClusterRoleSelectors: []metav1.LabelSelector{
				{MatchLabels: map[string]string{"test.slipway.dev/aggregate": "true"}},
			}},
		},
		&rbacv1.ClusterRole{
			ObjectMeta: metav1.ObjectMeta{Name: "test:part", Labels: map[string]string{"test.slipway.dev/aggregate": "true"}},
			Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get"}}},
		},
	}
}

// Every start installs the same objects.
func testRepeatedInstallChangesNothing(t *testing.T, m *ManagementCluster) {
	c := clientOf(t, m)
	read := func() []string {
		var seen []string
		for _, object := range []client.Object{&apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: "widgets.test.slipway.dev"}},
			&rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "test:all"}}, &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: "test:part"}}} {
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
				t.Fatal(err)
			}
			seen = append(seen, object.GetName()+" "+object.GetResourceVersion())
		}
		return seen
	}
	eventually.True(t, "the role has the aggregated rules", func() bool {
		role := &rbacv1.ClusterRole{}
		return c.Get(t.Context(), client.ObjectKey{Name: "test:all"}, role) == nil && len(role.Rules) == 1
	})
	before := read()
	if err := install.Objects(t.Context(), m.AdminConfig(), installedObjects()); err != nil {
		t.Fatal(err)
	}
	if after := read(); !slices.Equal(before, after) {
		t.Errorf("before %v, after %v", before, after)
	}
}
