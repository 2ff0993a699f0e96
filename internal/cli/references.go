// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"encoding/json"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/model/contract"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/clustertree"
)

// objectReference is a field that refers to another object.
type objectReference struct {
	from clustertree.Object
	// field is the path, with dots.
	field string
	kind  schema.GroupKind
	name  string
}

// referenceFields are the references that users write. The owner of a Machine writes its references.
var referenceFields = [][]string{
	{"spec", "infrastructureRef"}, {"spec", "controlPlaneRef"},
	{"spec", "machineTemplate", "spec", "infrastructureRef"}, {"spec", "machineTemplate", "infrastructureRef"},
	{"spec", "template", "spec", "infrastructureRef"}, {"spec", "template", "spec", "bootstrap", "configRef"},
}

func findReferences(from clustertree.Object) []objectReference {
	var found []objectReference
	content := from.Content()
	for _, path := range referenceFields {
		fields, _, _ := unstructured.NestedMap(content, path...)
		if name, _ := fields["name"].(string); name != "" {
			found = append(found, objectReference{from, strings.Join(path, "."), referenceKind(fields), name})
		}
	}
	if set, ok := from.Object.(*addonsv1.ClusterResourceSet); ok {
		for _, resource := range set.Spec.Resources {
			found = append(found, objectReference{from, "spec.resources", schema.GroupKind{Kind: resource.Kind}, resource.Name})
		}
	}
	return found
}

// missingReference returns the first reference to an object that does not exist; nil if all exist or cannot be read. For a
// MachineSet it checks the MachineDeployment.
func (a advisor) missingReference(from clustertree.Object) *objectReference {
	if a.readTemplate == nil || from.Kind == clustertree.MachineKind.Kind {
		return nil
	}
	for _, reference := range findReferences(a.userManagedObject(from)) {
		if object, err := a.readTemplate(reference.kind, reference.name); err == nil && object == nil {
			return &reference
		}
	}
	return nil
}

// suggestCreation returns the steps to create the missing object.
func (r objectReference) suggestCreation() []suggestion {
	namespace := namespaceFlag(r.from.GetNamespace())
	missing := r.from.String() + " refers to " + r.kind.Kind + " " + r.name + " in " + r.field + ", which does not exist. "
	if manifest := r.exampleManifest(); manifest != "" {
		return []suggestion{
			advice(missing + "Create it, for example:"), run("echo %s | kubectl apply --server-side -f -", manifest),
			advice("or refer to an existing one:"), run("kubectl get %s%s", strings.ToLower(r.kind.Kind), namespace),
		}
	}
	return []suggestion{advice(missing + "Create it from its manifest, or refer to an existing one:"), run("kubectl get %s%s", strings.ToLower(r.kind.String()), namespace)}
}

// exampleManifest returns a manifest of the missing object, like slipway create cluster writes it; empty for kinds that
// the command does not create.
func (r objectReference) exampleManifest() string {
	content := r.from.Content()
	version, _, _ := unstructured.NestedString(content, "spec", "version")
	if version == "" {
		version, _, _ = unstructured.NestedString(content, "spec", "template", "spec", "version")
	}
	if version == "" {
		version = defaultKubernetesVersion
	}
	spec := clusterSpec{Namespace: r.from.GetNamespace(), Version: contract.FullVersion(version)}
	var object *unstructured.Unstructured
	switch r.kind {
	case dockerMachineTemplateKind.GroupKind():
		object = machineTemplateManifest(spec, r.name)
	case kubeadmConfigTemplateKind.GroupKind():
		object = plan.Intent(kubeadmConfigTemplateKind, configTemplateManifest(spec, r.name))
	default:
		return ""
	}
	text, err := json.Marshal(object.Object)
	if err != nil {
		return ""
	}
	return string(text)
}
