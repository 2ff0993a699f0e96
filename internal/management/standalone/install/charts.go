// SPDX-License-Identifier: Apache-2.0

package install

import (
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/charts"
)

// withoutForeignCharts leaves the kinds of charts to Cluster API's add-on provider. After slipway provider remove it takes them over,
// and clears the label that keeps the built-in controllers off.
func withoutForeignCharts(installed []apiextensionsv1.CustomResourceDefinition, definitions []*unstructured.Unstructured) []*unstructured.Unstructured {
	for _, crd := range installed {
		switch i := slices.IndexFunc(definitions, func(d *unstructured.Unstructured) bool { return d.GetName() == crd.Name }); {
		case i < 0 || !charts.ForeignCRD(&crd):
		case crd.Annotations[clusterv1.ProviderStateAnnotation] == clusterv1.ProviderRemoved:
			definitions[i].SetLabels(labels.Merge(definitions[i].GetLabels(), labels.Set{clusterv1.ProviderNameLabel: ""}))
		default:
			definitions = slices.Delete(definitions, i, i+1)
		}
	}
	return definitions
}
