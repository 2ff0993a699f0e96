// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// topologyObjects are a Cluster, its workers and health checks, and the other objects of its topology.
type topologyObjects []*unstructured.Unstructured

// Names are replaced only where the controllers put them. Elsewhere, as in a variable, a name is a value like any other.
var (
	referencePaths = [][]string{
		{"spec", "infrastructureRef"}, {"spec", "controlPlaneRef"}, {"spec", "machineTemplate", "spec", "infrastructureRef"},
		{"spec", "machineTemplate", "infrastructureRef"}, {"spec", "template", "spec", "infrastructureRef"},
		{"spec", "template", "spec", "bootstrap", "configRef"},
	}
	labelPaths = [][]string{
		{"metadata", "labels"}, {"spec", "selector", "matchLabels"}, {"spec", "template", "metadata", "labels"},
		{"spec", "machineTemplate", "metadata", "labels"},
	}
)

// fingerprint is the same for Clusters whose objects differ only in names, UIDs, times and endpoints. Any other field counts, also one that
// is unknown here. It is empty if an object refers to one outside the topology.
func (o topologyObjects) fingerprint(cluster *clusterv1.Cluster) string {
	all := []any{len(cluster.Name)} // long names are shortened
	for _, object := range o {
		content := apistore.CopyForChange(object).Object
		if !o.replaceNames(content) {
			return ""
		}
		dropHistory(content)
		delete(mapAt(content, "spec"), "controlPlaneEndpoint")
		if record, found := fixed.Of(object); found {
			asSpecified := record.Endpoint == cluster.Spec.ControlPlaneEndpoint
			mapAt(content, "metadata", "annotations")[fixed.Annotation] = []any{record.Network, record.Label, asSpecified}
		}
		if ref := cluster.Spec.ControlPlaneRef; object.GetKind() == ref.Kind && topology.SpecHash(object) != "" {
			mapAt(content, "metadata", "annotations")[topology.SpecHashAnnotation] = true // it covers names, and the spec itself is compared
		}
		all = append(all, content)
	}
	text, err := json.Marshal(all)
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(bytes.ReplaceAll(text, []byte(`{\"uid\":\"`+cluster.UID+`\"}`), nil)) // the owner in the keys of managed fields
	return string(sum[:])
}

// replaceNames puts the positions of objects in place of their names. It returns false if a reference has no target.
func (o topologyObjects) replaceNames(content map[string]any) bool {
	replace := func(fields map[string]any, field string, kind any) bool {
		name, _ := fields[field].(string)
		at := slices.IndexFunc(o, func(object *unstructured.Unstructured) bool {
			return object.GetKind() == kind && object.GetName() == name
		})
		if at >= 0 {
			fields[field] = at
			if fields["uid"] == string(o[at].GetUID()) {
				fields["uid"] = at
			}
		}
		return at >= 0
	}
	metadata := mapAt(content, "metadata")
	replace(metadata, "name", content["kind"])
	for _, owner := range mapsIn(metadata["ownerReferences"]) {
		replace(owner, "name", owner["kind"])
	}
	for _, path := range labelPaths {
		replace(mapAt(content, path...), clusterv1.ClusterNameLabel, clusterv1.ClusterKind)
	}
	if content["apiVersion"] == clusterv1.GroupVersion.String() {
		replace(mapAt(content, "spec"), "clusterName", clusterv1.ClusterKind)
		replace(mapAt(content, "spec", "template", "spec"), "clusterName", clusterv1.ClusterKind)
	}
	for _, path := range referencePaths {
		if ref := mapAt(content, path...); ref != nil && !replace(ref, "name", ref["kind"]) {
			return false
		}
	}
	return true
}

// dropHistory removes when and in which order an object was written, and the texts that only repeat its names.
func dropHistory(content map[string]any) {
	metadata, status := mapAt(content, "metadata"), mapAt(content, "status")
	delete(metadata, "resourceVersion")
	delete(metadata, "creationTimestamp")
	for _, name := range []string{topology.ReplacesAnnotation, clusterv1.OriginAnnotation, corev1.LastAppliedConfigAnnotation} {
		delete(mapAt(metadata, "annotations"), name)
	}
	managers := map[string]any{}
	for _, entry := range mapsIn(metadata["managedFields"]) {
		if entry["subresource"] != statusSubresource {
			managers[fmt.Sprintln(entry["manager"], entry["operation"], entry["apiVersion"], entry["subresource"])] = entry["fieldsV1"]
		}
	}
	metadata["managedFields"] = managers
	delete(status, "selector")
	for _, parent := range []map[string]any{status, mapAt(status, "deprecated", "v1beta1")} {
		list, _ := parent["conditions"].([]any)
		for _, condition := range mapsIn(list) {
			delete(condition, "lastTransitionTime")
			delete(condition, "message")
		}
		slices.SortStableFunc(list, func(a, b any) int { return strings.Compare(conditionType(a), conditionType(b)) })
	}
}

func conditionType(condition any) string {
	fields, _ := condition.(map[string]any)
	name, _ := fields["type"].(string)
	return name
}

// mapAt returns nil if there is no map at the path.
func mapAt(content map[string]any, path ...string) map[string]any {
	for _, field := range path {
		content, _ = content[field].(map[string]any)
	}
	return content
}

func mapsIn(list any) (found []map[string]any) {
	items, _ := list.([]any)
	for _, item := range items {
		if fields, ok := item.(map[string]any); ok {
			found = append(found, fields)
		}
	}
	return found
}

var (
	// commonBuiltin matches the builtins that follow from a fingerprint.
	commonBuiltin = regexp.MustCompile(`builtin\.\w+\.(version|replicas|class|topologyName|namespace|topology|network)\b`)
	// anyData matches a dot or $ without a field, through which a template can reach all builtins.
	anyData = regexp.MustCompile(`(?s)\{\{.*[.$][\s)|}]`)
)

// readsIdentity reports whether the patches of a class may depend on names or UIDs.
func readsIdentity(class *clusterv1.ClusterClass) bool {
	var texts []string
	for _, patch := range class.Spec.Patches {
		texts = append(texts, patch.EnabledIf)
		for _, definition := range patch.Definitions {
			for _, operation := range definition.JSONPatches {
				if from := operation.ValueFrom; from != nil {
					texts = append(texts, from.Variable, from.Template)
				}
			}
		}
	}
	return topology.HasExternalPatches(class) || slices.ContainsFunc(texts, func(text string) bool {
		return strings.Contains(commonBuiltin.ReplaceAllString(text, ""), "builtin") || anyData.MatchString(text)
	})
}
