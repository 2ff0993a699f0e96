// SPDX-License-Identifier: Apache-2.0

package install

import (
	"fmt"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

func TestCRDsOfTheAddonProviderStay(t *testing.T) {
	for _, test := range []struct{ name, provider, state, want string }{
		{charts.ChartCRD, "", "", "map[]"},
		{charts.ChartCRD, "addon-helm", "", "left alone"},
		{charts.ReleaseCRD, "addon-helm", clusterv1.ProviderInstalled, "left alone"},
		{charts.ReleaseCRD, "addon-helm", clusterv1.ProviderRemoved, "map[cluster.x-k8s.io/provider:]"},
		{"clusters.cluster.x-k8s.io", "cluster-api", "", "map[]"},
	} {
		installed := []apiextensionsv1.CustomResourceDefinition{{ObjectMeta: metav1.ObjectMeta{Name: test.name,
			Labels: map[string]string{clusterv1.ProviderNameLabel: test.provider}, Annotations: map[string]string{clusterv1.ProviderStateAnnotation: test.state},
		}}}
		own, got := &unstructured.Unstructured{}, "left alone"
		own.SetName(test.name)
		applied := withoutForeignCharts(installed, []*unstructured.Unstructured{own})
		if len(applied) > 0 {
			got = fmt.Sprint(applied[0].GetLabels())
		}
		if err := checkNoProvider(installed, applied); err != nil || got != test.want {
			t.Errorf("%+v: got %s, %v", test, got, err)
		}
	}
}
