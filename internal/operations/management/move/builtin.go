// SPDX-License-Identifier: Apache-2.0

package move

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// withoutAdditions is the content of a class. It is equal for a built-in class of an earlier version of Slipway and the present one.
func withoutAdditions(o *object) map[string]any {
	fields, class := content(o), &clusterv1.ClusterClass{}
	if slices.Contains(builtin.Current, o.GetName()) && runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, class) == nil {
		fields["spec"] = builtin.WithoutAdditions(class)
	}
	return fields
}
