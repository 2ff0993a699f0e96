// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// TemplateReader reads a template; it returns nil if none exists.
type TemplateReader func(kind schema.GroupKind, name string) (*unstructured.Unstructured, error)

// NewTemplateReader returns a function that reads templates in a namespace.
func NewTemplateReader(ctx context.Context, c client.Client, namespace string) TemplateReader {
	return func(kind schema.GroupKind, name string) (*unstructured.Unstructured, error) {
		mapping, err := c.RESTMapper().RESTMapping(kind)
		if meta.IsNoMatchError(err) {
			return nil, fmt.Errorf("the management cluster does not serve %s, the kind of template %s; install its provider first", kind, name)
		}
		if err != nil {
			return nil, fmt.Errorf("find kind %s: %w", kind, err)
		}
		template := &unstructured.Unstructured{}
		template.SetGroupVersionKind(mapping.GroupVersionKind)
		err = c.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, template)
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		if err != nil {
			return nil, fmt.Errorf("read %s %s/%s: %w", kind.Kind, namespace, name, err)
		}
		return template, nil
	}
}

// Reference is a field that refers to another object.
type Reference struct {
	From Object
	// Field is the path, with dots.
	Field string
	Kind  schema.GroupKind
	Name  string
}

// referenceFields are the references that users write. The owner of a Machine writes its references.
var referenceFields = [][]string{
	{"spec", "infrastructureRef"}, {"spec", "controlPlaneRef"},
	{"spec", "machineTemplate", "spec", "infrastructureRef"}, {"spec", "machineTemplate", "infrastructureRef"},
	{"spec", "template", "spec", "infrastructureRef"}, {"spec", "template", "spec", "bootstrap", "configRef"},
}

func References(from Object) []Reference {
	var found []Reference
	content := from.Content()
	for _, path := range referenceFields {
		fields, _, _ := unstructured.NestedMap(content, path...)
		if name, _ := fields["name"].(string); name != "" {
			found = append(found, Reference{from, strings.Join(path, "."), ReferenceKind(fields), name})
		}
	}
	if set, ok := from.Object.(*addonsv1.ClusterResourceSet); ok {
		for _, resource := range set.Spec.Resources {
			found = append(found, Reference{from, "spec.resources", schema.GroupKind{Kind: resource.Kind}, resource.Name})
		}
	}
	return found
}

func ReferenceKind(reference map[string]any) schema.GroupKind {
	kind, _ := reference["kind"].(string)
	group, _ := reference["apiGroup"].(string)
	if group == "" {
		apiVersion, _ := reference["apiVersion"].(string)
		group, _, _ = strings.Cut(apiVersion, "/")
	}
	return schema.GroupKind{Group: group, Kind: kind}
}

var DockerMachineTemplateKind = infrav1.GroupVersion.WithKind("DockerMachineTemplate")

var DevMachineTemplateKind = infrav1.GroupVersion.WithKind("DevMachineTemplate")

// ClusterNameOf returns the name of the Cluster that an object belongs to; empty for none.
func ClusterNameOf(object *unstructured.Unstructured) string {
	if object.GroupVersionKind().GroupKind() == ClusterKind.GroupKind() {
		return object.GetName()
	}
	if name, _, _ := unstructured.NestedString(object.Object, "spec", "clusterName"); name != "" {
		return name
	}
	if name := object.GetLabels()[clusterv1.ClusterNameLabel]; name != "" {
		return name
	}
	if strings.HasSuffix(object.GetKind(), clusterv1.TemplateSuffix) && len(object.GetOwnerReferences()) > 1 {
		return "" // it is shared
	}
	for _, owner := range object.GetOwnerReferences() {
		if owner.Kind == ClusterKind.Kind && strings.HasPrefix(owner.APIVersion, clusterv1.GroupVersion.Group+"/") {
			return owner.Name
		}
	}
	return ""
}
