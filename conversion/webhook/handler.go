// SPDX-License-Identifier: Apache-2.0

package webhook

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"

	admissionv1 "k8s.io/api/admission/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/apistore/rules"
	"github.com/slipway-project/slipway/conversion"
)

// maxRequestBytes is far above two objects of the largest size. The API server sends the objects of a list one by one.
const maxRequestBytes = 64 << 20

type handler struct {
	converter *conversion.Converter
	// rules are compiled at the first write of a kind in v1beta1, which most management clusters never see.
	rules    map[schema.GroupKind]func() (*rules.Rules, error)
	versions conversion.Versions
}

// Handler serves both webhooks for Slipway's CRDs.
func Handler(crds []*apiextensionsv1.CustomResourceDefinition, versions conversion.Versions) http.Handler {
	h := &handler{converter: conversion.New(crds), rules: map[schema.GroupKind]func() (*rules.Rules, error){}, versions: versions}
	for _, crd := range crds {
		h.rules[schema.GroupKind{Group: crd.Spec.Group, Kind: crd.Spec.Names.Kind}] = sync.OnceValues(func() (*rules.Rules, error) {
			return rules.New([]*apiextensionsv1.CustomResourceDefinition{crd})
		})
	}
	mux := http.NewServeMux()
	mux.Handle("POST "+convertPath, reviewHandler(h.convert))
	mux.Handle("POST "+validatePath, reviewHandler(h.validate))
	return mux
}

// reviewHandler answers with the review of the request. respond returns false for a review without a request.
func reviewHandler[Review any](respond func(*Review) bool) http.HandlerFunc {
	return func(w http.ResponseWriter, request *http.Request) {
		var review Review
		if err := json.NewDecoder(http.MaxBytesReader(w, request.Body, maxRequestBytes)).Decode(&review); err != nil {
			http.Error(w, "read the review: "+err.Error(), http.StatusBadRequest)
			return
		}
		if !respond(&review) {
			http.Error(w, "the review has no request", http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(review) // the API server reports a broken answer
	}
}

func (h *handler) convert(review *apiextensionsv1.ConversionReview) bool {
	request := review.Request
	if request == nil {
		return false
	}
	response := &apiextensionsv1.ConversionResponse{UID: request.UID, Result: metav1.Status{Status: metav1.StatusSuccess}}
	review.Request, review.Response = nil, response
	_, version, _ := strings.Cut(request.DesiredAPIVersion, "/")
	for _, raw := range request.Objects {
		_, converted, err := h.decodeAndConvert(raw, version)
		if err != nil {
			response.ConvertedObjects, response.Result = nil, metav1.Status{Status: metav1.StatusFailure, Message: err.Error()}
			break
		}
		response.ConvertedObjects = append(response.ConvertedObjects, runtime.RawExtension{Object: converted})
	}
	return true
}

func (h *handler) decodeAndConvert(raw runtime.RawExtension, version string) (given, converted *unstructured.Unstructured, err error) {
	given = &unstructured.Unstructured{}
	if err := given.UnmarshalJSON(raw.Raw); err != nil {
		return nil, nil, fmt.Errorf("decode an object: %w", err)
	}
	converted, err = h.converter.Convert(given, version, h.versions)
	return given, converted, err
}

func (h *handler) validate(review *admissionv1.AdmissionReview) bool {
	request := review.Request
	if request == nil {
		return false
	}
	warnings, refusal := h.check(request)
	review.Request, review.Response = nil, &admissionv1.AdmissionResponse{UID: request.UID, Allowed: refusal == nil, Warnings: warnings}
	if refusal != nil {
		review.Response.Result = &refusal.ErrStatus
	}
	return true
}

// check applies the rules of the stored version to a write, and names the fields as the client wrote them.
func (h *handler) check(request *admissionv1.AdmissionRequest) (warnings []string, refusal *apierrors.StatusError) {
	after, storedAfter, err := h.decodeAndConvert(request.Object, conversion.Stored)
	var before, storedBefore *unstructured.Unstructured
	if err == nil && len(request.OldObject.Raw) > 0 {
		before, storedBefore, err = h.decodeAndConvert(request.OldObject, conversion.Stored)
	}
	if err != nil {
		return nil, apierrors.NewBadRequest(err.Error())
	}
	kind := after.GroupVersionKind().GroupKind()
	compiled, err := h.rules[kind]()
	if err != nil {
		return nil, apierrors.NewInternalError(err)
	}
	errs := compiled.ValidateConverted(storedBefore, storedAfter, request.SubResource)
	for _, one := range errs {
		one.Field = conversion.OldPath(kind.Kind, one.Field)
	}
	if request.SubResource == "" {
		errs = append(errs, h.converter.Check(before, after)...)
	}
	if len(errs) > 0 {
		return nil, apierrors.NewInvalid(kind, after.GetName(), errs)
	}
	return conversion.Warnings(before, after), nil
}
