// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// ProviderIDField is the Node cache's index by spec.providerID: list Nodes with
// client.MatchingFields{ProviderIDField: id}.
const ProviderIDField = "spec.providerID"

// trimNode removes the largest unused parts of a Node: managed fields and images.
func trimNode(object any) (any, error) {
	if node, ok := object.(*corev1.Node); ok {
		node.ManagedFields = nil
		node.Status.Images = nil
	}
	return object, nil
}

func providerIDOf(object client.Object) []string {
	if node, ok := object.(*corev1.Node); ok && node.Spec.ProviderID != "" {
		return []string{node.Spec.ProviderID}
	}
	return nil
}

// reader reads Nodes from the cache and everything else from the server.
type reader struct {
	client.Reader
	nodes client.Reader
}

func (r reader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	if _, ok := object.(*corev1.Node); ok {
		return r.nodes.Get(ctx, key, object, options...)
	}
	return r.Reader.Get(ctx, key, object, options...)
}

func (r reader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	if _, ok := list.(*corev1.NodeList); ok {
		return r.nodes.List(ctx, list, options...)
	}
	return r.Reader.List(ctx, list, options...)
}

// writer waits after a write to a Node until the cache shows it, so that later reads include the write.
type writer struct {
	client.Client
	nodes client.Reader
}

// The cache usually follows within milliseconds. Otherwise the connection has a problem, and the next plan uses
// the cache as it is.
const (
	cacheSyncTimeout  = 2 * time.Second
	cachePollInterval = 2 * time.Millisecond
)

func (w writer) Apply(ctx context.Context, object runtime.ApplyConfiguration, options ...client.ApplyOption) error {
	if err := w.Client.Apply(ctx, object, options...); err != nil {
		return err
	}
	if named, ok := object.(interface {
		GetKind() string
		GetAPIVersion() string
		GetName() string
		GetResourceVersion() string
	}); ok && named.GetKind() == "Node" && named.GetAPIVersion() == "v1" {
		w.waitForCache(ctx, named.GetName(), "", named.GetResourceVersion())
	}
	return nil
}

func (w writer) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	if err := w.Client.Patch(ctx, object, patch, options...); err != nil {
		return err
	}
	if w.isNode(object) {
		w.waitForCache(ctx, object.GetName(), "", object.GetResourceVersion())
	}
	return nil
}

func (w writer) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	if err := w.Client.Delete(ctx, object, options...); err != nil {
		return err
	}
	if w.isNode(object) {
		var deleteOptions client.DeleteOptions
		deleteOptions.ApplyOptions(options)
		if deleteOptions.Preconditions != nil && deleteOptions.Preconditions.UID != nil {
			w.waitForCache(ctx, object.GetName(), *deleteOptions.Preconditions.UID, "")
		}
	}
	return nil
}

func (w writer) isNode(object client.Object) bool {
	kind, err := w.GroupVersionKindFor(object)
	return err == nil && kind == corev1.SchemeGroupVersion.WithKind("Node")
}

// waitForCache waits until the cache has the resource version or, if it is empty, no longer has the Node with
// the UID.
func (w writer) waitForCache(ctx context.Context, name string, deletedUID types.UID, resourceVersion string) {
	ctx, cancel := context.WithTimeout(ctx, cacheSyncTimeout)
	defer cancel()
	ticker := time.NewTicker(cachePollInterval)
	defer ticker.Stop()
	for {
		node := &corev1.Node{}
		err := w.nodes.Get(ctx, client.ObjectKey{Name: name}, node)
		if cacheCaughtUp(node, err, deletedUID, resourceVersion) {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func cacheCaughtUp(node *corev1.Node, err error, deletedUID types.UID, resourceVersion string) bool {
	if resourceVersion == "" {
		return apierrors.IsNotFound(err) || (err == nil && (node.UID != deletedUID || node.DeletionTimestamp != nil))
	}
	if err != nil {
		return false
	}
	order, err := resourceversion.CompareResourceVersion(node.ResourceVersion, resourceVersion)
	return err == nil && order >= 0
}
