// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/conversion"
)

// inStoredVersion converts the result of a dry run in v1beta1, because the controllers read v1beta2.
func inStoredVersion(result forecast.DryRunResult) (forecast.DryRunResult, error) {
	kind := result.After.GroupVersionKind()
	if kind.Version != conversion.Old {
		return result, nil
	}
	converter, err := conversion.BuiltIn()
	if err != nil || !converter.Converts(kind.GroupKind()) {
		return result, err
	}
	for _, object := range []**unstructured.Unstructured{&result.Before, &result.After} {
		if *object == nil {
			continue
		}
		if *object, err = converter.Convert(*object, conversion.Stored, nil); err != nil {
			return result, err
		}
		conversion.DropKept(*object) // it has no effect, and would be listed as a change
	}
	return result, nil
}

// NotServedError distinguishes an unknown version from an unknown kind.
func NotServedError(mapper meta.RESTMapper, kind schema.GroupVersionKind) error {
	mappings, _ := mapper.RESTMappings(kind.GroupKind()) // an error means none
	var served []string
	for _, mapping := range mappings {
		served = append(served, mapping.GroupVersionKind.GroupVersion().String())
	}
	if len(served) == 0 {
		return fmt.Errorf("the management cluster does not serve kind %s in %s; correct apiVersion and kind, or install the provider",
			kind.Kind, kind.GroupVersion())
	}
	slices.Sort(served)
	return fmt.Errorf("the management cluster does not serve kind %s in %s; write the object in %s",
		kind.Kind, kind.GroupVersion(), strings.Join(slices.Compact(served), " or "))
}
