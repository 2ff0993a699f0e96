// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// KeysWhere fills a list and returns the keys of its objects that match. Functions that map an event
// to keys use it. The objects belong to the cache: matches must not change them.
func KeysWhere[T client.Object](ctx context.Context, reader client.Reader, list client.ObjectList, matches func(T) bool, options ...client.ListOption) []Key {
	if err := reader.List(ctx, list, append(options, client.UnsafeDisableDeepCopy)...); err != nil {
		return nil
	}
	var keys []Key
	_ = meta.EachListItem(list, func(item runtime.Object) error { // only the function returns errors
		if object, ok := item.(T); ok && matches(object) {
			keys = append(keys, client.ObjectKeyFromObject(object))
		}
		return nil
	})
	return keys
}

// ClusterOfHost maps a Host to the Cluster that has claimed it.
func ClusterOfHost(_ context.Context, _ Reader, host client.Object) []Key {
	if claim := host.(*hostsv1.Host).Spec.Claim; claim != nil && claim.Cluster != "" {
		return []Key{{Namespace: host.GetNamespace(), Name: claim.Cluster}}
	}
	return nil
}
