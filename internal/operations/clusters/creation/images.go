// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// NodeImages returns the images of the machines of a class, if all machines are containers.
func NodeImages(objects topology.Objects, version string) (names []string, inContainers bool) {
	templates := []*unstructured.Unstructured{objects.ControlPlaneMachines}
	for _, workers := range objects.Workers {
		templates = append(templates, workers.Infrastructure)
	}
	for _, template := range templates {
		if template == nil {
			continue
		}
		path := []string{"spec", "template", "spec", "customImage"}
		switch template.GetKind() {
		case "DevMachineTemplate":
			path = []string{"spec", "template", "spec", "backend", "docker", "customImage"}
		case "DevMachinePool":
			path = []string{"spec", "backend", "docker", "customImage"}
		case "DockerMachinePool":
			path = []string{"spec", "template", "customImage"}
		case "DockerMachineTemplate":
		default:
			return nil, false // machines of another provider
		}
		image, _, _ := unstructured.NestedString(template.Object, path...)
		if image == "" {
			image = containers.NodeImage(version)
		}
		if !slices.Contains(names, image) {
			names = append(names, image)
		}
	}
	return names, true
}
