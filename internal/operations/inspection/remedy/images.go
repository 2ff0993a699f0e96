// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/nodeimages"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// forMissingImage finds the missing image by the type of the condition and the fields of the object.
func (a Advisor) forMissingImage(cause diagnosis.Problem) []Suggestion {
	images, field := a.imagesOfCondition(cause)
	if len(images) == 0 {
		return []Suggestion{advice("provide the image on the host of the container engine, or correct customImage in the template")}
	}
	var steps []Suggestion
	for _, name := range images {
		if build := machineimage.BuildCommand(name); build != "" {
			steps = append(steps, Suggestion{Text: build, Command: true})
		}
	}
	if len(steps) == len(images) {
		return steps
	}
	return append(steps, advice(fmt.Sprintf("provide %s on the host of the container engine (docker pull, docker load), or correct %s", strings.Join(images, " and "), field)))
}

// imagesOfCondition returns the images that the condition can refer to, and the field that names them.
func (a Advisor) imagesOfCondition(cause diagnosis.Problem) (images []string, field string) {
	object := &unstructured.Unstructured{Object: cause.Content()}
	backend := []string{"spec"}
	if cause.Kind == clustertree.DevMachineKind.Kind || cause.Kind == clustertree.DevClusterKind.Kind {
		backend = []string{"spec", "backend", "docker"}
	}
	at := func(path ...string) []string { return append(backend[:len(backend):len(backend)], path...) }
	switch {
	case cause.Kind == clustertree.DockerClusterKind.Kind || cause.Kind == clustertree.DevClusterKind.Kind:
		repository, _, _ := unstructured.NestedString(object.Object, at("loadBalancer", "imageRepository")...)
		tag, _, _ := unstructured.NestedString(object.Object, at("loadBalancer", "imageTag")...)
		return []string{containers.LoadBalancerImage(repository, tag)}, strings.Join(at("loadBalancer"), ".")
	case cause.Condition.Type != infrav1.ContainerProvisionedCondition:
		images, _, _ = unstructured.NestedStringSlice(object.Object, at("preLoadImages")...)
		return images, strings.Join(at("preLoadImages"), ".")
	}
	path := nodeimages.Path(object)
	name, _, _ := unstructured.NestedString(object.Object, path...)
	if name == "" {
		for _, machine := range a.Tree.Machines {
			if infra := a.Tree.InfraMachines[machine.Name]; infra != nil && infra.GetUID() == cause.GetUID() {
				name = containers.NodeImage(machine.Spec.Version)
			}
		}
	}
	if name == "" {
		return nil, ""
	}
	return []string{name}, strings.Join(path, ".")
}
