// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
)

const (
	// revisionAnnotation on an object of an add-on has its name and the hash of its manifest.
	revisionAnnotation = "slipway.dev/addon-revision"
	// nodesAnnotation on the Pods of an add-on has the oldest version of the Nodes. It restarts them with the images of an upgrade in place.
	nodesAnnotation = "slipway.dev/nodes-version"

	defaultClassAnnotation = "storageclass.kubernetes.io/is-default-class"
)

var images = map[string][]string{
	addons.Policies: {network.PoliciesImage}, addons.Storage: {manifests.StorageImage, manifests.BusyboxImage},
	addons.LoadBalancer: {manifests.LoadBalancerImage}, addons.Metrics: {manifests.MetricsImage, network.PoliciesImage},
}

// releases are the usual places of the projects' charts. Helm adopts an existing object only if it names the release.
var releases = map[string]types.NamespacedName{
	addons.LoadBalancer: {Namespace: "metallb-system", Name: "metallb"},
	addons.Metrics:      {Namespace: metav1.NamespaceSystem, Name: "metrics-server"},
}

// parsed has the objects of each add-on, and of the network without policies. Callers must not change them.
var parsed = sync.OnceValue(func() map[string][]*unstructured.Unstructured {
	all := map[string][]*unstructured.Unstructured{addons.Policies: parse(network.WithPolicies()), addons.Network: parse(network.WithoutPolicies())}
	for _, name := range addons.Optional {
		all[name] = parse(manifests.Manifest(name))
	}
	return all
})

// manifestOf returns the objects of an add-on, or of addons.Network.
func (a addon) manifestOf(name string) []*unstructured.Unstructured {
	if a.Agents.OwnsMounts {
		return parse(network.WithAllMounts(name == addons.Policies))
	}
	return parsed()[name]
}

func parse(text string) (objects []*unstructured.Unstructured) {
	content, err := manifest.Read([]byte(text))
	if err != nil {
		panic(fmt.Sprintf("read an embedded manifest: %v", err))
	}
	for _, object := range content.Objects {
		objects = append(objects, object.Unstructured)
	}
	return objects
}

func pool(ranges []addons.Range, hostnames []string) []*unstructured.Unstructured {
	var texts []string
	for _, one := range ranges {
		texts = append(texts, one.String())
	}
	return parse(manifests.Pool(texts, hostnames))
}

// kindsOf returns the kinds of an add-on in the order of its manifest.
func kindsOf(name string) (kinds []schema.GroupVersionKind) {
	objects := parsed()[name]
	if name == addons.LoadBalancer {
		// Removal is in reverse order. Without its pool, a running controller would erase the addresses that another one gives.
		objects = slices.Concat(pool(nil, nil), objects, nodeObjects())
	}
	for _, object := range objects {
		if kind := object.GroupVersionKind(); !slices.Contains(kinds, kind) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

func identity(object metav1.Object) string {
	return object.GetNamespace() + "/" + object.GetName() + "@"
}

// complete returns a copy of an object as this cluster should have it.
func (a addon) complete(object *unstructured.Unstructured) *unstructured.Unstructured {
	object = object.DeepCopy()
	set := func(value string, path ...string) { _ = unstructured.SetNestedField(object.Object, value, path...) } // the parents are maps
	set(a.name, "metadata", "labels", addons.Label)
	switch kind := object.GetKind(); {
	case addons.Shared(kind):
		set("Helm", "metadata", "labels", "app.kubernetes.io/managed-by")
		set(releases[a.name].Name, "metadata", "annotations", "meta.helm.sh/release-name")
		set(releases[a.name].Namespace, "metadata", "annotations", "meta.helm.sh/release-namespace")
	case kind == addons.ClassKind.Kind && (a.Rival != "" || a.HasVolumes):
		set("false", "metadata", "annotations", defaultClassAnnotation)
	case runsPods(kind) && a.name != addons.Policies:
		set(a.version, "spec", "template", "metadata", "annotations", nodesAnnotation)
	}
	content, _ := json.Marshal(object.Object) // it was decoded from YAML
	set(fmt.Sprintf("%s%.8x", identity(object), sha256.Sum256(content)), "metadata", "annotations", revisionAnnotation)
	return object
}
