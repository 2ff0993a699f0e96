// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"
)

// Store is a Kubernetes API in memory. It maintains resource versions, UIDs, generations, managed
// fields, defaults, finalizers and status subresources, merges by the schemas of CRDs, and checks
// preconditions and disruption budgets. It is a client.Client, and not safe for concurrent use.
//
// The package documentation lists the differences from a real API server.
type Store struct {
	scheme  *runtime.Scheme
	now     func() time.Time
	schemas *schemas
	objects map[schema.GroupKind]map[types.NamespacedName]*unstructured.Unstructured
	// resourceVersion is the latest one.
	resourceVersion uint64
	// creations counts the objects that were created under each name, as each gets another UID.
	creations     map[string]int
	generatedUIDs map[types.UID]bool
	name          string
	// sorted caches the results of All. Callers may still use those in returned, which are therefore
	// copied before a change.
	sorted   map[schema.GroupKind][]*unstructured.Unstructured
	returned map[schema.GroupKind]bool
	// sharedTyped holds objects in their Go types if readers share them; nil if each reader gets a
	// copy.
	sharedTyped map[*unstructured.Unstructured]client.Object
	// sharedMetadata is the same for reads of metadata alone.
	sharedMetadata map[*unstructured.Unstructured]*metav1.PartialObjectMetadata
	// lastConversions holds the latest result of Typed for each object if readers share them.
	lastConversions map[objectID]conversion
	// unsavedStatus has the new objects with a default status. The API server adds that at each read, and stores it with the first
	// update, which so counts as a change.
	unsavedStatus map[*unstructured.Unstructured]bool
	// tracker counts changes; nil unless TrackChanges was called.
	tracker *changeTracker
	// OnChange is called after each change, with before nil for a created object and after nil for a
	// deleted one.
	OnChange func(before, after *unstructured.Unstructured)
	// Validate, if set, returns the error of an API server for an invalid state; before is nil for a
	// new object. See package rules.
	Validate func(before, after *unstructured.Unstructured, subresource string) error
}

var _ client.Client = (*Store)(nil)

// New returns a store that contains only the CRDs. The scheme has the Go types; the name makes the
// UIDs of several stores differ. The CRDs must not change afterwards.
func New(name string, scheme *runtime.Scheme, now func() time.Time, crds []*apiextensionsv1.CustomResourceDefinition) (*Store, error) {
	s := &Store{
		unsavedStatus: map[*unstructured.Unstructured]bool{},
		scheme:        scheme, now: now, schemas: newSchemas(crds), name: name,
		objects:   map[schema.GroupKind]map[types.NamespacedName]*unstructured.Unstructured{},
		creations: map[string]int{}, generatedUIDs: map[types.UID]bool{}, sorted: map[schema.GroupKind][]*unstructured.Unstructured{},
		returned: map[schema.GroupKind]bool{},
	}
	for _, crd := range crds {
		object := &unstructured.Unstructured{Object: map[string]any{}}
		object.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinition"))
		object.SetName(crd.Name)
		object.SetLabels(crd.Labels)
		object.SetUID(s.generateUID(object))
		s.Load(object)
	}
	return s, nil
}

// Load adds or replaces an object with its UID and resource version.
func (s *Store) Load(object *unstructured.Unstructured) {
	object = object.DeepCopy()
	if version, err := strconv.ParseUint(object.GetResourceVersion(), 10, 64); err == nil {
		s.resourceVersion = max(s.resourceVersion, version)
	}
	s.Put(object)
}

// All returns the objects of a kind, sorted by namespace and name. Callers must not change them.
func (s *Store) All(kind schema.GroupKind) []*unstructured.Unstructured {
	s.returned[kind] = true
	if all, ok := s.sorted[kind]; ok {
		return all
	}
	objects := s.objects[kind]
	keys := slices.SortedFunc(maps.Keys(objects), compareNames)
	all := make([]*unstructured.Unstructured, len(keys))
	for i, key := range keys {
		all[i] = objects[key]
	}
	s.sorted[kind] = all
	return all
}

func compareNames(a, b types.NamespacedName) int {
	return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
}

// updateSorted updates the cache of All; object is nil for a deleted one.
func (s *Store) updateSorted(kind schema.GroupKind, key types.NamespacedName, object *unstructured.Unstructured) {
	all, ok := s.sorted[kind]
	if !ok {
		return
	}
	if s.returned[kind] {
		all, s.returned[kind] = slices.Clone(all), false
	}
	at, found := slices.BinarySearchFunc(all, key, func(one *unstructured.Unstructured, key types.NamespacedName) int {
		return compareNames(client.ObjectKeyFromObject(one), key)
	})
	switch {
	case found && object != nil:
		all[at] = object
	case found:
		all = slices.Delete(all, at, at+1)
	case object != nil:
		all = slices.Insert(all, at, object)
	}
	s.sorted[kind] = all
}

// notify reports a change to the tracker and to OnChange.
func (s *Store) notify(kind schema.GroupKind, key types.NamespacedName, before, after *unstructured.Unstructured) {
	s.updateSorted(kind, key, after)
	if s.tracker != nil {
		s.tracker.record(kind, key, before, after)
		// No reader needs the previous state any more.
		s.DropShared(before)
		if after == nil {
			delete(s.lastConversions, idOf(before))
		}
	}
	if s.OnChange != nil {
		s.OnChange(before, after)
	}
}

// Kinds returns the sorted kinds of all objects.
func (s *Store) Kinds() []schema.GroupKind {
	return slices.SortedFunc(maps.Keys(s.objects), func(a, b schema.GroupKind) int { return strings.Compare(a.String(), b.String()) })
}

// HasGeneratedUID reports whether the store generated a UID. A real cluster would use another one.
func (s *Store) HasGeneratedUID(uid types.UID) bool { return s.generatedUIDs[uid] }

// Put adds or replaces an object without any checks, for stores that mirror another one.
func (s *Store) Put(object *unstructured.Unstructured) {
	kind := object.GroupVersionKind().GroupKind()
	if s.objects[kind] == nil {
		s.objects[kind] = map[types.NamespacedName]*unstructured.Unstructured{}
	}
	key := client.ObjectKeyFromObject(object)
	before := s.objects[kind][key]
	s.objects[kind][key] = object
	s.notify(kind, key, before, object)
}

// generateUID derives a UID from the object's name and the number of its earlier creations.
func (s *Store) generateUID(object *unstructured.Unstructured) types.UID {
	name := fmt.Sprintf("%s/%s/%s/%s", s.name, object.GroupVersionKind().GroupKind(), object.GetNamespace(), object.GetName())
	s.creations[name]++
	sum := sha256.Sum256(fmt.Appendf(nil, "%s/%d", name, s.creations[name]))
	uid := types.UID(fmt.Sprintf("%x-%x-%x-%x-%x", sum[:4], sum[4:6], sum[6:8], sum[8:10], sum[10:16]))
	s.generatedUIDs[uid] = true
	return uid
}

// Scheme returns the scheme with the Go types.
func (s *Store) Scheme() *runtime.Scheme { return s.scheme }

// RESTMapper returns nil. The store knows the kinds from their CRDs and the scheme.
func (s *Store) RESTMapper() meta.RESTMapper { return nil }

// GroupVersionKindFor returns the kind of an object.
func (s *Store) GroupVersionKindFor(object runtime.Object) (schema.GroupVersionKind, error) {
	return apiutil.GVKForObject(object, s.scheme)
}

// IsObjectNamespaced returns a meta.NoKindMatchError for kinds that have neither a Go type nor a CRD.
func (s *Store) IsObjectNamespaced(object runtime.Object) (bool, error) {
	kind, err := s.GroupVersionKindFor(object)
	if err != nil {
		return false, err
	}
	if known, ok := s.schemas.kinds[kind.GroupKind()]; ok {
		return known.namespaced, nil
	}
	if !s.scheme.Recognizes(kind) {
		return false, &meta.NoKindMatchError{GroupKind: kind.GroupKind(), SearchedVersions: []string{kind.Version}}
	}
	return !clusterScoped[kind.GroupKind()], nil
}

var (
	nodeKind   = corev1.SchemeGroupVersion.WithKind("Node")
	podKind    = corev1.SchemeGroupVersion.WithKind("Pod")
	secretKind = corev1.SchemeGroupVersion.WithKind("Secret")
	budgetKind = policyv1.SchemeGroupVersion.WithKind("PodDisruptionBudget")
)

// clusterScoped are the built-in kinds without a namespace.
var clusterScoped = map[schema.GroupKind]bool{
	{Kind: "Node"}: true, {Kind: "Namespace"}: true, {Kind: "PersistentVolume"}: true,
	{Group: "rbac.authorization.k8s.io", Kind: "ClusterRole"}: true, {Group: "rbac.authorization.k8s.io", Kind: "ClusterRoleBinding"}: true,
	{Group: "storage.k8s.io", Kind: "StorageClass"}: true, {Group: "storage.k8s.io", Kind: "VolumeAttachment"}: true,
	{Group: "storage.k8s.io", Kind: "CSIDriver"}: true, {Group: "storage.k8s.io", Kind: "CSINode"}: true,
	{Group: "scheduling.k8s.io", Kind: "PriorityClass"}: true, {Group: "node.k8s.io", Kind: "RuntimeClass"}: true,
	{Group: "networking.k8s.io", Kind: "IngressClass"}: true, {Group: "certificates.k8s.io", Kind: "CertificateSigningRequest"}: true,
	{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"}: true, {Group: "apiregistration.k8s.io", Kind: "APIService"}: true,
	{Group: "admissionregistration.k8s.io", Kind: "ValidatingWebhookConfiguration"}:   true,
	{Group: "admissionregistration.k8s.io", Kind: "MutatingWebhookConfiguration"}:     true,
	{Group: "admissionregistration.k8s.io", Kind: "ValidatingAdmissionPolicy"}:        true,
	{Group: "admissionregistration.k8s.io", Kind: "ValidatingAdmissionPolicyBinding"}: true,
}

var errNotSupported = errors.New("not supported by the store in memory")

// DeleteAllOf is not supported: the engine deletes single objects.
func (s *Store) DeleteAllOf(context.Context, client.Object, ...client.DeleteAllOfOption) error {
	return errNotSupported
}

func groupResource(kind schema.GroupVersionKind) schema.GroupResource {
	return schema.GroupResource{Group: kind.Group, Resource: strings.ToLower(kind.Kind)}
}

// Find returns the stored object; nil if there is none. Callers must not change it.
func (s *Store) Find(kind schema.GroupKind, key client.ObjectKey) *unstructured.Unstructured {
	return s.objects[kind][key]
}

// RaiseResourceVersion skips the versions up to one, as a restore of etcd does.
func (s *Store) RaiseResourceVersion(to uint64) { s.resourceVersion = max(s.resourceVersion, to) }

// ResourceVersion returns the latest resource version. It increases with each change.
func (s *Store) ResourceVersion() uint64 { return s.resourceVersion }
