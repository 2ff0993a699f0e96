// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations"
)

var indexReference = reference{APIVersion: "v1", Kind: "ConfigMap", Namespace: metav1.NamespaceSystem, Name: protection.IndexName}

// endProtection removes the index and the finalizers that the stopped controllers have left. With the index, the API server would refuse
// the rollouts of Cluster API's managers.
func (o Options) endProtection(ctx context.Context) error {
	if err := o.Client.Delete(ctx, indexReference.object(), protection.Checked); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s: %w", indexReference, err)
	}
	for _, guard := range protection.Guards(nil) {
		policy, err := referenceTo(guard.GetObjectKind().GroupVersionKind(), guard).get(ctx, o.Client)
		if err != nil {
			return err
		}
		if policy == nil {
			continue
		}
		if change := withoutFinalizers([]string{protection.Finalizer})(policy); change != nil {
			if err := operations.PatchUnchanged(ctx, o.Client, policy, change); client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("remove the finalizer of %s: %w", referenceOf(policy), err)
			}
		}
	}
	return nil
}
