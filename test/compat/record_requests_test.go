// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/restmapper"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy"
)

// requestsInput has commands.txt, the files of its commands, and kinds.yaml.
const requestsInput = requestsFolder + "/input"

// candidates are groups of similar requests. A recording keeps the first of each group that the program accepts.
type candidates map[string][]request

func (c candidates) add(group string, requests ...request) {
	c[group] = append(c[group], requests...)
}

// recordRequests derives requests from the recorded objects and from manifests, runs the commands, and saves all that succeed.
func (m *management) recordRequests(recorded []unstructured.Unstructured, archive string) {
	m.Helper()
	groups, err := restmapper.GetAPIGroupResources(m.discovery())
	m.must(err)
	all, mapper := candidates{}, restmapper.NewDiscoveryRESTMapper(groups) // the client's mapper has only the versions that it has used
	for _, object := range recorded {
		if isGuarded(object) {
			m.addRequestsFor(all, mapper, object)
		}
	}
	m.addCreations(all, mapper)
	accepted := acceptedRequests{Requests: m.firstAccepted(all)}
	m.createsEachKind(accepted.Requests)

	inside := m.TempDir()
	m.must(errors.Join(os.CopyFS(inside, os.DirFS(requestsInput)), os.CopyFS(filepath.Dir(m.home), os.DirFS(requestsInput))))
	for line := range strings.Lines(string(readFile(m.T, filepath.Join(requestsInput, "commands.txt")))) {
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		if err := m.run(line); err != nil {
			m.Logf("not recorded: %v", err)
			continue
		}
		accepted.Commands = append(accepted.Commands, line)
	}
	m.Logf("accepted %d of %d requests, and %d commands", len(accepted.Requests), len(all), len(accepted.Commands))
	m.must(os.WriteFile(filepath.Join(inside, requestsInside), []byte(asJSON(accepted)), 0o644))
	m.must(pack(inside, archive))
}

// isGuarded selects Slipway's kinds, and the objects of Kubernetes that belong to users or configure Slipway.
func isGuarded(object unstructured.Unstructured) bool {
	ofKubernetes := strings.HasPrefix(cmp.Or(object.GetNamespace(), object.GetName()), "kube-") && !strings.HasPrefix(object.GetName(), "slipway")
	return isOurs(object) || slices.Contains([]string{"Namespace", "Secret", "ConfigMap"}, object.GetKind()) && !ofKubernetes
}

// addRequestsFor adds the deletion of an object, the creation of a copy, and its edits, in each served version.
func (m *management) addRequestsFor(all candidates, mapper meta.RESTMapper, recorded unstructured.Unstructured) {
	m.Helper()
	mappings, err := mapper.RESTMappings(recorded.GroupVersionKind().GroupKind())
	m.must(err)
	for _, mapping := range mappings {
		object := &unstructured.Unstructured{}
		object.SetGroupVersionKind(mapping.GroupVersionKind)
		m.must(m.client.Get(m.Context(), client.ObjectKeyFromObject(&recorded), object))
		name, collection := object.GetKind()+" "+path.Join(object.GetNamespace(), object.GetName()), pathOf(mapping, object.GetNamespace())
		own, ofKind := path.Join(collection, object.GetName()), mapping.GroupVersionKind.String()
		// Guards get the other versions converted to the stored one, so these need only a few requests.
		isStored, ofSituation := mapping.GroupVersionKind == recorded.GroupVersionKind(), ofKind
		if isStored {
			ofSituation += situationOf(object)
		}
		all.add(ofSituation+"delete", request{Name: "delete " + name, Method: http.MethodDelete, Path: own})
		all.add(ofSituation+"copy", request{Name: "create a copy of " + name, Method: http.MethodPost, Path: collection, Body: bodyOf(copyOf(object))})
		for _, one := range editsOf(object) {
			patch := request{Name: one.name + " of " + name, Method: http.MethodPatch, Path: path.Join(own, one.subresource), Body: bodyOf(one.patch)}
			switch group := withoutIndexes(one.name); {
			case isStored && object.GetKind() == clusterv1.ClusterKind:
				byHand := patch
				byHand.Manager = "kubectl-patch" // some policies refuse its edits, and only warn other tools
				all.add(ofSituation+group, byHand, patch)
			case !one.isDetail:
				all.add(ofSituation+group, patch)
			case isStored:
				all.add(ofKind+group, patch)
			}
		}
	}
}

// situationOf is equal for objects that guards cannot distinguish by Slipway's labels and annotations. Each Namespace and each
// Cluster has its own, because their guards also read other objects.
func situationOf(object *unstructured.Unstructured) string {
	if slices.Contains([]string{"Namespace", "Cluster"}, object.GetKind()) {
		return string(object.GetUID())
	}
	names := slices.AppendSeq(slices.Collect(maps.Keys(object.GetLabels())), maps.Keys(object.GetAnnotations()))
	return listOf(slices.DeleteFunc(names, func(name string) bool { return !qualified.MatchString(name) }))
}

func pathOf(mapping *meta.RESTMapping, namespace string) string {
	parts := []string{"/apis", mapping.Resource.GroupVersion().String()}
	if mapping.Resource.Group == "" {
		parts[0] = "/api"
	}
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		parts = append(parts, "namespaces", cmp.Or(namespace, metav1.NamespaceDefault))
	}
	return path.Join(append(parts, mapping.Resource.Resource)...)
}

func bodyOf(value any) json.RawMessage { return json.RawMessage(asJSON(value)) }

// copyOf returns the manifest of an object under another name.
func copyOf(object *unstructured.Unstructured) map[string]any {
	copied := &unstructured.Unstructured{Object: maps.Clone(object.Object)}
	delete(copied.Object, "status")
	delete(copied.Object, "metadata")
	copied.SetName("copy")
	copied.SetLabels(object.GetLabels())
	copied.SetAnnotations(object.GetAnnotations())
	return copied.Object
}

// addCreations adds the objects of the examples, and of the manifests that have the kinds without recorded objects.
func (m *management) addCreations(all candidates, mapper meta.RESTMapper) {
	m.Helper()
	files := []string{filepath.Join(classesFolder, "clusters.yaml"), filepath.Join(requestsInput, "kinds.yaml")}
	m.must(filepath.WalkDir(filepath.Join(root, "examples"), func(file string, _ fs.DirEntry, err error) error {
		if filepath.Ext(file) == ".yaml" {
			files = append(files, file)
		}
		return err
	}))
	for _, file := range files {
		for _, object := range readObjects(m.T, file) {
			kind := object.GroupVersionKind()
			if !isOurs(*object) {
				continue
			}
			mapping, err := mapper.RESTMapping(kind.GroupKind(), kind.Version)
			if meta.IsNoMatchError(err) { // a kind of another provider
				continue
			}
			m.must(err)
			object.SetNamespace("")
			name := fmt.Sprintf("create %s %s of %s", kind.Kind, object.GetName(), filepath.Base(file))
			all.add(file+name, request{Name: name, Method: http.MethodPost, Path: pathOf(mapping, ""), Body: bodyOf(object.Object)})
		}
	}
}

func (m *management) firstAccepted(all candidates) []request {
	api, groups := m.api(), slices.Collect(maps.Values(all))
	accepted := make([]request, len(groups))
	inParallel(len(groups), func(i int) {
		if at := slices.IndexFunc(groups[i], func(one request) bool { return m.send(api, one) == nil }); at >= 0 {
			accepted[i] = groups[i][at]
		}
	})
	slices.SortFunc(accepted, func(a, b request) int { return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Name, b.Name)) })
	return slices.DeleteFunc(accepted, func(one request) bool { return one.Name == "" })
}

// createsEachKind keeps a new kind from staying without requests.
func (m *management) createsEachKind(requests []request) {
	m.Helper()
	created := map[string]bool{}
	for _, one := range requests {
		if one.Method == http.MethodPost {
			var header metav1.TypeMeta
			m.must(json.Unmarshal(one.Body, &header))
			created[header.Kind] = true
		}
	}
	definitions, err := deploy.CRDs()
	m.must(err)
	for _, one := range definitions {
		if !created[one.Spec.Names.Kind] {
			m.Errorf("no accepted request creates a %s: add one to %s/kinds.yaml", one.Spec.Names.Kind, requestsInput)
		}
	}
}
