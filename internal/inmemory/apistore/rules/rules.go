// SPDX-License-Identifier: Apache-2.0

// Package rules validates objects as a Kubernetes API server does before it stores them: by the schema
// and the CEL rules of their CRD, including transition rules, and by the rules for all metadata. It
// uses the server's libraries.
//
// It is separate from package apistore because compiling and evaluating the rules is slow, and most stores do
// without them. Only the metadata of built-in kinds is validated.
package rules

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	structuralschema "k8s.io/apiextensions-apiserver/pkg/apiserver/schema"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/cel/model"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/defaulting"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/schema/listtype"
	"k8s.io/apiextensions-apiserver/pkg/apiserver/validation"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metadatavalidation "k8s.io/apimachinery/pkg/api/validation"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	limits "k8s.io/apiserver/pkg/apis/cel"
	"k8s.io/apiserver/pkg/cel/common"
)

// Rules contains the validation rules of a set of CRDs.
type Rules struct {
	kinds map[schema.GroupVersionKind]*validator
}

type validator struct {
	// object and status validate types, ranges, patterns and the like.
	object, status validation.SchemaValidator
	structural     *structuralschema.Structural
	// rules are the CEL rules.
	rules *cel.Validator
	// scale contains the paths for the scale subresource; may be nil.
	scale *apiextensionsv1.CustomResourceSubresourceScale
}

// New compiles the rules of CRDs, which takes a while.
func New(crds []*apiextensionsv1.CustomResourceDefinition) (*Rules, error) {
	all := &Rules{kinds: map[schema.GroupVersionKind]*validator{}}
	for _, crd := range crds {
		for _, version := range crd.Spec.Versions {
			if version.Schema == nil || version.Schema.OpenAPIV3Schema == nil {
				continue
			}
			one, err := newValidator(version.Schema.OpenAPIV3Schema)
			if err != nil {
				return nil, fmt.Errorf("compile the rules of %s %s: %w", crd.Name, version.Name, err)
			}
			if version.Subresources != nil {
				one.scale = version.Subresources.Scale
			}
			all.kinds[schema.GroupVersionKind{Group: crd.Spec.Group, Version: version.Name, Kind: crd.Spec.Names.Kind}] = one
		}
	}
	return all, nil
}

func newValidator(written *apiextensionsv1.JSONSchemaProps) (*validator, error) {
	internal := &apiextensions.JSONSchemaProps{}
	if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(written, internal, nil); err != nil {
		return nil, err
	}
	one := &validator{}
	var err error
	if one.structural, err = structuralschema.NewStructural(internal); err != nil {
		return nil, err
	}
	if one.object, _, err = validation.NewSchemaValidator(internal); err != nil {
		return nil, err
	}
	if status, ok := internal.Properties["status"]; ok {
		if one.status, _, err = validation.NewSchemaValidator(&status); err != nil {
			return nil, err
		}
	}
	one.rules = cel.NewValidator(one.structural, true, limits.PerCallLimit)
	return one, nil
}

// Validate returns the error with which an API server refuses a state; before is nil for a new object.
// subresource is "status" for a write to the status.
func (r *Rules) Validate(before, after *unstructured.Unstructured, subresource string) error {
	errs := validateMetadata(before, after)
	if one := r.kinds[after.GroupVersionKind()]; one != nil {
		errs = append(errs, one.validate(before, after, subresource)...)
	} else {
		errs = append(errs, validateFinalizers(after)...)
	}
	if len(errs) == 0 {
		return nil
	}
	return apierrors.NewInvalid(after.GroupVersionKind().GroupKind(), after.GetName(), errs)
}

// ValidateConverted validates an object that was converted from another version, without its metadata. It first sets the
// defaults in both arguments, as the server does when it reads them from its storage.
func (r *Rules) ValidateConverted(before, after *unstructured.Unstructured, subresource string) field.ErrorList {
	one := r.kinds[after.GroupVersionKind()]
	if one == nil {
		return nil
	}
	if before != nil {
		defaulting.Default(before.Object, one.structural)
	}
	defaulting.Default(after.Object, one.structural)
	return one.validate(before, after, subresource)
}

func validateMetadata(before, after *unstructured.Unstructured) field.ErrorList {
	path := field.NewPath("metadata")
	errs := metadatavalidation.ValidateObjectMetaAccessor(after, after.GetNamespace() != "", metadatavalidation.NameIsDNSSubdomain, path)
	if before != nil {
		errs = append(errs, metadatavalidation.ValidateObjectMetaAccessorUpdate(after, before, path)...)
	}
	return errs
}

// validateFinalizers requires a domain in the finalizers of built-in kinds, except for Kubernetes' own.
func validateFinalizers(object *unstructured.Unstructured) field.ErrorList {
	var errs field.ErrorList
	for i, one := range object.GetFinalizers() {
		known := []string{metav1.FinalizerOrphanDependents, metav1.FinalizerDeleteDependents, string(corev1.FinalizerKubernetes)}
		if !strings.Contains(one, "/") && !slices.Contains(known, one) {
			errs = append(errs, field.Invalid(field.NewPath("metadata", "finalizers").Index(i), one, "must have a domain"))
		}
	}
	return errs
}

func (k *validator) validate(before, after *unstructured.Unstructured, subresource string) field.ErrorList {
	var errs field.ErrorList
	var old any
	var options []cel.Option
	if before == nil {
		errs = validation.ValidateCustomResource(nil, after.Object, k.object)
	} else {
		// Errors in unchanged fields are ignored.
		old = before.Object
		same := common.NewCorrelatedObject(after.Object, before.Object, &model.Structural{Structural: k.structural})
		options = append(options, cel.WithRatcheting(same))
		switch {
		case subresource == "":
			errs = validation.ValidateCustomResourceUpdate(nil, after.Object, before.Object, k.object, validation.WithRatcheting(same))
		case after.Object["status"] != nil:
			errs = validation.ValidateCustomResourceUpdate(field.NewPath("status"), after.Object["status"], before.Object["status"], k.status,
				validation.WithRatcheting(same.Key("status")))
		}
	}
	errs = append(errs, k.validateScale(after, subresource)...)
	if before == nil || len(listtype.ValidateListSetsAndMaps(nil, k.structural, before.Object)) == 0 {
		errs = append(errs, listtype.ValidateListSetsAndMaps(nil, k.structural, after.Object)...)
	}
	if k.rules == nil || hasBlockingError(errs) {
		return errs
	}
	broken, _ := k.rules.Validate(context.Background(), nil, k.structural, after.Object, old, limits.RuntimeCELCostBudget, options...)
	return append(errs, broken...)
}

// validateScale requires replica counts that the scale subresource can return.
func (k *validator) validateScale(object *unstructured.Unstructured, subresource string) field.ErrorList {
	if k.scale == nil {
		return nil
	}
	paths := []string{k.scale.StatusReplicasPath}
	if subresource == "" {
		paths = append(paths, k.scale.SpecReplicasPath)
	}
	var errs field.ErrorList
	for _, path := range paths {
		count, _, err := unstructured.NestedInt64(object.Object, strings.Split(strings.TrimPrefix(path, "."), ".")...)
		if err != nil || count < 0 || count > math.MaxInt32 {
			errs = append(errs, field.Invalid(field.NewPath(path), count, "is not a replica count"))
		}
	}
	return errs
}

// hasBlockingError reports an error after which CEL rules cannot be evaluated.
func hasBlockingError(errs field.ErrorList) bool {
	for _, one := range errs {
		switch one.Type {
		case field.ErrorTypeNotSupported, field.ErrorTypeRequired, field.ErrorTypeTooLong, field.ErrorTypeTooMany, field.ErrorTypeTypeInvalid:
			return true
		}
	}
	return false
}
