// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/appliers"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes/gitops"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const commitAssumption = "This plan assumes a tool that prunes, such as Flux or Argo CD: it deletes the objects and removes the fields that only " +
	"the base has, and takes the other fields of the files from any field manager. slipway apply prunes nothing."

// identity is the same for an object in any file and API version, with or without the default namespace.
type identity struct {
	kind schema.GroupKind
	key  client.ObjectKey
}

func (id identity) String() string {
	return id.kind.Kind + " " + strings.TrimPrefix(id.key.String(), "/")
}

func (p Planner) identify(object *unstructured.Unstructured) identity {
	id := identity{object.GroupVersionKind().GroupKind(), client.ObjectKey{Namespace: cmp.Or(object.GetNamespace(), p.Namespace), Name: object.GetName()}}
	if mapping, err := p.Client.RESTMapper().RESTMapping(id.kind); err == nil && mapping.Scope.Name() == meta.RESTScopeNameRoot {
		id.key.Namespace = ""
	}
	return id
}

// PlanCommit forecasts the step of a GitOps tool from the objects of base to the written ones. It returns no proposal, because only
// such a tool carries it out.
func (p Planner) PlanCommit(ctx context.Context, base, writes []Write, notes ...string) (forecast.Forecast, error) {
	p.Client = gitops.WithWarnings(p.Client, func(string) {}) // the files are the tool's own source
	p.ForceConflicts, p.TakeFromCommands, p.ofTool = true, false, true
	writes, notes = slices.Clone(writes), append(slices.Clip(notes), commitAssumption)
	written := map[identity]*Write{}
	for i := range writes {
		written[p.identify(writes[i].Object)] = &writes[i]
	}
	var warnings []string
	seen := map[identity]bool{}
	for _, old := range base {
		id := p.identify(old.Object)
		if w := written[id]; w != nil {
			w.base = old.Object
			continue
		} else if seen[id] {
			continue
		}
		seen[id] = true
		deletion, note, err := p.planDeletion(ctx, id)
		if err != nil {
			return forecast.Forecast{}, fmt.Errorf("%s: %w", old.Position, err)
		}
		if note != "" {
			notes = append(notes, note)
		}
		if deletion == nil {
			continue
		}
		p.deletions = append(p.deletions, *deletion)
		if w := written[identity{id.kind, client.ObjectKey{Namespace: p.Namespace, Name: id.key.Name}}]; w != nil && w.Object.GetNamespace() == "" {
			warnings = append(warnings, fmt.Sprintf("%s has no namespace in %s, so this plan puts it into %s. If it is still %s, add: -n %s",
				w, w.Position, p.Namespace, id, id.key.Namespace))
		}
	}
	proposal, err := p.Plan(ctx, writes, notes...)
	if err != nil {
		return forecast.Forecast{}, err
	}
	proposal.Forecast.Warnings = append(warnings, proposal.Forecast.Warnings...)
	return proposal.Forecast, nil
}

// planDeletion returns nil and a note for an object that no tool would delete. It reads only metadata, because the object may be a Secret.
func (p Planner) planDeletion(ctx context.Context, id identity) (_ *forecast.Deletion, note string, _ error) {
	live := &metav1.PartialObjectMetadata{}
	mapping, err := p.Client.RESTMapper().RESTMapping(id.kind)
	if err == nil {
		live.SetGroupVersionKind(mapping.GroupVersionKind)
		err = p.Client.Get(ctx, id.key, live)
	}
	if meta.IsNoMatchError(err) || apierrors.IsNotFound(err) {
		return nil, fmt.Sprintf("%s is only in the base, but does not exist, so nothing is deleted.", id), nil
	} else if err != nil {
		return nil, "", fmt.Errorf("read %s: %w", id, err)
	}
	if mark := markAgainstPruning(live); mark != "" {
		return nil, fmt.Sprintf("%s is only in the base, but is not deleted, because it has %s.", id, mark), nil
	}
	metadata, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&live.ObjectMeta)
	if err != nil {
		return nil, "", fmt.Errorf("read %s: %w", id, err)
	}
	deletion := &forecast.Deletion{Object: &unstructured.Unstructured{Object: map[string]any{"metadata": metadata}}}
	deletion.Object.SetGroupVersionKind(mapping.GroupVersionKind)
	// The tool has rights of its own, and the same commit may lift a protection, which the forecast checks for all but CRDs.
	options := []client.DeleteOption{client.DryRunAll}
	if live.Namespace != "" {
		options = append(options, protection.Checked)
	}
	switch err := p.Client.Delete(ctx, deletion.Object.DeepCopy(), options...); {
	case client.IgnoreNotFound(err) == nil, foreign.LacksRightToDelete(err), protection.LiftedByAnnotation(foreign.ForbiddenByPolicy(err)):
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err):
		deletion.Refusal = phrase.OneLine(operations.InnermostText(err))
	case !apierrors.IsConflict(err): // as for a Namespace that is being deleted
		return nil, "", fmt.Errorf("try the deletion of %s: %w", id, err)
	}
	ofArgo := func(entry metav1.ManagedFieldsEntry) bool { return appliers.Tools[entry.Manager].Name == "Argo CD" }
	if len(live.OwnerReferences) > 0 && slices.ContainsFunc(live.ManagedFields, ofArgo) {
		note = fmt.Sprintf("%s has an owner, so Argo CD may leave it until you delete it. This plan assumes its deletion.", id)
	}
	return deletion, note, nil
}

// markAgainstPruning is empty for an object without one. Flux also accepts its marks as labels.
func markAgainstPruning(object metav1.Object) string {
	const flux, argo = "kustomize.toolkit.fluxcd.io/", "argocd.argoproj.io/sync-options"
	for _, key := range []string{flux + "prune", flux + "reconcile"} {
		if strings.EqualFold(object.GetAnnotations()[key], "disabled") || strings.EqualFold(object.GetLabels()[key], "disabled") {
			return "Flux's " + key + ": disabled"
		}
	}
	for option := range strings.SplitSeq(object.GetAnnotations()[argo], ",") {
		if strings.TrimSpace(option) == "Prune=false" {
			return "Argo CD's " + argo + ": Prune=false"
		}
	}
	return ""
}
