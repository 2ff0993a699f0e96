// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// mergePatches returns the first action, joined with the patches of the same object that directly follow it, and the number of actions
// in the result. Applies stay apart, because those of one plan have different field managers.
func mergePatches(actions []plan.Action) (first plan.Action, count int) {
	merged, ok := actions[0].(plan.Patch)
	if !ok {
		return actions[0], 1
	}
	for count = 1; count < len(actions); count++ {
		next, ok := actions[count].(plan.Patch)
		// A patch that tests the resource version relies on fields that the one before it may change.
		if !ok || next.Ref != merged.Ref || slices.ContainsFunc(next.Operations, testsVersion) {
			break
		}
		merged.Operations = slices.Concat(merged.Operations, next.Operations)
	}
	return merged, count
}

func testsVersion(operation plan.PatchOperation) bool {
	return operation.Path == "/metadata/resourceVersion"
}

// completers are the functions Complete of the controllers in this process. They merge a controller's first write into the creation.
type completers struct {
	mu     sync.RWMutex
	byKind map[schema.GroupVersionKind][]func(*unstructured.Unstructured)
}

func (c *completers) add(kind schema.GroupVersionKind, complete func(*unstructured.Unstructured)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byKind == nil {
		c.byKind = map[schema.GroupVersionKind][]func(*unstructured.Unstructured){}
	}
	c.byKind[kind] = append(c.byKind[kind], complete)
}

// complete returns a creation in the management cluster with the additions of its kind's controllers, and other actions unchanged.
func (c *completers) complete(action plan.Action) plan.Action {
	create, ok := action.(plan.Create)
	if !ok || create.Cluster.Name != "" {
		return action
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	for _, complete := range c.byKind[create.Object.GroupVersionKind()] {
		create.Object = create.Object.DeepCopy()
		complete(create.Object)
	}
	return create
}
