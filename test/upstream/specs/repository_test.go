// SPDX-License-Identifier: Apache-2.0

package specs

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/cluster-api/test/framework/clusterctl"
	utilyaml "sigs.k8s.io/cluster-api/util/yaml"

	"github.com/slipway-project/slipway/deploy/network"
)

// writeRepository gives clusterctl the templates of the module, and returns the path of its configuration.
func (s *suite) writeRepository(t *testing.T, n needs) string {
	metadata := clusterctl.Files{SourcePath: filepath.Join(moduleDir, "e2e/data/shared/main/metadata.yaml"), TargetName: "metadata.yaml"}
	// The providers are built in, so they have no components.
	versions := []clusterctl.ProviderVersionSource{{Name: moduleVersion(), Type: clusterctl.URLSource, Value: os.DevNull, Files: []clusterctl.Files{metadata}}}
	s.config.Providers = []clusterctl.ProviderConfig{
		{Name: "cluster-api", Type: "CoreProvider", Versions: versions},
		{Name: "kubeadm", Type: "BootstrapProvider", Versions: versions},
		{Name: "kubeadm", Type: "ControlPlaneProvider", Versions: versions},
		{Name: "docker", Type: "InfrastructureProvider", Versions: versions},
	}
	folder := filepath.Join(s.artifacts, "repository")
	config := clusterctl.CreateRepository(s.ctx, clusterctl.CreateRepositoryInput{RepositoryFolder: folder, E2EConfig: s.config})

	sources, err := filepath.Glob(filepath.Join(moduleDir, "e2e/data/infrastructure-docker/main/cluster*"))
	must(t, err)
	for _, source := range sources {
		file := strings.TrimSuffix(filepath.Base(source), ".yaml")
		original := s.readTemplate(t, source)
		objects, err := utilyaml.ToUnstructured([]byte(original))
		must(t, err)
		for i := range objects {
			s.adaptObject(file, &objects[i])
			if n.edit != nil {
				n.edit(file, &objects[i])
			}
		}
		if n.likeClusterAPI && strings.HasPrefix(file, "cluster-template") {
			objects = slices.Insert(objects, 0, unstructured.Unstructured{Object: map[string]any{
				"apiVersion": "config.slipway.dev/v1alpha1", "kind": "ClusterSettings", "metadata": map[string]any{"name": "${CLUSTER_NAME}"},
				"spec": map[string]any{"clusterName": "${CLUSTER_NAME}", "behavior": "ClusterAPI"},
			}})
		}
		text, err := utilyaml.FromUnstructured(objects)
		must(t, err, os.WriteFile(filepath.Join(folder, "infrastructure-docker", moduleVersion(), file+".yaml"), restoreQuotes(original, text), 0o600))
	}
	return config
}

var quotedVariable = regexp.MustCompile(`(?m): "(\$\{[^"]+\})"$`)

// restoreQuotes keeps a variable with a value such as 1 a string. YAML needs no quotes for it before its expansion.
func restoreQuotes(original string, rewritten []byte) []byte {
	text := string(rewritten) + "\n"
	for _, match := range quotedVariable.FindAllStringSubmatch(original, -1) {
		text = strings.ReplaceAll(text, ": "+match[1]+"\n", match[0]+"\n")
	}
	return []byte(text)
}

// readTemplate reads a file, a kustomization, or a folder with one for each step.
func (m management) readTemplate(t *testing.T, source string) string {
	if filepath.Ext(source) == ".yaml" {
		text, err := os.ReadFile(source)
		must(t, err)
		return string(text)
	}
	steps, err := filepath.Glob(filepath.Join(source, "step*"))
	must(t, err)
	if len(steps) == 0 {
		return m.kustomize(t, source)
	}
	var parts []string
	for _, step := range steps {
		parts = append(parts, m.kustomize(t, step))
	}
	return strings.Join(parts, "---\n")
}

func (m management) kustomize(t *testing.T, folder string) string {
	return m.succeed(t, kubectl, "kustomize", "--load-restrictor", "LoadRestrictionsNone", folder)
}

// adaptObject replaces the parts that come from a registry: the pod network and the images.
func (m management) adaptObject(file string, object *unstructured.Unstructured) {
	if object.Object["data"] == "${CNI_RESOURCES}" {
		object.Object["data"] = map[string]any{"resources": network.Manifest()}
	}
	if object.GetKind() == "ClusterClass" && strings.HasPrefix(file, "clusterclass-quick-start") {
		m.appendImagePatch(mapAt(object.Object, "spec"))
	}
	for _, spec := range []map[string]any{mapAt(object.Object, "spec"), mapAt(object.Object, "spec", "template", "spec")} {
		// The only mount is the engine's socket, which only a cluster that manages itself needs.
		docker := mapAt(spec, "backend", "docker")
		delete(docker, "extraMounts")
		delete(spec, "extraMounts")
		if docker != nil && m.inMemory && strings.HasPrefix(file, "cluster-template") {
			spec["backend"] = memoryBackend()
		}
	}
}

func memoryBackend() map[string]any { return map[string]any{"inMemory": map[string]any{}} }

// appendImagePatch adds a last patch to a class, because its other patches and the test extension name kind's images.
func (m management) appendImagePatch(class map[string]any) {
	var definitions []any
	define := func(template map[string]any, resource string, match any, field, value string) {
		reference := mapAt(template, "templateRef")
		if reference == nil {
			reference = mapAt(template, "ref") // v1beta1
		}
		patch := map[string]any{"op": "add", "path": "/spec/template/spec/backend/docker/" + field, "valueFrom": map[string]any{"template": value}}
		if m.inMemory {
			patch = map[string]any{"op": "add", "path": "/spec/template/spec/backend", "value": memoryBackend()}
		}
		selector := map[string]any{"apiVersion": reference["apiVersion"], "kind": reference["kind"], "matchResources": map[string]any{resource: match}}
		definitions = append(definitions, map[string]any{"selector": selector, "jsonPatches": []any{patch}})
	}
	const image = "slipway/node:{{ .builtin.%s.version }}"
	define(mapAt(class, "infrastructure"), "infrastructureCluster", true, "loadBalancer", "imageRepository: slipway")
	define(mapAt(class, "controlPlane", "machineInfrastructure"), "controlPlane", true, "customImage", fmt.Sprintf(image, "controlPlane"))
	for _, kind := range []string{"machineDeployment", "machinePool"} {
		workers, _ := mapAt(class, "workers")[kind+"s"].([]any)
		for _, worker := range workers {
			template := mapAt(worker, "infrastructure")
			if template == nil {
				template = mapAt(worker, "template", "infrastructure") // v1beta1
			}
			define(template, kind+"Class", map[string]any{"names": []any{mapAt(worker)["class"]}}, "customImage", fmt.Sprintf(image, kind))
		}
	}
	patches, _ := class["patches"].([]any)
	class["patches"] = append(patches, map[string]any{"name": "localImages", "definitions": definitions})
}

// mapAt returns no copy, and nil if the path has no map.
func mapAt(value any, path ...string) map[string]any {
	found, _ := value.(map[string]any)
	for _, key := range path {
		found, _ = found[key].(map[string]any)
	}
	return found
}
