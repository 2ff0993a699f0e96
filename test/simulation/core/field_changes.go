// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

// fieldChange changes one field of an object.
type fieldChange struct {
	// description names the field and the change. It contains no list index, so that equal fields of
	// two list elements have the same description.
	description string
	edit        func(object *unstructured.Unstructured)
}

// applyTo returns a changed copy as an API server would return it: with a new resource version, and
// with a new generation if the spec changed or the deletion started.
func (v fieldChange) applyTo(object *unstructured.Unstructured) *unstructured.Unstructured {
	after := apistore.CopyForChange(object)
	v.edit(after)
	if version, err := strconv.ParseUint(object.GetResourceVersion(), 10, 64); err == nil {
		after.SetResourceVersion(strconv.FormatUint(version+1, 10))
	}
	specChanged := !strings.HasPrefix(v.description, "metadata") && !strings.HasPrefix(v.description, "status")
	deleted := after.GetDeletionTimestamp() != nil && object.GetDeletionTimestamp() == nil
	if (specChanged || deleted) && object.GetGeneration() > 0 {
		after.SetGeneration(object.GetGeneration() + 1)
	}
	return after
}

// fieldChanges returns one change for each field: existing fields are changed and removed, missing
// fields of the schema are set. The schema may be nil.
func fieldChanges(object *unstructured.Unstructured, schema *apiextensionsv1.JSONSchemaProps) []fieldChange {
	v := &fieldChanger{object: object}
	v.addMetadata()
	for _, part := range slices.Sorted(maps.Keys(object.Object)) {
		if part == "metadata" || part == "apiVersion" || part == "kind" {
			continue
		}
		v.addValue([]any{part}, object.Object[part], propertySchema(schema, part))
	}
	if schema != nil {
		for _, part := range []string{"spec", "status"} {
			if _, exists := object.Object[part]; !exists {
				v.addMissing([]any{part}, propertySchema(schema, part))
			}
		}
	}
	return v.changes
}

// fieldChanger collects the changes of one object.
type fieldChanger struct {
	object  *unstructured.Unstructured
	changes []fieldChange
}

func (v *fieldChanger) add(field string, change func(object *unstructured.Unstructured)) {
	v.changes = append(v.changes, fieldChange{description: field, edit: change})
}

// knownAnnotations have a meaning for our controllers. Each has a value that takes effect.
var knownAnnotations = map[string]string{
	clusterv1.PausedAnnotation: "", clusterv1.ManagedByAnnotation: "somebody", clusterv1.DeleteMachineAnnotation: "yes",
	clusterv1.MachineSkipRemediationAnnotation: "", clusterv1.RemediateMachineAnnotation: "", clusterv1.DisableMachineCreateAnnotation: "true",
	clusterv1.ExcludeNodeDrainingAnnotation: "", clusterv1.ExcludeWaitForNodeVolumeDetachAnnotation: "",
	clusterv1.MachineCertificatesExpiryDateAnnotation: "2026-02-02T00:00:00Z", clusterv1.MachineSetSkipPreflightChecksAnnotation: "All",
	clusterv1.RevisionAnnotation: "7", clusterv1.DesiredReplicasAnnotation: "7", clusterv1.AutoscalerMinSizeAnnotation: "4", clusterv1.AutoscalerMaxSizeAnnotation: "5",
	clusterv1.PreDrainDeleteHookAnnotationPrefix + "/somebody": "", clusterv1.PreTerminateDeleteHookAnnotationPrefix + "/somebody": "",
	controlplanev1.PreTerminateHookCleanupAnnotation: "", controlplanev1.SkipCoreDNSAnnotation: "", controlplanev1.SkipKubeProxyAnnotation: "",
	controlplanev1.RemediationInProgressAnnotation: "{}", controlplanev1.RemediationForAnnotation: "{}", controlplanev1.InitializedAnnotation: "",
	bootstrapv1.HoldJoinAnnotation: "", clusterv1.TemplateClonedFromNameAnnotation: "another", clusterv1.TemplateClonedFromGroupKindAnnotation: "Another.example.org",
}

func (v *fieldChanger) addMetadata() {
	v.addStringMap("metadata.labels", v.object.GetLabels(), map[string]string{clusterv1.MachineControlPlaneLabel: "", clusterv1.ClusterNameLabel: "another"}, (*unstructured.Unstructured).SetLabels)
	v.addStringMap("metadata.annotations", v.object.GetAnnotations(), knownAnnotations, (*unstructured.Unstructured).SetAnnotations)
	for i, owner := range v.object.GetOwnerReferences() {
		change := func(what string, change func(owners []metav1.OwnerReference) []metav1.OwnerReference) {
			v.add("metadata.ownerReferences["+owner.Kind+"] "+what, func(object *unstructured.Unstructured) {
				SetOwnerReferences(object, change(object.GetOwnerReferences()))
			})
		}
		change("removed", func(owners []metav1.OwnerReference) []metav1.OwnerReference { return slices.Delete(owners, i, i+1) })
		change("has another UID", func(owners []metav1.OwnerReference) []metav1.OwnerReference { owners[i].UID = "another"; return owners })
		change("controller flag changed", func(owners []metav1.OwnerReference) []metav1.OwnerReference {
			controls := owners[i].Controller == nil || !*owners[i].Controller
			owners[i].Controller = &controls
			return owners
		})
	}
	for i, finalizer := range v.object.GetFinalizers() {
		v.add("metadata.finalizers["+finalizer+"] removed", func(object *unstructured.Unstructured) {
			SetFinalizers(object.Object, slices.Delete(object.GetFinalizers(), i, i+1))
		})
	}
	v.add("metadata.uid changed", func(object *unstructured.Unstructured) { object.SetUID("another") })
	if v.object.GetDeletionTimestamp() != nil {
		return
	}
	now := metav1.NewTime(Epoch)
	v.add("metadata.deletionTimestamp set", func(object *unstructured.Unstructured) { object.SetDeletionTimestamp(&now) })
	v.add("metadata.deletionTimestamp set, with the orphan finalizer", func(object *unstructured.Unstructured) {
		object.SetDeletionTimestamp(&now)
		SetFinalizers(object.Object, append(object.GetFinalizers(), metav1.FinalizerOrphanDependents))
	})
}

// addStringMap changes labels or annotations.
func (v *fieldChanger) addStringMap(field string, existing, additions map[string]string, set func(*unstructured.Unstructured, map[string]string)) {
	change := func(key, what string, change func(map[string]string)) {
		v.add(fmt.Sprintf("%s[%s] %s", field, key, what), func(object *unstructured.Unstructured) {
			texts := maps.Clone(existing)
			if texts == nil {
				texts = map[string]string{}
			}
			change(texts)
			set(object, texts)
		})
	}
	for _, key := range slices.Sorted(maps.Keys(existing)) {
		change(key, "removed", func(texts map[string]string) { delete(texts, key) })
		change(key, "changed", func(texts map[string]string) { texts[key] = changedText(existing[key]) })
	}
	for _, key := range slices.Sorted(maps.Keys(additions)) {
		if _, set := existing[key]; !set {
			change(key, "set", func(texts map[string]string) { texts[key] = additions[key] })
		}
	}
}

// addValue changes the value at a path and everything below it.
func (v *fieldChanger) addValue(path []any, value any, schema *apiextensionsv1.JSONSchemaProps) {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			v.addValue(append(slices.Clone(path), name), value[name], propertySchema(schema, name))
		}
		if schema != nil {
			for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
				if _, exists := value[name]; !exists {
					v.addMissing(append(slices.Clone(path), name), propertySchema(schema, name))
				}
			}
		}
	case []any:
		var items *apiextensionsv1.JSONSchemaProps
		if schema != nil && schema.Items != nil {
			items = schema.Items.Schema
		}
		for i := range value {
			v.addSet(path, "has one element fewer", slices.Delete(slices.Clone(value), i, i+1))
			v.addValue(append(slices.Clone(path), i), value[i], items)
		}
	case string:
		if slices.Contains([]string{"True", "False", "Unknown"}, value) {
			for _, status := range []string{"True", "False", "Unknown"} {
				if status != value {
					v.addSet(path, "is "+status, status)
				}
			}
			return
		}
		v.addSet(path, "changed", changedText(value))
	case bool:
		v.addSet(path, "changed", !value)
	case int64:
		v.addSet(path, "changed", value+1)
	case float64:
		v.addSet(path, "changed", value+1)
	}
	if _, element := path[len(path)-1].(int); !element {
		v.addSet(path, "removed", nil)
	}
}

// addMissing sets a missing field, including its subfields.
func (v *fieldChanger) addMissing(path []any, schema *apiextensionsv1.JSONSchemaProps) {
	if value := sampleValue(schema, 0); value != nil {
		v.addSet(path, "set", value)
	}
}

func (v *fieldChanger) addSet(path []any, what string, value any) {
	v.add(pathString(path)+" "+what, func(object *unstructured.Unstructured) { setPath(object.Object, path, value) })
}

// setPath sets a value in a JSON tree. All parents must exist.
func setPath(tree any, path []any, value any) {
	switch step := path[0].(type) {
	case string:
		fields, _ := tree.(map[string]any)
		switch {
		case len(path) > 1:
			setPath(fields[step], path[1:], value)
		case value == nil:
			delete(fields, step)
		default:
			fields[step] = value
		}
	case int:
		list, _ := tree.([]any)
		if len(path) > 1 {
			setPath(list[step], path[1:], value)
			return
		}
		list[step] = value
	}
}

func pathString(path []any) string {
	var out strings.Builder
	for _, step := range path {
		switch step := step.(type) {
		case string:
			if out.Len() > 0 {
				out.WriteString(".")
			}
			out.WriteString(step)
		default:
			out.WriteString("[]")
		}
	}
	return out.String()
}

// changedText returns another text of the same format.
func changedText(text string) string {
	if at, err := time.Parse(time.RFC3339, text); err == nil {
		return at.Add(time.Hour).Format(time.RFC3339)
	}
	if number, err := strconv.Atoi(text); err == nil {
		return strconv.Itoa(number + 1)
	}
	switch text {
	case OldVersion:
		return NewVersion
	case NewVersion:
		return OldVersion
	}
	return text + "x"
}

func propertySchema(schema *apiextensionsv1.JSONSchemaProps, name string) *apiextensionsv1.JSONSchemaProps {
	if schema == nil {
		return nil
	}
	if found, exists := schema.Properties[name]; exists {
		return &found
	}
	if schema.AdditionalProperties != nil {
		return schema.AdditionalProperties.Schema
	}
	return nil
}

// maxSampleDepth limits the nesting of sample values.
const maxSampleDepth = 2

// sampleValue returns a valid value for a schema, or nil if there is none worth testing.
func sampleValue(schema *apiextensionsv1.JSONSchemaProps, depth int) any {
	if schema == nil || depth > maxSampleDepth {
		return nil
	}
	switch schema.Type {
	case "string":
		switch {
		case len(schema.Enum) > 0:
			return strings.Trim(string(schema.Enum[len(schema.Enum)-1].Raw), `"`)
		case schema.Format == "date-time":
			return Epoch.Add(time.Hour).Format(time.RFC3339)
		default:
			return "sample"
		}
	case "boolean":
		return true
	case "integer":
		return int64(1)
	case "object":
		fields := map[string]any{}
		for _, name := range slices.Sorted(maps.Keys(schema.Properties)) {
			if value := sampleValue(propertySchema(schema, name), depth+1); value != nil {
				fields[name] = value
			}
		}
		return fields
	case "array":
		if schema.Items == nil {
			return nil
		}
		if value := sampleValue(schema.Items.Schema, depth+1); value != nil {
			return []any{value}
		}
	}
	return nil
}
