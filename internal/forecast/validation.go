// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// validateClassWrites applies the rules of the CRDs to further writes of the objects that classes describe: the result of a patch can
// be invalid, or change an immutable field. It compiles the rules of a kind at its first write, because that is slow.
func (s *Simulator) validateClassWrites() {
	compiled := map[schema.GroupKind]*rules.Rules{}
	s.Store.Validate = func(before, after *unstructured.Unstructured, subresource string) (err error) {
		if subresource != "" || !isWrittenByClass(before, after) {
			return nil
		}
		kind := after.GroupVersionKind().GroupKind()
		if compiled[kind] == nil {
			compiled[kind], err = rules.New(slices.DeleteFunc(slices.Clone(s.options.CRDs), func(crd *apiextensionsv1.CustomResourceDefinition) bool {
				return crd.Spec.Group != kind.Group || crd.Spec.Names.Kind != kind.Kind
			}))
			if err != nil {
				return err
			}
		}
		return compiled[kind].Validate(before, after, "")
	}
}

// isWrittenByClass excludes the writes of simulated providers, which do not know the rules of real ones.
func isWrittenByClass(before, after *unstructured.Unstructured) bool {
	switch after.GetKind() {
	case clusterv1.MachineDeploymentKind, clusterv1.MachinePoolKind, clusterv1.MachineHealthCheckKind:
		_, owned := after.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
		return owned
	default:
		return topology.SpecHash(after) != "" && (before == nil || topology.SpecHash(before) != topology.SpecHash(after))
	}
}
