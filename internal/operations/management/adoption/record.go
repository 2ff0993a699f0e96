// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
)

// name is that of the record and of the fence. The controllers' policy for writes keeps them from changing a ConfigMap of this name, which
// matters because Undo writes its contents as an administrator.
const name = "slipway-adopt"

const phaseKey, contentKey = "phase", "record.json.gz"

// Phases of an adoption. Slipway's controllers start only in phaseAdopted.
const (
	phaseSwitching = "Switching"
	phaseAdopted   = "Adopted"
	phaseReturning = "Returning"
)

// record has the state before the adoption. It is one ConfigMap, so that it is complete or missing.
type record struct {
	Managers []Manager `json:"managers"`
	// CRDs are replaced; Webhooks and the entries of clusterctl's Inventory are deleted.
	CRDs      []*unstructured.Unstructured `json:"crds"`
	Webhooks  []*unstructured.Unstructured `json:"webhooks"`
	Inventory []*unstructured.Unstructured `json:"inventory"`
	// Created are the objects of Slipway that did not exist, except CRDs: their deletion would delete users' objects.
	Created []reference `json:"created"`

	// phase is empty until the record is stored.
	phase           string
	resourceVersion string
}

type reference struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Namespace  string `json:"namespace,omitempty"`
	Name       string `json:"name"`
}

func referenceTo(kind schema.GroupVersionKind, object client.Object) reference {
	return reference{kind.GroupVersion().String(), kind.Kind, object.GetNamespace(), object.GetName()}
}

func referenceOf(object *unstructured.Unstructured) reference {
	return referenceTo(object.GroupVersionKind(), object)
}

func (r reference) String() string {
	return r.Kind + " " + strings.TrimPrefix(r.Namespace+"/"+r.Name, "/")
}

func (r reference) object() *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": r.APIVersion, "kind": r.Kind}}
	object.SetNamespace(r.Namespace)
	object.SetName(r.Name)
	return object
}

// get returns nil if the object does not exist.
func (r reference) get(ctx context.Context, c client.Reader) (*unstructured.Unstructured, error) {
	object := r.object()
	if err := c.Get(ctx, client.ObjectKeyFromObject(object), object); apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read %s: %w", r, err)
	}
	return object, nil
}

func (r reference) delete(ctx context.Context, c client.Writer) error {
	if err := c.Delete(ctx, r.object()); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete %s: %w", r, err)
	}
	return nil
}

// recordable removes the fields that the server sets.
func recordable(objects ...*unstructured.Unstructured) []*unstructured.Unstructured {
	var copies []*unstructured.Unstructured
	for _, object := range objects {
		object = object.DeepCopy()
		delete(object.Object, "status")
		for _, field := range []string{"uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"} {
			unstructured.RemoveNestedField(object.Object, "metadata", field)
		}
		copies = append(copies, object)
	}
	return copies
}

var recordReference = reference{"v1", "ConfigMap", metav1.NamespaceSystem, name}

// readRecord returns nil if there is none.
func readRecord(ctx context.Context, c client.Reader) (*record, error) {
	stored := &corev1.ConfigMap{}
	if err := c.Get(ctx, client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: name}, stored); apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, fmt.Errorf("read %s: %w", recordReference, err)
	}
	r := &record{phase: stored.Data[phaseKey], resourceVersion: stored.ResourceVersion}
	content, err := gzip.NewReader(bytes.NewReader(stored.BinaryData[contentKey]))
	if err == nil {
		err = json.NewDecoder(content).Decode(r)
	}
	if err == nil && (len(r.Managers) == 0 || r.phase == "") {
		err = errors.New("it is incomplete")
	}
	if err != nil {
		return nil, fmt.Errorf("%s is no record of slipway adopt (%w); restore it from a backup", recordReference, err)
	}
	return r, nil
}

// save fails if another command has changed the record since it was read.
func (r *record) save(ctx context.Context, c client.Writer, phase string) error {
	var content bytes.Buffer
	compressor := gzip.NewWriter(&content)
	if err := errors.Join(json.NewEncoder(compressor).Encode(r), compressor.Close()); err != nil {
		return fmt.Errorf("encode %s: %w", recordReference, err)
	}
	stored := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: name, ResourceVersion: r.resourceVersion},
		Data:       map[string]string{phaseKey: phase}, BinaryData: map[string][]byte{contentKey: content.Bytes()},
	}
	var err error
	if r.resourceVersion == "" {
		err = c.Create(ctx, stored, operations.FieldOwner)
	} else {
		err = c.Update(ctx, stored, operations.FieldOwner)
	}
	if apierrors.IsConflict(err) || apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("another slipway adopt has changed %s; run one at a time", recordReference)
	} else if err != nil {
		return fmt.Errorf("write %s: %w", recordReference, err)
	}
	r.phase, r.resourceVersion = phase, stored.ResourceVersion
	return nil
}
