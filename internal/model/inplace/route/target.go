// SPDX-License-Identifier: Apache-2.0

// Package route decides whether a change reaches a Machine in place, and starts its update.
package route

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

// Target has everything about a Machine that a rollout changes. It can contain secrets.
type Target struct {
	Version        string `json:"version,omitempty"`
	FailureDomain  string `json:"failureDomain,omitempty"`
	Bootstrap      Part   `json:"bootstrap"`
	Infrastructure Part   `json:"infrastructure"`
}

// Part is an object that a Machine refers to. The zero value is none.
type Part struct {
	APIVersion string `json:"apiVersion,omitempty"`
	Kind       string `json:"kind,omitempty"`
	// Template and Revision identify the source of the spec. The configuration of a control plane has none.
	Template string         `json:"template,omitempty"`
	Revision string         `json:"revision,omitempty"`
	Spec     map[string]any `json:"spec,omitempty"`
}

// GroupKind returns the kind of the object.
func (p Part) GroupKind() schema.GroupKind {
	return schema.FromAPIVersionAndKind(p.APIVersion, p.Kind).GroupKind()
}

var configKind = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")

// ConfigPart returns the Part for a configuration without a template.
func ConfigPart(spec bootstrapv1.KubeadmConfigSpec) Part {
	content, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(&spec) // an API type
	return Part{APIVersion: bootstrapv1.GroupVersion.String(), Kind: configKind.Kind, Spec: content}
}

// Config returns the spec of a KubeadmConfig.
func (p Part) Config() (spec bootstrapv1.KubeadmConfigSpec, err error) {
	err = runtime.DefaultUnstructuredConverter.FromUnstructured(p.Spec, &spec)
	return spec, err
}

// PartOf returns the Part of an object, which may be nil. It shares the spec with the object.
func PartOf(object *contract.Object) Part {
	if object == nil {
		return Part{}
	}
	spec, _ := object.Object["spec"].(map[string]any)
	annotations := object.GetAnnotations()
	return Part{
		APIVersion: object.GetAPIVersion(), Kind: object.GetKind(), Spec: spec,
		Template: annotations[clusterv1.TemplateClonedFromNameAnnotation], Revision: annotations[contract.TemplateRevisionAnnotation],
	}
}

// Parts returns an object and its successor from a template, without the fields that its provider has added. As in any rollout, an
// edit of the template that made the object changes nothing.
func Parts(object, template *contract.Object, revision string) (from, to Part) {
	from = PartOf(object)
	if template == nil {
		return from, Part{}
	}
	to = Part{APIVersion: template.GetAPIVersion(), Kind: contract.ClonedKind(template.GroupVersionKind()).Kind, Template: template.GetName(), Revision: revision}
	to.Spec, _, _ = unstructured.NestedMap(template.Object, "spec", "template", "spec")
	if object != nil {
		if image, updated := object.GetAnnotations()[inplace.ImageAnnotation]; updated {
			from = from.withImage(image)
		}
		from.Spec = maps.Clone(from.Spec)
		for field := range Added(object, to) {
			delete(from.Spec, field)
		}
	}
	if from.GroupKind() == to.GroupKind() && (from.Template == to.Template || from.Template == "") {
		return from, from
	}
	return from, to
}

// Added returns the fields that the provider has added to the spec of an infrastructure machine, such as the ID of an instance.
func Added(object *contract.Object, stated Part) map[string]any {
	added := map[string]any{}
	for field, value := range PartOf(object).Spec {
		if _, found := stated.Spec[field]; !found && isAdded(object, field) {
			added[field] = value
		}
	}
	return added
}

func isAdded(object *contract.Object, field string) bool {
	switch kind := object.GroupVersionKind().GroupKind(); {
	case field == "providerID", kind == hostKind && field == "claim":
		return true
	case kind == configKind.GroupKind(), builtInFields[kind] != nil:
		return false
	}
	for _, entry := range object.GetManagedFields() {
		var fields map[string]map[string]json.RawMessage
		ofOwner := strings.HasPrefix(entry.Manager, "slipway") || strings.HasPrefix(entry.Manager, "capi-")
		parsed := ofOwner && entry.FieldsV1 != nil && json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) == nil
		if parsed && fields["f:spec"]["f:"+field] != nil {
			return false
		}
	}
	return len(object.GetManagedFields()) > 0
}

// ID is the same before and after the objects have their new specs, in which the API server sets defaults.
func (t Target) ID() string {
	t.Infrastructure.Spec, t.Infrastructure.APIVersion, t.Bootstrap.APIVersion = nil, "", ""
	if t.Bootstrap.Template != "" {
		t.Bootstrap.Spec = nil
	}
	return digest(t)
}

func digest(values ...any) string {
	raw, _ := json.Marshal(values) // decoded from JSON
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:5])
}
