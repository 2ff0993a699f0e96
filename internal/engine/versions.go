// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// CachedVersions returns the versions in a cache that watches the metadata of a kind of the core group.
func CachedVersions(cache client.Reader, kind string) Versions {
	return func(ctx context.Context, key Key) (string, bool) {
		object := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: kind}}
		err := cache.Get(ctx, key, object, client.UnsafeDisableDeepCopy)
		return object.ResourceVersion, client.IgnoreNotFound(err) == nil
	}
}

// WatchSecretVersions watches the metadata of all Secrets until the context ends. Reads do not wait for its first list.
func WatchSecretVersions(ctx context.Context, server metadata.Interface) Versions {
	informer := metadatainformer.NewFilteredMetadataInformer(server, corev1.SchemeGroupVersion.WithResource(secretsResource), "", 0, nil, nil).Informer()
	_ = informer.SetTransform(onlyVersion) // it fails only after the start
	go informer.RunWithContext(ctx)
	return func(_ context.Context, key Key) (string, bool) {
		if !informer.HasSynced() {
			return "", false
		}
		object, exists, err := informer.GetStore().GetByKey(key.String())
		if !exists {
			return "", err == nil
		}
		return object.(metav1.Object).GetResourceVersion(), true
	}
}

// onlyVersion drops all other metadata, because kubectl apply copies the content of a Secret into an annotation.
func onlyVersion(object any) (any, error) {
	if partial, ok := object.(*metav1.PartialObjectMetadata); ok {
		partial.ObjectMeta = metav1.ObjectMeta{Namespace: partial.Namespace, Name: partial.Name, ResourceVersion: partial.ResourceVersion}
	}
	return object, nil
}
