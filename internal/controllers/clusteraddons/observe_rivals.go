// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

func (v survey) inspectNetwork(ctx context.Context, found *Found) error {
	set := &appsv1.DaemonSet{}
	err := v.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.Network}, set)
	// A user with another network has also removed the other objects, or the label.
	lost := len(found.Objects) > 0 && fixed.Labels(v.cluster)[hosts.NetworkLabel] == hosts.DefaultNetwork && !effective.Of(v.cluster).OwnNetwork.Or(true)
	if apierrors.IsNotFound(err) && !lost {
		found.Rival = "the cluster does not run Slipway's Pod network"
	}
	if client.IgnoreNotFound(err) != nil {
		return err
	}
	return v.inspectEncryption(ctx, set, found)
}

func (v survey) inspectStorage(ctx context.Context, found *Found) error {
	if !addons.Selected(v.cluster, addons.Storage) {
		volumes, err := v.list(ctx, corev1.SchemeGroupVersion.WithKind("PersistentVolume"))
		found.HasVolumes = slices.ContainsFunc(volumes, func(volume metav1.PartialObjectMetadata) bool {
			return volume.Annotations["pv.kubernetes.io/provisioned-by"] == manifests.Provisioner
		})
		return err
	}
	classes, err := v.list(ctx, addons.ClassKind)
	for _, class := range classes {
		isDefault := class.Annotations[defaultClassAnnotation] == "true" || class.Annotations["storageclass.beta.kubernetes.io/is-default-class"] == "true"
		if isDefault && class.Name != manifests.StorageClass {
			found.Rival = fmt.Sprintf("StorageClass %s is the default, and %s serves the claims that name it", class.Name, manifests.StorageClass)
		}
	}
	return err
}

// inspectBalancer looks only at objects that a user with rights in one namespace cannot write.
func (v survey) inspectBalancer(ctx context.Context, found *Found) error {
	services, err := v.list(ctx, corev1.SchemeGroupVersion.WithKind("Service"))
	if err == nil {
		err = cmp.Or(v.inspectNodeBalancing(ctx, services, &found.NodeBalancing), v.inspectBalancerImages(ctx, found))
	}
	if err != nil {
		return err
	}
	webhooks, err := v.list(ctx, addons.WebhookKind, client.MatchingFields{"metadata.name": addons.MetalLBWebhook})
	if err != nil {
		return err
	}
	kinds, err := v.list(ctx, addons.CRDKind)
	if err != nil {
		return err
	}
	for _, object := range slices.Concat(webhooks, kinds) {
		_, group, _ := strings.Cut(object.Name, ".")
		if object.Name == addons.MetalLBWebhook || group == "metallb.io" && !addons.Yields(object.Kind, &object) {
			found.Rival = fmt.Sprintf("%s %s belongs to another MetalLB", object.Kind, object.Name)
			return nil
		}
	}
	for _, service := range services {
		if manager := addons.OtherBalancer(&service); manager != "" {
			found.Rival = fmt.Sprintf("%s gives Service %s/%s its address", addons.Excerpt(manager), service.Namespace, service.Name)
			break
		}
	}
	return nil
}

// inspectMetrics lets the APIService decide. If another Deployment were enough, ours would be deleted while the user's tool patches it.
func (v survey) inspectMetrics(ctx context.Context, found *Found) error {
	api := &unstructured.Unstructured{}
	api.SetGroupVersionKind(addons.APIServiceKind)
	err := v.Get(ctx, client.ObjectKey{Name: addons.MetricsAPI}, api)
	if err == nil {
		return v.inspectMetricsAPI(ctx, api, found)
	}
	if !apierrors.IsNotFound(err) {
		return err
	}
	server := &appsv1.Deployment{}
	err = v.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.MetricsServer}, server)
	found.Serves = server.Status.ReadyReplicas > 0
	return client.IgnoreNotFound(err)
}

func (v survey) inspectMetricsAPI(ctx context.Context, api *unstructured.Unstructured, found *Found) error {
	theirs, yields := &corev1.Service{}, addons.Yields(api.GetKind(), api)
	err := v.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.UsersMetricsService}, theirs)
	switch service, _, _ := unstructured.NestedString(api.Object, "spec", "service", "name"); {
	case service != addons.MetricsServer:
		found.Rival = fmt.Sprintf("APIService %s belongs to another server", addons.MetricsAPI)
		// After handOver, the user's tool may remove the server and leave the APIService, which would stop the deletion of namespaces.
		namespace, _, _ := unstructured.NestedString(api.Object, "spec", "service", "namespace")
		if abandoned := yields && namespace == metav1.NamespaceSystem && service == addons.UsersMetricsService && apierrors.IsNotFound(err); !abandoned {
			found.Objects = slices.DeleteFunc(found.Objects, func(object metav1.PartialObjectMetadata) bool { return addons.Shared(object.Kind) })
		}
	case yields && len(theirs.Spec.Ports) > 0:
		found.RivalPort = theirs.Spec.Ports[0].Port
	}
	return client.IgnoreNotFound(err)
}
