// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"context"
	"maps"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// planReader lists the namespaces of the planned objects for a user that may not list all namespaces.
type planReader struct {
	client.Reader
	namespaces map[string]bool
	// limited is true after a list that may lack objects.
	limited bool
}

func (r *planReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	err := r.Reader.List(ctx, list, options...)
	if !apierrors.IsForbidden(err) || (&client.ListOptions{}).ApplyOptions(options).Namespace != "" {
		return err
	}
	r.limited = true
	var all []runtime.Object
	for _, namespace := range slices.Sorted(maps.Keys(r.namespaces)) {
		if namespace == "" { // an object without one
			continue
		}
		part := list.DeepCopyObject().(client.ObjectList)
		if err := r.Reader.List(ctx, part, append(slices.Clone(options), client.InNamespace(namespace))...); err != nil {
			return err
		}
		items, err := meta.ExtractList(part)
		if err != nil {
			return err
		}
		all = append(all, items...)
	}
	return meta.SetList(list, all)
}
