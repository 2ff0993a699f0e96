// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
)

// removeReconciling removes a condition that Cluster API's managers would keep unchanged. If it is True, Flux would wait forever.
func (o Options) removeReconciling(ctx context.Context) error {
	for _, kind := range []schema.GroupVersionKind{classKind, clusterKind, controlPlaneKind, deploymentKind, poolKind} {
		objects, err := list(ctx, o.Client, kind)
		if err != nil {
			return err
		}
		for _, object := range objects {
			all, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
			at := slices.IndexFunc(all, func(one any) bool {
				condition, _ := one.(map[string]any)
				return condition["type"] == clusterv1.ReconcilingCondition
			})
			if at < 0 {
				continue
			}
			patch := fmt.Appendf(nil, `[{"op":"test","path":"/status/conditions/%d/type","value":%q},{"op":"remove","path":"/status/conditions/%[1]d"}]`,
				at, clusterv1.ReconcilingCondition)
			if err := o.Client.Status().Patch(ctx, object, client.RawPatch(types.JSONPatchType, patch), operations.FieldOwner); client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("remove the condition %s of %s: %w", clusterv1.ReconcilingCondition, referenceOf(object), err)
			}
		}
	}
	return nil
}
