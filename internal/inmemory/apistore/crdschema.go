// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"sync"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/managedfields"
	"k8s.io/kube-openapi/pkg/validation/spec"
)

// crdSchema is the schema of one version of a CRD. It never changes.
type crdSchema struct {
	// fields is the schema as in the CRD, and defaults has its parts that contain defaults.
	fields, defaults map[string]any
	// converter refuses unknown fields.
	converter managedfields.TypeConverter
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

// parsedSchemas holds a crdSchema by the hash of its kind and text, because each forecast has a new store with the same CRDs.
var parsedSchemas sync.Map

func parseSchema(kind schema.GroupVersionKind, written *apiextensionsv1.JSONSchemaProps) (parsed crdSchema, err error) {
	raw, err := json.Marshal(written)
	if err != nil {
		return parsed, err
	}
	hash := sha256.Sum256(append([]byte(kind.String()), raw...))
	if known, ok := parsedSchemas.Load(hash); ok {
		return known.(crdSchema), nil
	}
	if err := json.Unmarshal(raw, &parsed.fields); err != nil {
		return parsed, err
	}
	parsed.defaults = onlyDefaults(parsed.fields)
	if parsed.converter, err = newTypeConverter(kind, raw); err == nil {
		parsedSchemas.Store(hash, parsed)
	}
	return parsed, err
}

func newTypeConverter(kind schema.GroupVersionKind, raw []byte) (managedfields.TypeConverter, error) {
	model, metadata := &spec.Schema{}, &spec.Schema{}
	if err := json.Unmarshal([]byte(metadataSchema), metadata); err != nil {
		return nil, fmt.Errorf("read the schema of metadata: %w", err)
	}
	if err := json.Unmarshal(raw, model); err != nil {
		return nil, err
	}
	if model.Properties == nil {
		model.Properties = map[string]spec.Schema{}
	}
	model.Properties["metadata"] = *spec.RefSchema("#/definitions/" + metadataModel)
	for _, field := range []string{"apiVersion", "kind"} {
		model.Properties[field] = *spec.StringProperty()
	}
	model.AddExtension("x-kubernetes-group-version-kind", []any{map[string]any{"group": kind.Group, "version": kind.Version, "kind": kind.Kind}})
	name := fmt.Sprintf("%s.%s.%s", kind.Group, kind.Version, kind.Kind)
	return managedfields.NewTypeConverter(map[string]*spec.Schema{metadataModel: metadata, name: model}, false)
}
