// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/simulate"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Write is a server-side apply of an object, or a merge patch.
type Write struct {
	Object *unstructured.Unstructured
	// Position names the origin for messages, such as a file with the document and the line.
	Position string

	// edited is the object for which Object is a merge patch; nil for an apply.
	edited metav1.Object
	// before is the object at the dry run; nil if it did not exist.
	before *unstructured.Unstructured
}

func (w Write) String() string { return w.Object.GetKind() + " " + w.Object.GetName() }

// DryRun completes a write, and lets the server carry it out without storing the result.
func (p Planner) DryRun(ctx context.Context, w *Write) (none simulate.DryRunResult, err error) {
	w.Object = w.Object.DeepCopy()
	kind := w.Object.GroupVersionKind()
	mapping, err := p.Client.RESTMapper().RESTMapping(kind.GroupKind(), kind.Version)
	if meta.IsNoMatchError(err) {
		return none, fmt.Errorf("%s: %w", w.Position, NotServedError(p.Client.RESTMapper(), kind))
	}
	if err != nil {
		return none, fmt.Errorf("%s: look up kind %s: %w", w.Position, kind.Kind, err)
	}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace && w.Object.GetNamespace() == "" {
		w.Object.SetNamespace(p.Namespace)
	}
	if w.before, err = p.read(ctx, *w); err != nil {
		return none, fmt.Errorf("%s: %w", w.Position, err)
	}
	if w.edited != nil && (w.before == nil || versionOf(w.before) != versionOf(w.edited)) {
		return none, outdated(w.String())
	}
	if err := DropNulls(ctx, p.Client, w.Object, mapping.Resource); err != nil {
		return none, fmt.Errorf("%s: %w", w.Position, err)
	}
	after, err := p.send(ctx, client.NewDryRunClient(p.Client), *w, w.Object.GetResourceVersion())
	if apierrors.IsConflict(err) {
		return none, fmt.Errorf("%s: %s: %s; to take over these fields, as with kubectl apply --server-side, add: --force-conflicts",
			w.Position, w, phrase.OneLine(operations.InnermostText(err)))
	}
	if err != nil {
		return none, fmt.Errorf("%s: %w", w.Position, w.withoutSecrets(err))
	}
	return inStoredVersion(simulate.DryRunResult{Before: w.before.DeepCopy(), After: after})
}

// read returns nil for an object that does not exist.
func (p Planner) read(ctx context.Context, w Write) (*unstructured.Unstructured, error) {
	live := &unstructured.Unstructured{}
	live.SetGroupVersionKind(w.Object.GroupVersionKind())
	if err := p.Client.Get(ctx, client.ObjectKeyFromObject(w.Object), live); apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read %s: %w", w, err)
	}
	return live, nil
}

// send is the same request for the dry run and for the write.
func (p Planner) send(ctx context.Context, c client.Writer, w Write, resourceVersion string) (*unstructured.Unstructured, error) {
	object, owner := w.Object.DeepCopy(), client.FieldOwner(p.FieldManager)
	object.SetResourceVersion(resourceVersion)
	if w.edited != nil {
		return object, c.Patch(ctx, object, client.Merge, owner)
	}
	options := []client.ApplyOption{owner}
	if p.ForceConflicts {
		options = append(options, client.ForceOwnership)
	}
	return object, c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), options...)
}

// withoutSecrets also hides the stored values, which a refusal can quote although the write does not contain them.
func (w Write) withoutSecrets(err error) error {
	return operations.WithoutSecrets(operations.WithoutSecrets(err, w.Object), cmp.Or(w.before, w.Object))
}
