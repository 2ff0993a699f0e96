// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// changedClasses returns the classes that dry runs create or change.
func changedClasses(dryRuns []DryRunResult) []clusterv1.ClusterClass {
	var classes []clusterv1.ClusterClass
	for _, run := range dryRuns {
		if class := (clusterv1.ClusterClass{}); run.After.GroupVersionKind() == clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind) && fromUnstructured(run.After, &class) {
			classes = append(classes, class)
		}
	}
	return classes
}

// classMistakes returns the mistakes in the classes of dry runs, which no Cluster may show.
func classMistakes(dryRuns []DryRunResult) []string {
	var found []string
	for _, class := range changedClasses(dryRuns) {
		mistakes := topology.Mistakes(&class)
		for _, err := range topology.SchemaErrors(&class) {
			mistakes = append(mistakes, err.Error())
		}
		for _, mistake := range mistakes {
			found = append(found, fmt.Sprintf("ClusterClass %s/%s: %s", class.Namespace, class.Name, mistake))
		}
	}
	return found
}

// useNamedVersions changes the labels of CRDs, so that all controllers of a simulation use the API versions in which classes need
// their templates. The simulator cannot convert the objects of other providers; the API server does that when they are copied.
func useNamedVersions(ctx context.Context, options ForecastOptions, crds []*apiextensionsv1.CustomResourceDefinition) error {
	byName := map[string]*apiextensionsv1.CustomResourceDefinition{}
	for _, crd := range crds {
		byName[crd.Name] = crd
	}
	var classes []clusterv1.ClusterClass
	for _, namespace := range options.Source.Namespaces {
		list := &clusterv1.ClusterClassList{}
		if err := options.Source.Reader.List(ctx, list, client.InNamespace(namespace)); err != nil {
			return fmt.Errorf("list ClusterClasses in namespace %s: %w", namespace, err)
		}
		classes = append(classes, list.Items...)
	}
	changed := changedClasses(options.DryRuns)
	classes = slices.DeleteFunc(classes, func(stored clusterv1.ClusterClass) bool {
		return slices.ContainsFunc(changed, func(other clusterv1.ClusterClass) bool {
			return other.Namespace == stored.Namespace && other.Name == stored.Name
		})
	})
	for _, class := range append(classes, changed...) {
		for _, used := range topology.TemplatesOf(&class) {
			named := schema.FromAPIVersionAndKind(used.Ref.APIVersion, used.Ref.Kind)
			if crd := byName[contract.CRDName(named.GroupKind())]; crd != nil && topology.NeedsNamedVersion(&class, used.Ref, preferredVersion(crd)) {
				preferVersion(crd, named.Version)
				preferVersion(byName[contract.CRDName(contract.ClonedKind(named).GroupKind())], named.Version)
			}
		}
	}
	return nil
}

func preferVersion(crd *apiextensionsv1.CustomResourceDefinition, version string) {
	isServed := func(v apiextensionsv1.CustomResourceDefinitionVersion) bool { return v.Name == version && v.Served }
	if crd == nil || !slices.ContainsFunc(crd.Spec.Versions, isServed) {
		return
	}
	if contractVersion := contract.ContractOf(crd.Labels, version); contractVersion != "" {
		delete(crd.Labels, clusterGroup+"/"+contract.V1Beta2)
		crd.Labels[clusterGroup+"/"+contractVersion] = version
	}
}
