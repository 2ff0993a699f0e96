// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"context"
	"crypto/rand"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// speakersKey is created by MetalLB's controller if it is missing.
var speakersKey = client.ObjectKey{Namespace: "slipway-load-balancer", Name: "slipway-metallb-members"}

// inspectDamage finds the faults that the revisions of the objects do not show.
func (v survey) inspectDamage(ctx context.Context, name string, found *Found) error {
	for _, object := range found.Objects {
		if object.Kind != "Deployment" || object.Generation <= 1 {
			continue
		}
		deployment := &appsv1.Deployment{}
		if err := v.Get(ctx, client.ObjectKeyFromObject(&object), deployment); client.IgnoreNotFound(err) != nil {
			return err
		}
		if ptr.Deref(deployment.Spec.Replicas, 1) == 0 {
			found.Stopped = append(found.Stopped, plan.RefTo(object.GroupVersionKind(), &object))
		}
	}
	if name != addons.LoadBalancer || !found.runs() && !addons.Selected(v.cluster, name) {
		return nil
	}
	kind := corev1.SchemeGroupVersion.WithKind("Secret")
	keys, err := v.list(ctx, kind, client.InNamespace(speakersKey.Namespace), client.MatchingFields{"metadata.name": speakersKey.Name})
	if found.runs() && len(keys) == 1 && len(keys[0].OwnerReferences) > 0 {
		found.OwnedKey = new(plan.RefTo(kind, &keys[0]))
	}
	if !found.runs() && len(keys) == 0 {
		found.FreshKey = rand.Text() + rand.Text()
	}
	return err
}
