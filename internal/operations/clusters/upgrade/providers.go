// SPDX-License-Identifier: Apache-2.0

package upgrade

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/model/topology/hooks"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// otherTemplates returns the references of control planes and MachineDeployments to the machine templates of other providers.
func (r Request) otherTemplates(tree clustertree.Tree) (found []clustertree.Reference) {
	for _, owner := range StrategyOwners(withoutPinnedWorkers(tree, r.Version)) {
		if owner.GetDeletionTimestamp() != nil || r.ControlPlaneOnly && owner.Kind == clustertree.MachineDeploymentKind.Kind {
			continue
		}
		for _, reference := range clustertree.References(owner) {
			if strings.HasSuffix(reference.Field, "infrastructureRef") && features.OfOtherProvider(reference.Kind.Kind) {
				found = append(found, reference)
			}
		}
	}
	return found
}

// CheckUpdaters refuses the strategy Only for machines that nothing can update, whose rollout would never start. The note is for IfPossible.
func (r Request) CheckUpdaters(ctx context.Context, c client.Reader, tree clustertree.Tree) (note string, err error) {
	var refusal error
	for _, template := range r.otherTemplates(tree) {
		present, _ := inplace.StrategyOf(template.From) // chooseStrategy refuses an invalid one
		switch cmp.Or(r.Strategy, present) {
		case inplace.Only:
			refusal = cmp.Or(refusal, fmt.Errorf("%s: %w", template.From, features.InPlace.Check(template.Kind.Kind)))
		case inplace.IfPossible:
			note = fmt.Sprintf("The machines of another provider (%s) are replaced, because no runtime extension updates them in place.", template.Kind.Kind)
		}
	}
	if refusal == nil && note == "" {
		return "", nil
	}
	switch found, err := hasUpdatingExtension(ctx, c); {
	case apierrors.IsForbidden(err):
		return "Only a runtime extension updates the machines of another provider in place, and you may not list ExtensionConfigs to check for one.", nil
	case err != nil || found:
		return "", err
	}
	return note, refusal
}

func hasUpdatingExtension(ctx context.Context, c client.Reader) (bool, error) {
	list, configs := &unstructured.UnstructuredList{}, &runtimev1.ExtensionConfigList{}
	list.SetGroupVersionKind(runtimev1.GroupVersion.WithKind(runtimev1.ExtensionConfigKind + "List"))
	if err := c.List(ctx, list); client.IgnoreNotFound(err) != nil && !meta.IsNoMatchError(err) {
		return false, fmt.Errorf("list ExtensionConfigs: %w", err)
	}
	err := runtime.DefaultUnstructuredConverter.FromUnstructured(list.UnstructuredContent(), configs)
	return slices.ContainsFunc(configs.Items, func(config runtimev1.ExtensionConfig) bool {
		return slices.ContainsFunc(config.Status.Handlers, func(h runtimev1.ExtensionHandler) bool { return h.RequestHook.Hook == string(hooks.UpdateMachine) })
	}), err
}

// imageFields are the ends of the paths at which providers name one machine image. AWS's imageLookup fields follow the version.
var imageFields = []string{".ami.id", ".image", ".image.id", ".imageID", ".imageName", ".templateID"}

// pinnedImage returns the field of another provider's template or pool that keeps new machines on the image of an old version; empty if
// none is known. It returns no value, which may be a secret.
func pinnedImage(path string, value any, from, to string) string {
	if fields, isMap := value.(map[string]any); isMap {
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if found := pinnedImage(path+"."+name, fields[name], from, to); found != "" {
				return found
			}
		}
		return ""
	}
	text := fmt.Sprint(value)
	isImage := slices.ContainsFunc(imageFields, func(end string) bool { return strings.HasSuffix(path, end) })
	isSet := value != nil && text != ""
	missesNewVersion := isSet && from != to && !nodeimages.NamesVersion(text, to)
	if missesNewVersion && (isImage || nodeimages.NamesVersion(text, from)) {
		return path
	}
	return ""
}

// imageWarning is empty unless an object of another provider pins an image.
func imageWarning(object *unstructured.Unstructured, from, to, advice string) string {
	field := pinnedImage("spec", object.Object["spec"], from, to)
	if field == "" {
		return ""
	}
	return fmt.Sprintf("Warning: %s %s pins an image in %s, so new machines may still run %s and not %s; %s.",
		object.GetKind(), object.GetName(), field, from, to, advice)
}

// warnOfClassImages cannot know whether a patch of the class chooses another image for the new version.
func (r Request) warnOfClassImages(u *Plan, tree clustertree.Tree, read clustertree.TemplateReader) {
	for _, reference := range r.otherTemplates(tree) {
		if template, err := read(reference.Kind, reference.Name); err == nil && template != nil { // the upgrade needs no right to read it
			u.addNote(imageWarning(template, u.ControlPlane.From, r.Version, "check that the ClusterClass or a variable changes it with the version"))
		}
	}
}
