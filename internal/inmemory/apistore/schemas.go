// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/apimachinery/pkg/util/validation/field"
	applyconfigurations "k8s.io/client-go/applyconfigurations"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"
	"sigs.k8s.io/structured-merge-diff/v6/typed"
)

// hasCRD reports whether a CRD defines the kind.
func (s *schemas) hasCRD(kind schema.GroupKind) bool {
	_, ok := s.kinds[kind]
	return ok
}

// hasGeneration reports whether objects of a kind have a generation. Most kinds of the core group have
// none.
func (s *schemas) hasGeneration(kind schema.GroupKind) bool {
	return kind.Group != "" || slices.Contains([]string{"Pod", "PodTemplate", "ReplicationController"}, kind.Kind)
}

// schemas merge objects and set their defaults by the schemas of their kinds. Stores in several goroutines may share them.
type schemas struct {
	kinds     map[schema.GroupKind]customKind
	converter managedfields.TypeConverter
	// fieldManagers holds a *managedfields.FieldManager for each managerKey.
	fieldManagers sync.Map
	fieldSets     *fieldSetCache
}

// customKind is a kind that a CRD defines.
type customKind struct {
	namespaced, hasStatus bool
	// versions parse the schema of each version at its first use, because most stores write few of their kinds.
	versions map[string]func() (crdSchema, error)
}

type managerKey struct {
	kind        schema.GroupVersionKind
	subresource string
}

func newSchemas(crds []*apiextensionsv1.CustomResourceDefinition) *schemas {
	s := &schemas{kinds: map[schema.GroupKind]customKind{}, fieldSets: newFieldSetCache()}
	s.converter = &converterChain{
		schemas: s, builtIn: applyconfigurations.NewTypeConverter(clientgoscheme.Scheme), deduced: managedfields.NewDeducedTypeConverter(),
	}
	for _, crd := range crds {
		name := schema.GroupKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind}
		kind := customKind{namespaced: crd.Spec.Scope == apiextensionsv1.NamespaceScoped, versions: map[string]func() (crdSchema, error){}}
		for _, version := range crd.Spec.Versions {
			if version.Schema == nil || version.Schema.OpenAPIV3Schema == nil {
				continue
			}
			kind.hasStatus = kind.hasStatus || (version.Subresources != nil && version.Subresources.Status != nil)
			kind.versions[version.Name] = sync.OnceValues(func() (crdSchema, error) {
				return parseSchema(name.WithVersion(version.Name), version.Schema.OpenAPIV3Schema)
			})
		}
		s.kinds[name] = kind
	}
	return s
}

// ofCRD returns the zero value if no CRD has a schema for the kind.
func (s *schemas) ofCRD(kind schema.GroupVersionKind) (crdSchema, error) {
	parse := s.kinds[kind.GroupKind()].versions[kind.Version]
	if parse == nil {
		return crdSchema{}, nil
	}
	parsed, err := parse()
	if err != nil {
		return crdSchema{}, fmt.Errorf("read the schema of %s: %w", kind.GroupKind(), err)
	}
	return parsed, nil
}

// hasStatusSubresource reports whether the status of a kind is written separately.
func (s *schemas) hasStatusSubresource(kind schema.GroupKind) bool {
	if known, ok := s.kinds[kind]; ok {
		return known.hasStatus
	}
	return slices.Contains([]string{"Node", "Pod", "Namespace"}, kind.Kind) || kind.Group == "apps" || kind.Group == "policy"
}

// DropNulls removes null fields as the API server does before a create or an update, except for
// nullable fields. The server does not do so for an apply, and refuses it.
func DropNulls(object *unstructured.Unstructured, crd *apiextensionsv1.CustomResourceDefinition) error {
	for _, version := range crd.Spec.Versions {
		if version.Name != object.GroupVersionKind().Version || version.Schema == nil || version.Schema.OpenAPIV3Schema == nil {
			continue
		}
		valueSchema, err := schemaAsMap(version.Schema.OpenAPIV3Schema)
		if err != nil {
			return fmt.Errorf("read the schema of %s: %w", crd.Name, err)
		}
		dropNulls(object.Object, valueSchema)
	}
	return nil
}

func schemaAsMap(schema *apiextensionsv1.JSONSchemaProps) (map[string]any, error) {
	raw, err := json.Marshal(schema)
	if err != nil {
		return nil, err
	}
	plain := map[string]any{}
	return plain, json.Unmarshal(raw, &plain)
}

// dropNulls changes a value in place. Fields with a default keep null until the defaults are set.
func dropNulls(value any, valueSchema map[string]any) {
	switch value := value.(type) {
	case map[string]any:
		properties, _ := valueSchema["properties"].(map[string]any)
		additional, _ := valueSchema["additionalProperties"].(map[string]any)
		for name, child := range value {
			property, known := properties[name].(map[string]any)
			if !known {
				property = additional
			}
			if child == nil && property != nil && property["nullable"] != true && property["default"] == nil {
				delete(value, name)
				continue
			}
			dropNulls(child, property)
		}
	case []any:
		items, _ := valueSchema["items"].(map[string]any)
		for _, item := range value {
			dropNulls(item, items)
		}
	}
}

// floatsToInts converts numbers without a fraction into integers, as stored objects have them.
func floatsToInts(value any) any {
	switch value := value.(type) {
	case float64:
		if value == float64(int64(value)) {
			return int64(value)
		}
	case map[string]any:
		for name := range value {
			value[name] = floatsToInts(value[name])
		}
	case []any:
		for i := range value {
			value[i] = floatsToInts(value[i])
		}
	}
	return value
}

func (s *schemas) fieldManager(kind schema.GroupVersionKind, subresource string) (*managedfields.FieldManager, error) {
	key := managerKey{kind, subresource}
	if known, ok := s.fieldManagers.Load(key); ok {
		return known.(*managedfields.FieldManager), nil
	}
	// A write to one subresource does not own the fields of another.
	var resets map[fieldpath.APIVersion]fieldpath.Filter
	version := fieldpath.APIVersion(kind.GroupVersion().String())
	switch {
	case subresource == statusSubresource && !s.hasCRD(kind.GroupKind()):
		resets = map[fieldpath.APIVersion]fieldpath.Filter{version: fieldpath.NewExcludeSetFilter(fieldpath.NewSet(fieldpath.MakePathOrDie("spec")))}
	case subresource == statusSubresource:
		resets = map[fieldpath.APIVersion]fieldpath.Filter{version: fieldpath.NewExcludeSetFilter(fieldpath.NewSet(fieldpath.MakePathOrDie("spec"), fieldpath.MakePathOrDie("metadata")))}
	case s.hasStatusSubresource(kind.GroupKind()):
		resets = map[fieldpath.APIVersion]fieldpath.Filter{version: fieldpath.NewExcludeSetFilter(fieldpath.NewSet(fieldpath.MakePathOrDie("status")))}
	}
	created, err := managedfields.NewDefaultCRDFieldManager(s.converter, noConversion{}, noConversion{}, noConversion{}, kind, kind.GroupVersion(), subresource, resets)
	if err != nil {
		return nil, fmt.Errorf("manage the fields of %s: %w", kind.Kind, err)
	}
	s.fieldManagers.Store(key, created)
	return created, nil
}

// recordUpdate adds the changes between two states to the managed fields of a manager.
func (s *schemas) recordUpdate(before, after *unstructured.Unstructured, manager, subresource string) (*unstructured.Unstructured, error) {
	fields, err := s.fieldManager(after.GroupVersionKind(), subresource)
	if err != nil {
		return nil, err
	}
	exists := managedFields(before)
	old, err := s.fieldSets.split(shallowCopy(before), exists)
	if err != nil {
		return nil, err
	}
	// A request can remove entries, or replace the only one. Other edits of them are ignored, because decoding them in each update is slow.
	stated := managedFields(after)
	removesEntries := len(stated) > 0 && len(stated) < len(exists)
	singleEntry := len(stated) == 1 && len(exists) == 1
	if subresource == "" && (removesEntries || singleEntry && !EqualJSON(stated[0], exists[0])) {
		exists = stated
	}
	changed, err := s.fieldSets.split(after, exists)
	if err != nil {
		return nil, err
	}
	// The FieldManager would validate and compare these parts, and find no change.
	unchanged := map[string]any{}
	for _, part := range []string{"spec", "status"} {
		if value := changed.Object[part]; value != nil && EqualJSON(old.Object[part], value) {
			unchanged[part] = value
			delete(old.Object, part)
			delete(changed.Object, part)
		}
	}
	noted, err := fields.Update(old, changed, manager)
	maps.Copy(changed.Object, unchanged)
	if err != nil {
		return nil, apierrors.NewInvalid(after.GroupVersionKind().GroupKind(), after.GetName(), field.ErrorList{field.Invalid(nil, nil, err.Error())})
	}
	return s.fieldSets.join(noted)
}

// apply merges an apply configuration into an object.
func (s *schemas) apply(live, stated *unstructured.Unstructured, manager string, force bool, subresource string) (*unstructured.Unstructured, error) {
	kind := stated.GroupVersionKind()
	live.SetGroupVersionKind(kind)
	if subresource == statusSubresource {
		if merged := s.applyStatus(live, stated, manager); merged != nil {
			return merged, nil
		}
	}
	fields, err := s.fieldManager(kind, subresource)
	if err != nil {
		return nil, err
	}
	exists, err := s.fieldSets.split(live, managedFields(live))
	if err != nil {
		return nil, err
	}
	own := s.takeUnchangedEntry(exists, stated, manager, subresource)
	merged, err := fields.Apply(exists, stated, manager, force)
	if apierrors.IsConflict(err) {
		return nil, err
	}
	if err != nil {
		// The server returns an internal error for fields that the kind does not have.
		return nil, &apierrors.StatusError{ErrStatus: metav1.Status{
			Status: metav1.StatusFailure, Code: http.StatusInternalServerError, Message: fmt.Sprintf("%s %s cannot be applied: %v", kind.Kind, stated.GetName(), err),
		}}
	}
	restoreEntryTime(merged, own)
	return s.fieldSets.join(merged)
}

// converterChain uses the first converter that accepts an object: that of its CRD, that of client-go for built-in kinds, and one that
// merges other kinds, as they occur in manifests, with atomic lists.
type converterChain struct {
	schemas          *schemas
	builtIn, deduced managedfields.TypeConverter
}

func (c *converterChain) ObjectToTyped(object runtime.Object, options ...typed.ValidationOptions) (value *typed.TypedValue, err error) {
	if exists, ok := object.(*managedObject); ok {
		object = exists.Unstructured
	}
	custom, err := c.schemas.ofCRD(object.GetObjectKind().GroupVersionKind())
	if err != nil {
		return nil, err
	}
	for _, converter := range []managedfields.TypeConverter{custom.converter, c.builtIn, c.deduced} {
		if converter == nil {
			continue
		}
		if value, err = converter.ObjectToTyped(object, options...); err == nil {
			break
		}
	}
	return value, err
}

func (c *converterChain) TypedToObject(value *typed.TypedValue) (runtime.Object, error) {
	object, err := c.deduced.TypedToObject(value)
	if plain, ok := object.(*unstructured.Unstructured); ok {
		return &managedObject{Unstructured: plain}, err
	}
	return object, err
}

// noConversion is for kinds with a single version and without defaults.
type noConversion struct{}

func (noConversion) Convert(_, _, _ any) error { return errNotSupported }

func (noConversion) ConvertToVersion(object runtime.Object, _ runtime.GroupVersioner) (runtime.Object, error) {
	return object, nil
}

func (noConversion) ConvertFieldLabel(_ schema.GroupVersionKind, label, value string) (string, string, error) {
	return label, value, nil
}

func (noConversion) Default(runtime.Object) {}

func (noConversion) New(kind schema.GroupVersionKind) (runtime.Object, error) {
	object := &unstructured.Unstructured{Object: map[string]any{}}
	object.SetGroupVersionKind(kind)
	return object, normalizeBuiltIn(object)
}
