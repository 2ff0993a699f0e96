// SPDX-License-Identifier: Apache-2.0

package core

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/governor"
	"github.com/slipway-project/slipway/internal/engine/indexes"
)

// newGovernor returns the governor with its default limits.
func newGovernor(p *Process) engine.Governor {
	return governor.New(governor.Options{Reader: indexedReader{p.Cache}, Scale: 1, Now: p.LocalNow})
}

// indexedReader answers lists by index, as a cache does.
type indexedReader struct{ client.Reader }

func (r indexedReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	listOptions := (&client.ListOptions{}).ApplyOptions(options)
	if listOptions.FieldSelector == nil {
		return r.Reader.List(ctx, list, listOptions)
	}
	requirements := listOptions.FieldSelector.Requirements()
	listOptions.FieldSelector = nil
	if err := r.Reader.List(ctx, list, listOptions); err != nil {
		return err
	}
	items, err := meta.ExtractList(list)
	if err != nil {
		return fmt.Errorf("read list: %w", err)
	}
	for _, requirement := range requirements {
		index := slices.IndexFunc(indexes.All(), func(index *engine.Index) bool { return index.Name == requirement.Field })
		if index < 0 {
			return fmt.Errorf("there is no index %s", requirement.Field)
		}
		items = slices.DeleteFunc(items, func(item runtime.Object) bool {
			object, ok := item.(client.Object)
			return !ok || !slices.Contains(indexes.All()[index].Values(object), requirement.Value)
		})
	}
	return meta.SetList(list, items)
}
