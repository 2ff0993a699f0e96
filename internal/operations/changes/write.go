// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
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
	// force takes over the fields that earlier commands have set.
	force bool
	// inNewNamespace is true if an earlier write creates the namespace.
	inNewNamespace bool
	// kept are the fields that the file lacks, and that stay.
	kept []string
	// base is the object in the earlier files, if any. baseUnread is true if it cannot be converted to the version of Object.
	base       *unstructured.Unstructured
	baseUnread bool
}

// Patch returns the write that merges fields into the spec of an object, unless that spec has changed since it was read.
func Patch(object clustertree.Object, spec map[string]any) Write {
	return Write{Position: object.String(), edited: object, Object: &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": object.Content()["apiVersion"], "kind": object.Kind,
		"metadata": map[string]any{"namespace": object.GetNamespace(), "name": object.GetName()}, "spec": spec,
	}}}
}

func (w Write) String() string { return w.Object.GetKind() + " " + w.Object.GetName() }

// DryRun completes a write, and lets the server carry it out without storing the result.
func (p Planner) DryRun(ctx context.Context, w *Write) (none forecast.DryRunResult, err error) {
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
	stale := w.edited == nil && w.cleanExport()
	if w.edited == nil { // in a merge patch, null removes a field
		if err := DropNulls(ctx, p.Client, w.Object, mapping.Resource); err != nil {
			return none, fmt.Errorf("%s: %w", w.Position, err)
		}
	}
	after, err := p.try(ctx, *w)
	if p.TakeFromCommands && conflictsOnlyWithCommands(err) {
		w.force = true
		after, err = p.try(ctx, *w)
	}
	if w.base != nil && w.before != nil {
		after, err = p.removeBaseFields(ctx, w, after, err)
	}
	if err == nil && p.TakeFromCommands && w.edited == nil && w.before != nil {
		after, err = p.pruneFields(ctx, w, after)
	}
	mustNotOverwrite := stale && !p.ForceConflicts
	if mustNotOverwrite && (apierrors.IsConflict(err) || err == nil && forecast.Diff(w.before, after).Any()) {
		return none, fmt.Errorf("%s: %s has changed or was deleted since the file was saved from it; get it again and repeat your edit, "+
			"or overwrite it with: --force-conflicts", w.Position, w)
	}
	if apierrors.IsNotFound(err) && w.before == nil && w.Object.GetNamespace() != "" {
		return none, fmt.Errorf("%s: %s; choose another namespace, or add this object to the files: {apiVersion: v1, kind: Namespace, metadata: {name: %s}}",
			w.Position, operations.ErrorText(err), w.Object.GetNamespace())
	}
	if apierrors.IsConflict(err) {
		return none, fmt.Errorf("%s: %s: %s; to take over these fields, as with kubectl apply --server-side, add: --force-conflicts",
			w.Position, w, phrase.OneLine(operations.InnermostText(err)))
	}
	if err != nil {
		return none, fmt.Errorf("%s: %w", w.Position, w.withoutSecrets(err))
	}
	return inStoredVersion(forecast.DryRunResult{Before: w.before.DeepCopy(), After: after})
}

// try sends a dry run. The server validates nothing in a namespace that does not exist yet, so one that every cluster has replaces that.
func (p Planner) try(ctx context.Context, w Write) (*unstructured.Unstructured, error) {
	namespace := w.Object.GetNamespace()
	substitute := w.inNewNamespace && namespace != ""
	if substitute {
		w.Object = w.Object.DeepCopy()
		w.Object.SetNamespace(metav1.NamespacePublic)
	}
	after, err := p.send(ctx, client.NewDryRunClient(p.Client), w, w.Object.GetResourceVersion())
	if substitute {
		after.SetNamespace(namespace)
	}
	return after, err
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
		return object, c.Patch(ctx, object, client.Merge, operations.FieldOwner)
	}
	options := []client.ApplyOption{owner}
	if p.ForceConflicts || w.force {
		options = append(options, client.ForceOwnership)
	}
	return object, c.Apply(ctx, client.ApplyConfigurationFromUnstructured(object), options...)
}

// withoutSecrets also hides the stored values, which a refusal can quote although the write does not contain them.
func (w Write) withoutSecrets(err error) error {
	// The server prints a value of a wrong type, such as a password of digits without quotes.
	if text, printed := foreign.WithoutDumpedValue(err.Error()); printed && w.Object.GetKind() == "Secret" {
		return errors.New(text)
	}
	return operations.WithoutSecrets(operations.WithoutSecrets(err, w.Object), cmp.Or(w.before, w.Object))
}
