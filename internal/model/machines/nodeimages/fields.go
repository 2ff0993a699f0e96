// SPDX-License-Identifier: Apache-2.0

// Package nodeimages finds the node images in the objects of machines, and derives the images and templates of other versions.
package nodeimages

import (
	"fmt"
	"regexp"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/versions"
)

// TemplatePath is the field of a DockerMachineTemplate with the node image.
var TemplatePath = []string{"spec", "template", "spec", "customImage"}

// Path returns the field with the node image of a machine, a machine template or a pool; nil for machines without containers and for
// unsupported kinds.
func Path(object *unstructured.Unstructured) []string {
	has := func(path ...string) bool {
		_, found, _ := unstructured.NestedFieldNoCopy(object.Object, path...)
		return found
	}
	switch kind := object.GetKind(); {
	case object.GroupVersionKind().Group != infrav1.GroupVersion.Group:
	case kind == "DockerMachineTemplate":
		return TemplatePath
	case kind == "DockerMachine":
		return []string{"spec", "customImage"}
	case kind == infrav1.DockerMachinePoolKind:
		return []string{"spec", "template", "customImage"}
	case kind == "DevMachineTemplate" && !has("spec", "template", "spec", "backend", "inMemory"):
		return []string{"spec", "template", "spec", "backend", "docker", "customImage"}
	case kind == "DevMachine" && !has("spec", "backend", "inMemory"), kind == infrav1.DevMachinePoolKind && has("spec", "backend", "docker"):
		return []string{"spec", "backend", "docker", "customImage"}
	}
	return nil
}

// Custom returns the image at Path; empty if the machines use the image of their version, or none.
func Custom(object *unstructured.Unstructured) string {
	image, _, _ := unstructured.NestedString(object.Object, Path(object)...)
	return image
}

// NamesVersion reports whether a text contains a release, as in node:v1.36.8 or ubuntu-kube-1-36-8.
func NamesVersion(text, version string) bool {
	release, err := versions.Parse(version)
	if err != nil {
		return false
	}
	return regexp.MustCompile(fmt.Sprintf(`(^|[^0-9.])%d[-._]%d[-._]%d($|[^0-9])`, release.Major(), release.Minor(), release.Patch())).MatchString(text)
}
