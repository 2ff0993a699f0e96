// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"encoding/json"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// missingReference returns the first reference to an object that does not exist; nil if all exist or cannot be read. For a
// MachineSet it checks the MachineDeployment.
func (a Advisor) missingReference(from clustertree.Object) *clustertree.Reference {
	if a.ReadTemplate == nil || from.Kind == clustertree.MachineKind.Kind {
		return nil
	}
	for _, reference := range clustertree.References(a.userManagedObject(from)) {
		if object, err := a.ReadTemplate(reference.Kind, reference.Name); err == nil && object == nil {
			return &reference
		}
	}
	return nil
}

// suggestCreation returns the steps to create the missing object.
func suggestCreation(r clustertree.Reference) []Suggestion {
	namespace := operations.NamespaceFlag(r.From.GetNamespace())
	missing := r.From.String() + " refers to " + r.Kind.Kind + " " + r.Name + " in " + r.Field + ", which does not exist. "
	if manifest := exampleManifest(r); manifest != "" {
		return []Suggestion{
			advice(missing + "Create it, for example:"), run("echo %s | slipway apply --yes -f -", manifest),
			advice("or refer to an existing one:"), run("kubectl get %s%s", strings.ToLower(r.Kind.Kind), namespace),
		}
	}
	return []Suggestion{
		advice(missing + "Create it from its manifest with slipway apply -f FILE, or refer to an existing one:"),
		run("kubectl get %s%s", strings.ToLower(r.Kind.String()), namespace),
	}
}

// exampleManifest returns a manifest of the missing object, like slipway create cluster writes it; empty for kinds that
// the command does not create.
func exampleManifest(r clustertree.Reference) string {
	content := r.From.Content()
	version, _, _ := unstructured.NestedString(content, "spec", "version")
	if version == "" {
		version, _, _ = unstructured.NestedString(content, "spec", "template", "spec", "version")
	}
	if version == "" {
		version = operations.DefaultVersion
	}
	spec := creation.Spec{Namespace: r.From.GetNamespace(), Version: versions.Full(version)}
	var object *unstructured.Unstructured
	switch r.Kind {
	case clustertree.DockerMachineTemplateKind.GroupKind():
		object = creation.MachineTemplateManifest(spec, r.Name)
	case creation.KubeadmConfigTemplateKind.GroupKind():
		object = plan.Intent(creation.KubeadmConfigTemplateKind, creation.ConfigTemplateManifest(spec, r.Name))
	default:
		return ""
	}
	text, err := json.Marshal(object.Object)
	if err != nil {
		return ""
	}
	return string(text)
}
