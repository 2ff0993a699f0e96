// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"fmt"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

// checkCharts refuses the add-on provider for Helm while a chart needs fields that its CRD would drop. It would upgrade the releases without them.
func (i Installer) checkCharts(ctx context.Context, c *Components) error {
	if !slices.ContainsFunc(c.ofKind(crdKind), func(crd *unstructured.Unstructured) bool { return crd.GetName() == charts.ChartCRD }) {
		return nil
	}
	crd, list := &metav1.PartialObjectMetadata{}, &unstructured.UnstructuredList{}
	crd.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind(crdKind))
	list.SetGroupVersionKind(charts.ChartKind.GroupVersion().WithKind(charts.ChartKind.Kind + "List"))
	err := i.Client.Get(ctx, client.ObjectKey{Name: charts.ChartCRD}, crd)
	if err == nil && !charts.ForeignCRD(crd) {
		err = i.Client.List(ctx, list)
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("list HelmChartProxies: %w", err)
	}
	for _, chart := range list.Items {
		for _, field := range []string{"archive", "valuesFrom", "dependsOn", "plainHTTP"} {
			if _, found, _ := unstructured.NestedFieldNoCopy(chart.Object, "spec", field); found {
				return fmt.Errorf("Slipway installs charts itself, and HelmChartProxy %s/%s has the field %s, which %s lacks; remove the field to change to that provider",
					chart.GetNamespace(), chart.GetName(), field, c.Name)
			}
		}
	}
	return nil
}
