// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// scalableKinds maps the kinds with spec.replicas to their names on the command line.
var scalableKinds = map[schema.GroupVersionKind]string{clustertree.KubeadmControlPlaneKind: "kubeadmcontrolplane", clustertree.MachineDeploymentKind: "machinedeployment"}

// keepReplicas copies spec.replicas from the existing object. Without it, server-side apply would reset a value that
// only this command has set.
func keepReplicas(object, live *unstructured.Unstructured) {
	count, found, err := unstructured.NestedInt64(live.Object, "spec", "replicas")
	if scalableKinds[object.GroupVersionKind()] == "" || err != nil || !found {
		return
	}
	_ = unstructured.SetNestedField(object.Object, count, "spec", "replicas") // it has a spec
}

// keepCertificateRenewal copies the setting of the existing control plane. Earlier versions did not set it, and a user may
// have changed it.
func keepCertificateRenewal(object, live *unstructured.Unstructured) {
	if object.GroupVersionKind() != clustertree.KubeadmControlPlaneKind {
		return
	}
	path := []string{"spec", "rollout", "before", "certificatesExpiryDays"}
	if days, found, err := unstructured.NestedInt64(live.Object, path...); err == nil && found {
		_ = unstructured.SetNestedField(object.Object, days, path...) // it has a spec
		return
	}
	unstructured.RemoveNestedField(object.Object, "spec", "rollout")
}

// withoutRemovedChecks omits the MachineHealthChecks of a cluster that is complete, because the user may have changed or removed
// them, and earlier versions created none. A cluster is complete with its MachineDeployment, the last object.
func withoutRemovedChecks(ctx context.Context, c client.Client, objects []*unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	last := objects[len(objects)-1]
	live := &unstructured.Unstructured{}
	live.SetGroupVersionKind(last.GroupVersionKind())
	err := c.Get(ctx, client.ObjectKeyFromObject(last), live)
	if apierrors.IsNotFound(err) {
		return objects, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s %s: %w", last.GetKind(), last.GetName(), err)
	}
	return slices.DeleteFunc(objects, func(object *unstructured.Unstructured) bool {
		return object.GroupVersionKind() == clustertree.MachineHealthCheckKind
	}), nil
}

// KeptReplicasNotes explains which requested numbers of machines create cluster ignores, and how to scale.
func KeptReplicasNotes(spec creation.Spec, objects []*unstructured.Unstructured) []string {
	var notes []string
	for _, requested := range creation.Manifests(spec) {
		kind := requested.GroupVersionKind()
		want, have := ReplicasOf([]*unstructured.Unstructured{requested}, kind), ReplicasOf(objects, kind)
		// A Cluster with a topology has no such objects.
		present := slices.ContainsFunc(objects, func(object *unstructured.Unstructured) bool { return object.GroupVersionKind() == kind })
		if scalableKinds[kind] == "" || !present || want == have {
			continue
		}
		notes = append(notes, fmt.Sprintf("%s %s keeps %s instead of %d; to change that: slipway scale %s %s%s --replicas=%d",
			kind.Kind, requested.GetName(), phrase.Plural(int(have), "replica"), want, scalableKinds[kind], shell.Quote(requested.GetName()), operations.NamespaceFlag(spec.Namespace), want))
	}
	return notes
}

func ReplicasOf(objects []*unstructured.Unstructured, kind schema.GroupVersionKind) int32 {
	for _, object := range objects {
		if object.GroupVersionKind() == kind {
			count, _, _ := unstructured.NestedInt64(object.Object, "spec", "replicas")
			return int32(count)
		}
	}
	return 0
}

// keepTemplateNames uses the template names of the existing objects. Names contain the version at creation, and an
// upgrade may keep the template; the version and the content of the template must match, not its name.
func keepTemplateNames(ctx context.Context, c client.Client, objects []*unstructured.Unstructured) error {
	for _, object := range objects {
		at, made := creation.MachineSpecPaths[object.GroupVersionKind()]
		if !made {
			continue
		}
		live := &unstructured.Unstructured{}
		live.SetGroupVersionKind(object.GroupVersionKind())
		if err := c.Get(ctx, client.ObjectKeyFromObject(object), live); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
		}
		text := func(of *unstructured.Unstructured, path []string, more ...string) string {
			found, _, _ := unstructured.NestedString(of.Object, slices.Concat(path, more)...)
			return found
		}
		kind, requested, existing := text(object, at.Template, "kind"), text(object, at.Template, "name"), text(live, at.Template, "name")
		onlyNameDiffers := existing != requested && text(live, at.Version) == text(object, at.Version) && text(live, at.Template, "kind") == kind
		if existing == "" || !onlyNameDiffers {
			continue
		}
		_ = unstructured.SetNestedField(object.Object, existing, append(slices.Clone(at.Template), "name")...) // it has a reference
		for _, template := range objects {
			if template.GetKind() == kind && template.GetName() == requested {
				template.SetName(existing)
			}
		}
	}
	return nil
}

// specDifference lists the fields that differ from the live object, as " (...)"; empty if the dry run fails.
func specDifference(ctx context.Context, c client.Client, object, live *unstructured.Unstructured) string {
	applied := object.DeepCopy()
	if err := c.Apply(ctx, client.ApplyConfigurationFromUnstructured(applied), operations.FieldOwner, client.DryRunAll, client.ForceOwnership); err != nil {
		return ""
	}
	var fields []string
	for _, field := range forecast.Diff(live, applied).Fields {
		if strings.HasPrefix(field.Path, "spec") {
			fields = append(fields, field.String())
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return " (" + strings.Join(fields, "; ") + ")"
}
