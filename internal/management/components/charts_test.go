// SPDX-License-Identifier: Apache-2.0

package components

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

func TestAddonProviderDropsNoFields(t *testing.T) {
	known := runtime.NewScheme()
	if err := errors.Join(helmv1.AddToScheme(known), apiextensionsv1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	theirs := &unstructured.Unstructured{}
	theirs.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind(crdKind))
	theirs.SetName(charts.ChartCRD)
	for _, valuesFrom := range [][]helmv1.ContentReference{nil, {{Kind: "Secret", Name: "values"}}} {
		chart := &helmv1.HelmChartProxy{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "app"}}
		chart.Spec.ValuesFrom = valuesFrom
		own := &apiextensionsv1.CustomResourceDefinition{ObjectMeta: metav1.ObjectMeta{Name: charts.ChartCRD}}
		installer := Installer{Client: fake.NewClientBuilder().WithScheme(known).WithObjects(own, chart).Build()}
		err := installer.checkCharts(t.Context(), &Components{Objects: []*unstructured.Unstructured{theirs}})
		if valuesFrom == nil && err != nil || valuesFrom != nil && !strings.Contains(fmt.Sprint(err), "default/app has the field valuesFrom") {
			t.Errorf("with %v: %v", valuesFrom, err)
		}
	}
}
