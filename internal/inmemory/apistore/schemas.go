// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"encoding/json"
	"fmt"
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
	"k8s.io/kube-openapi/pkg/validation/spec"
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
	kinds map[schema.GroupKind]customKind
	// ofCRDs knows only the kinds that CRDs define, and refuses their unknown fields.
	ofCRDs    managedfields.TypeConverter
	converter managedfields.TypeConverter
	// fieldManagers holds a *managedfields.FieldManager for each managerKey.
	fieldManagers sync.Map
	fieldSets     *fieldSetCache
}

// customKind is a kind that a CRD defines.
type customKind struct {
	namespaced, hasStatus bool
	// versions holds the schema of each version as in the CRD.
	versions map[string]map[string]any
	// defaults holds the parts of these schemas that contain defaults.
	defaults map[string]map[string]any
}

type managerKey struct {
	kind        schema.GroupVersionKind
	subresource string
}

// metadataModel names the schema of metadata, which CRDs do not contain.
const metadataModel = "metadata"

// metadataSchema makes finalizers a set and merges owner references by UID, as the API server does.
const metadataSchema = `{"type":"object","properties":{
"name":{"type":"string"},"generateName":{"type":"string"},"namespace":{"type":"string"},"selfLink":{"type":"string"},"uid":{"type":"string"},
"resourceVersion":{"type":"string"},"generation":{"type":"integer","format":"int64"},"creationTimestamp":{"type":"string"},
"deletionTimestamp":{"type":"string"},"deletionGracePeriodSeconds":{"type":"integer","format":"int64"},
"labels":{"type":"object","additionalProperties":{"type":"string"}},"annotations":{"type":"object","additionalProperties":{"type":"string"}},
"finalizers":{"type":"array","items":{"type":"string"},"x-kubernetes-list-type":"set"},
"ownerReferences":{"type":"array","x-kubernetes-list-type":"map","x-kubernetes-list-map-keys":["uid"],"items":{"type":"object","x-kubernetes-map-type":"atomic",
"properties":{"apiVersion":{"type":"string"},"kind":{"type":"string"},"name":{"type":"string"},"uid":{"type":"string"},
"controller":{"type":"boolean"},"blockOwnerDeletion":{"type":"boolean"}}}},
"managedFields":{"type":"array","items":{"type":"object","x-kubernetes-preserve-unknown-fields":true},"x-kubernetes-list-type":"atomic"}}}`

func newSchemas(scheme *runtime.Scheme, crds []*apiextensionsv1.CustomResourceDefinition) (*schemas, error) {
	s := &schemas{kinds: map[schema.GroupKind]customKind{}, fieldSets: newFieldSetCache()}
	metadata := &spec.Schema{}
	if err := json.Unmarshal([]byte(metadataSchema), metadata); err != nil {
		return nil, fmt.Errorf("read the schema of metadata: %w", err)
	}
	models := map[string]*spec.Schema{metadataModel: metadata}
	for _, crd := range crds {
		if err := s.addCRD(crd, models); err != nil {
			return nil, fmt.Errorf("read CRD %s: %w", crd.Name, err)
		}
	}
	var err error
	s.ofCRDs, err = managedfields.NewTypeConverter(models, false)
	if err != nil {
		return nil, fmt.Errorf("read the schemas of CRDs: %w", err)
	}
	// client-go has the schemas of built-in kinds. Other kinds without a CRD, as they occur in
	// manifests, are merged with atomic lists.
	s.converter = &converterChain{
		converters: []managedfields.TypeConverter{s.ofCRDs, applyconfigurations.NewTypeConverter(clientgoscheme.Scheme), managedfields.NewDeducedTypeConverter()},
	}
	return s, nil
}

func (s *schemas) addCRD(crd *apiextensionsv1.CustomResourceDefinition, models map[string]*spec.Schema) error {
	kind := customKind{namespaced: crd.Spec.Scope == apiextensionsv1.NamespaceScoped, versions: map[string]map[string]any{}, defaults: map[string]map[string]any{}}
	for _, version := range crd.Spec.Versions {
		if version.Schema == nil || version.Schema.OpenAPIV3Schema == nil {
			continue
		}
		kind.hasStatus = kind.hasStatus || (version.Subresources != nil && version.Subresources.Status != nil)
		raw, err := json.Marshal(version.Schema.OpenAPIV3Schema)
		if err != nil {
			return err
		}
		if kind.versions[version.Name], err = schemaAsMap(version.Schema.OpenAPIV3Schema); err != nil {
			return err
		}
		kind.defaults[version.Name] = onlyDefaults(kind.versions[version.Name])
		model := &spec.Schema{}
		if err := json.Unmarshal(raw, model); err != nil {
			return err
		}
		if model.Properties == nil {
			model.Properties = map[string]spec.Schema{}
		}
		model.Properties["metadata"] = *spec.RefSchema("#/definitions/" + metadataModel)
		for _, field := range []string{"apiVersion", "kind"} {
			model.Properties[field] = *spec.StringProperty()
		}
		model.AddExtension("x-kubernetes-group-version-kind", []any{map[string]any{
			"group": crd.Spec.Group, "version": version.Name, "kind": crd.Spec.Names.Kind,
		}})
		models[fmt.Sprintf("%s.%s.%s", crd.Spec.Group, version.Name, crd.Spec.Names.Kind)] = model
	}
	s.kinds[schema.GroupKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind}] = kind
	return nil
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
	// A request can remove entries. Other edits of them are ignored, because decoding them in each update is slow.
	if stated := managedFields(after); subresource == "" && len(stated) > 0 && len(stated) < len(exists) {
		exists = stated
	}
	changed, err := s.fieldSets.split(after, exists)
	if err != nil {
		return nil, err
	}
	noted, err := fields.Update(old, changed, manager)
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

// converterChain uses the first converter that knows a kind.
type converterChain struct {
	converters []managedfields.TypeConverter
	// builtIn are kinds that the first converter, which knows the CRDs, can be skipped for.
	builtIn sync.Map
}

func (c *converterChain) ObjectToTyped(object runtime.Object, options ...typed.ValidationOptions) (*typed.TypedValue, error) {
	if exists, ok := object.(*managedObject); ok {
		object = exists.Unstructured
	}
	kind, all := object.GetObjectKind().GroupVersionKind(), c.converters
	_, builtIn := c.builtIn.Load(kind)
	if builtIn {
		all = all[1:]
	}
	var last error
	for _, converter := range all {
		value, err := converter.ObjectToTyped(object, options...)
		if err == nil {
			if !builtIn && converter == c.converters[1] {
				c.builtIn.Store(kind, true)
			}
			return value, nil
		}
		last = err
	}
	return nil, last
}

func (c *converterChain) TypedToObject(value *typed.TypedValue) (runtime.Object, error) {
	object, err := c.converters[0].TypedToObject(value)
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
