// SPDX-License-Identifier: Apache-2.0

package submit

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Outcome is the result of the check or the creation of a template's objects.
type Outcome struct {
	// Exists is true if the Cluster was there before, so that nothing is written.
	Exists bool
	// Notes name the objects that stay different from the template. Warnings come from the server.
	Notes, Warnings []string
	// missing are the objects to write, in their order.
	missing []*unstructured.Unstructured
}

// renamedField matches the warnings about v1beta1 that only the author of a template can act on.
var renamedField = regexp.MustCompile(`^\S+ is .* in v1beta2$`)

// CreateFromTemplate checks and writes the objects of a template. The Cluster is the last one, and no provider acts before it exists. So a
// command that finds the Cluster writes nothing, and any other continues an interrupted one.
func CreateFromTemplate(ctx context.Context, c client.Client, t *creation.Rendered, options Options) (Outcome, error) {
	for attempt := 0; ; attempt++ {
		outcome, err := CheckTemplate(ctx, c, t, options)
		if err != nil {
			return outcome, err
		}
		if err = writeMissing(ctx, c, t, outcome.missing); !errors.Is(err, creation.ErrCreatedMeanwhile) || attempt > len(t.Objects) {
			return outcome, err
		}
	}
}

func writeMissing(ctx context.Context, c client.Client, t *creation.Rendered, objects []*unstructured.Unstructured) error {
	for _, object := range objects {
		object.SetResourceVersion(operations.OnlyIfNew)
		if err := applyAsKubectl(ctx, c, object); creation.IsTaken(err) {
			return fmt.Errorf("write %s %s: %w", object.GetKind(), object.GetName(), creation.ErrCreatedMeanwhile)
		} else if err != nil {
			return fmt.Errorf("write %s %s: %w; run the same command again to create the remaining objects", object.GetKind(), object.GetName(), t.Hide(err))
		}
	}
	return nil
}

// CheckTemplate validates the missing objects on the server, and compares the existing ones.
func CheckTemplate(ctx context.Context, c client.Client, t *creation.Rendered, options Options) (outcome Outcome, err error) {
	if t.Cluster == nil {
		return outcome, fmt.Errorf("this template has no Cluster %s; create its objects with --dry-run | slipway create -f -, "+
			"and then a cluster of its ClusterClass with --class", t.Spec.Name)
	}
	clusters := &clusterv1.ClusterList{}
	if err := c.List(ctx, clusters, client.InNamespace(t.Spec.Namespace)); err != nil {
		return outcome, fmt.Errorf("list Clusters: %w", err)
	}
	// A class counts as complete once it exists, as the Cluster does.
	rank := map[string]int{clusterv1.ClusterClassKind: 1, clusterv1.ClusterKind: 2}
	ordered := slices.SortedStableFunc(slices.Values(t.Objects), func(a, b *unstructured.Unstructured) int { return rank[a.GetKind()] - rank[b.GetKind()] })
	outcome.Exists = slices.ContainsFunc(clusters.Items, func(cluster clusterv1.Cluster) bool { return cluster.Name == t.Spec.Name })
	if outcome.Exists {
		slices.Reverse(ordered) // the Cluster's differences explain the others
	}
	var lacking []string
	for _, given := range ordered {
		object, warnings := given.DeepCopy(), []string(nil)
		exists, err := CheckFromFile(operations.CollectWarnings(ctx, &warnings), c, object, t.Spec.Namespace, nil)
		switch {
		case outcome.Exists && !exists:
			lacking, warnings, err = append(lacking, object.GetKind()+" "+object.GetName()), nil, nil
		case err != nil:
			err = fmt.Errorf("check %s %s: %w", object.GetKind(), object.GetName(), t.Hide(operations.WithoutSecrets(err, object)))
		case exists:
			err = outcome.compare(ctx, c, t, object, t.Shared[given], options)
		default:
			outcome.missing, err = append(outcome.missing, object), checkSelection(object, clusters.Items)
		}
		if err != nil {
			return outcome, err
		}
		for _, warning := range slices.DeleteFunc(warnings, renamedField.MatchString) {
			outcome.Warnings = append(outcome.Warnings, fmt.Sprintf("%s %s: %s", object.GetKind(), object.GetName(), t.HideText(warning)))
		}
	}
	if len(lacking) > 0 {
		outcome.Notes = append(outcome.Notes, fmt.Sprintf("The cluster stays without %s; to add that, pass the output of --dry-run to: slipway create -f -",
			strings.Join(lacking, ", ")))
	}
	return outcome, nil
}

// checkSelection refuses a new ClusterResourceSet that would change another cluster.
func checkSelection(object *unstructured.Unstructured, clusters []clusterv1.Cluster) error {
	sets := make([]addonsv1.ClusterResourceSet, 1)
	if object.GroupVersionKind().GroupKind() != clustertree.ClusterResourceSetKind.GroupKind() {
		return nil
	}
	selector, _, _ := unstructured.NestedMap(object.Object, "spec", "clusterSelector")
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(selector, &sets[0].Spec.ClusterSelector) // the server has validated it
	for i := range clusters {
		if len(clustertree.SelectResourceSets(sets, &clusters[i])) > 0 {
			return fmt.Errorf("the template's new ClusterResourceSet %s would also change Cluster %s, which has the labels %s; "+
				"remove them from that Cluster, or use another namespace", object.GetName(), clusters[i].Name, metav1.FormatLabelSelector(&sets[0].Spec.ClusterSelector))
		}
	}
	return nil
}

// compare refuses an existing object that differs from the template, unless clusters share it.
func (o *Outcome) compare(ctx context.Context, c client.Client, t *creation.Rendered, object *unstructured.Unstructured, shared bool, options Options) error {
	name, namespace := object.GetKind()+" "+object.GetName(), operations.NamespaceFlag(t.Spec.Namespace)
	wanted, scales, _ := unstructured.NestedInt64(object.Object, "spec", "replicas")
	live, fields, err := differences(ctx, c, object, o.Exists)
	if shared && apierrors.IsForbidden(err) { // a user of such an object needs no right to change it
		return nil
	} else if err != nil {
		return fmt.Errorf("compare %s: %w", name, t.Hide(err))
	}
	differs := t.HideText(strings.Join(fields, ", "))
	switch replicas, _, _ := unstructured.NestedInt64(live.Object, "spec", "replicas"); {
	case live.GetDeletionTimestamp() != nil && (!o.Exists || live.GetKind() == clusterv1.ClusterKind):
		return fmt.Errorf("%s is being deleted; wait for that, or choose another name or namespace", name)
	case shared && differs != "":
		o.Notes = append(o.Notes, fmt.Sprintf("%s is shared by clusters, and keeps its own %s.", name, differs))
	case shared:
	case !o.Exists && slices.ContainsFunc(live.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return owner.Kind == clusterv1.ClusterKind }):
		return fmt.Errorf("%s belongs to another Cluster, or to one that was just deleted; try again, or choose another name", name)
	case differs != "" && o.Exists:
		return fmt.Errorf("%s already exists and differs (%s); choose another name than %s/%s, or change the cluster with slipway apply",
			name, differs, t.Spec.Namespace, t.Spec.Name)
	case differs != "":
		return fmt.Errorf("%s already exists without its Cluster, and differs (%s); use the earlier values, or delete it: %s", name, differs,
			shell.Command("kubectl delete %s %s%s", strings.ToLower(live.GroupVersionKind().GroupKind().String()), live.GetName(), namespace))
	case scales && replicas != wanted && options.ReplicasGiven:
		o.Notes = append(o.Notes, fmt.Sprintf("%s keeps %s instead of %d; to change that, see: slipway scale cluster --help",
			name, phrase.Plural(int(replicas), "replica"), wanted))
	}
	return nil
}

// differences returns an existing object, and the paths of the fields besides metadata that an apply would change. The replicas of a
// running cluster may differ.
func differences(ctx context.Context, c client.Client, object *unstructured.Unstructured, running bool,
) (live *unstructured.Unstructured, paths []string, err error) {
	mapping, err := c.RESTMapper().RESTMapping(object.GroupVersionKind().GroupKind(), object.GroupVersionKind().Version)
	if err == nil {
		err = changes.DropNulls(ctx, c, object, mapping.Resource)
	}
	for attempt := 1; err == nil; attempt++ {
		live = &unstructured.Unstructured{}
		live.SetGroupVersionKind(object.GroupVersionKind())
		if err := c.Get(ctx, client.ObjectKeyFromObject(object), live); err != nil {
			return nil, nil, err
		}
		applied := object.DeepCopy()
		applied.SetLabels(live.GetLabels())
		applied.SetAnnotations(live.GetAnnotations())
		if replicas, found, _ := unstructured.NestedInt64(live.Object, "spec", "replicas"); found && running {
			_ = unstructured.SetNestedField(applied.Object, replicas, "spec", "replicas") // without a spec, the apply differs anyway
		}
		err = applyAsKubectl(ctx, c, applied, client.DryRunAll, client.ForceOwnership)
		if apierrors.IsInvalid(err) || apierrors.IsForbidden(err) && foreign.DeniedByAdmission(err) { // many fields cannot change
			return live, []string{"values, as the server says: " + operations.ErrorText(operations.WithoutSecrets(err, object))}, nil
		}
		// The controllers complete the spec of a new object.
		if err == nil && (applied.GetResourceVersion() == live.GetResourceVersion() || attempt == operations.MaxWriteAttempts) {
			for _, field := range forecast.Diff(live, applied).Fields {
				if !strings.HasPrefix(field.Path, "metadata") {
					paths = append(paths, field.Path)
				}
			}
			return live, paths, nil
		}
	}
	return nil, nil, err
}

// ReadAll returns the present state of the objects that exist.
func ReadAll(ctx context.Context, c client.Reader, objects []*unstructured.Unstructured) (all []*unstructured.Unstructured, err error) {
	for _, object := range objects {
		live := &unstructured.Unstructured{}
		live.SetGroupVersionKind(object.GroupVersionKind())
		if err := c.Get(ctx, client.ObjectKeyFromObject(object), live); err == nil {
			live.SetManagedFields(nil)
			all = append(all, live)
		} else if !apierrors.IsNotFound(err) {
			return nil, fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
		}
	}
	return all, nil
}
