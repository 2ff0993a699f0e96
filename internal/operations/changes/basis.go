// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// basis is the reader of a forecast. It records the objects that the forecast copies, and leaves out unaffected clusters.
type basis struct {
	client.Reader
	only  client.ObjectKey
	index Index
	// ofClasses limits the record to the inputs of a class's rollout. Otherwise no plan to stop one could be applied while it runs.
	ofClasses bool
	// users are the Clusters of the changed classes, in all namespaces.
	classes []client.ObjectKey
	users   []string
	lists   map[listKey]map[string]version
}

type listKey struct {
	kind      schema.GroupVersionKind
	namespace string
}

// version changes with the spec of an object, with its deletion, and with the annotations that select or protect machines.
type version struct {
	uid            types.UID
	generation     int64
	marked, paused bool
	strategy       string
	// waves has the metadata that decides when a Cluster follows its class.
	waves string
}

func versionOf(object metav1.Object) version {
	_, marked := object.GetAnnotations()[clusterv1.DeleteMachineAnnotation]
	_, paused := object.GetAnnotations()[clusterv1.PausedAnnotation]
	strategy := effective.Of(object).UpdateStrategy.Value
	return version{uid: object.GetUID(), generation: object.GetGeneration(), marked: marked, paused: paused, strategy: strategy}
}

func (b *basis) versionOf(object *unstructured.Unstructured) version {
	v, annotations := versionOf(object), object.GetAnnotations()
	if b.ofClasses {
		v.waves = fmt.Sprintln(annotations[waves.MaxChangingAnnotation], annotations[waves.FirstAnnotation], annotations[waves.MinHealthyAnnotation],
			object.GetLabels())
	} else {
		v.waves = annotations[topology.RevisionAnnotation]
	}
	return v
}

func newBasis(reader client.Reader, only client.ObjectKey, index Index) *basis {
	return &basis{Reader: reader, only: only, index: index, lists: map[listKey]map[string]version{}}
}

func (b *basis) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	key := listKey{list.GetObjectKind().GroupVersionKind(), (&client.ListOptions{}).ApplyOptions(options).Namespace}
	objects, copied := list.(*unstructured.UnstructuredList)
	if !copied || key.namespace == "" || key.kind.Group == "" {
		return b.Reader.List(ctx, list, options...)
	}
	if err := b.read(ctx, key, objects, options); err != nil {
		return err
	}
	objects.Items = slices.DeleteFunc(objects.Items, func(object unstructured.Unstructured) bool {
		other := isOfOther(b.only, object.GetNamespace(), clustertree.ClusterNameOf(&object))
		if other || b.only.Name != "" && mayBeShared(&object) && len(object.GetOwnerReferences()) > 1 {
			object.SetOwnerReferences(nil) // the simulation would collect an object whose owner is left out
		}
		return other && !mayBeShared(&object)
	})
	if !b.dependsOn(strings.TrimSuffix(key.kind.Kind, "List")) {
		return nil
	}
	b.lists[key] = map[string]version{}
	for i := range objects.Items {
		if object := &objects.Items[i]; !isTemplate(object.GetKind()) || mayBeShared(object) {
			b.lists[key][object.GetKind()+" "+object.GetName()] = b.versionOf(object)
		}
	}
	return nil
}

// read gets a few objects by their names. A selector would not help: the server decodes each object of the namespace to apply it.
func (b *basis) read(ctx context.Context, key listKey, list *unstructured.UnstructuredList, options []client.ListOption) error {
	const few = 30
	if b.index == nil || key.namespace != b.only.Namespace {
		return b.Reader.List(ctx, list, options...)
	}
	kind := key.kind.GroupVersion().WithKind(strings.TrimSuffix(key.kind.Kind, "List"))
	names, known := b.index.Names(b.only, kind.GroupKind())
	if !known || len(names) > few {
		return b.Reader.List(ctx, list, options...)
	}
	for _, name := range names {
		object := unstructured.Unstructured{}
		object.SetGroupVersionKind(kind)
		if err := b.Get(ctx, client.ObjectKey{Namespace: key.namespace, Name: name}, &object); err == nil {
			list.Items = append(list.Items, object)
		} else if !apierrors.IsNotFound(err) {
			return err
		}
	}
	return nil
}

// dependsOn leaves out the providers' objects of machines, which come and go with their Machines.
func (b *basis) dependsOn(kind string) bool {
	if kind == helmv1.HelmReleaseProxyKind {
		return false // or the waves of a chart would outdate the plan that stops them
	}
	if b.ofClasses {
		return kind == clusterv1.ClusterKind || kind == clusterv1.ClusterClassKind || isTemplate(kind)
	}
	return kind == clustertree.MachineKind.Kind || !strings.HasSuffix(kind, "Machine") && !strings.HasSuffix(kind, "Config")
}

// check fails if a recorded list differs now.
func (b *basis) check(ctx context.Context) error {
	if len(b.classes) > 0 {
		users, err := forecast.ClustersOfClasses(ctx, b.Reader, b.classes)
		if err != nil || slices.ContainsFunc(users, func(key client.ObjectKey) bool { return !slices.Contains(b.users, key.String()) }) {
			return cmp.Or(err, outdated("the list of the class's Clusters"))
		}
	}
	now := newBasis(b.Reader, b.only, b.index)
	now.ofClasses = b.ofClasses
	for key, before := range b.lists {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(key.kind)
		if err := now.List(ctx, list, client.InNamespace(key.namespace)); err != nil {
			return fmt.Errorf("compare the plan with the objects in namespace %s: %w", key.namespace, err)
		}
		for name := range sets.KeySet(before).Union(sets.KeySet(now.lists[key])) {
			// The templates of new clusters have no effect.
			_, existed := before[name]
			if before[name] != now.lists[key][name] && (existed || !isTemplate(strings.TrimSuffix(key.kind.Kind, "List"))) {
				return outdated(name)
			}
		}
	}
	return nil
}

func isTemplate(kind string) bool { return strings.HasSuffix(kind, clusterv1.TemplateSuffix) }

// mayBeShared reports whether a cluster can depend on an object of another one.
func mayBeShared(object *unstructured.Unstructured) bool {
	_, ofClass := object.GetLabels()[clusterv1.ClusterTopologyOwnedLabel]
	return isTemplate(object.GetKind()) && !ofClass || object.GetKind() == hostsv1.HostKind
}

func isOfOther(only client.ObjectKey, namespace, cluster string) bool {
	return only.Name != "" && cluster != "" && only != client.ObjectKey{Namespace: namespace, Name: cluster}
}
