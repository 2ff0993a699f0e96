// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"context"
	"fmt"
	"slices"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
)

var (
	resourceSetKind = addonsv1.GroupVersion.WithKind("ClusterResourceSet")
	apiServiceKind  = schema.GroupVersionKind{Group: "apiregistration.k8s.io", Version: "v1", Kind: "APIService"}
)

// copyAddonSecrets replaces the placeholders of the Secrets that ClusterResourceSets name. One that cannot be read is left out of its set.
func (s *Simulator) copyAddonSecrets(ctx context.Context, source Source, copied *CopyResult) {
	for _, set := range apistore.TypedObjects[addonsv1.ClusterResourceSet](s.Store, resourceSetKind) {
		readable := slices.DeleteFunc(slices.Clone(set.Spec.Resources), func(ref addonsv1.ResourceRef) bool {
			key := client.ObjectKey{Namespace: set.Namespace, Name: ref.Name}
			if known := s.Store.Find(secretKind.GroupKind(), key); ref.Kind != secretKind.Kind || known == nil || known.Object["type"] != nil {
				return false
			}
			secret := &unstructured.Unstructured{}
			secret.SetGroupVersionKind(secretKind)
			if err := source.Reader.Get(ctx, key, secret); err != nil {
				copied.addNote("Secret %s of ClusterResourceSet %s was not read (%s), so this plan ignores its manifests.", key, set.Name, err)
				return true
			}
			s.Store.Load(secret)
			return false
		})
		if len(readable) < len(set.Spec.Resources) {
			s.Store.MustModify(s.Store.Find(resourceSetKind.GroupKind(), client.ObjectKeyFromObject(set)), "", func(content map[string]any) {
				_ = unstructured.SetNestedField(content, toJSONValue(readable), "spec", "resources") // the set has a spec
			})
		}
	}
}

// original is the real cluster behind a copied one. Manifests can have any kind, so their kinds and objects are read on demand.
type original struct {
	// client is only read; nil if the cluster does not answer.
	client client.Client
	scopes map[schema.GroupVersionKind]scope
	looked map[apistore.Query]bool
}

// scope is a result of IsObjectNamespaced.
type scope struct {
	namespaced bool
	err        error
}

// workloadClient serves the kinds of a workload cluster, which differ from the management cluster's.
type workloadClient struct {
	trackingClient
	cluster *workloadCluster
}

func (c workloadClient) IsObjectNamespaced(object runtime.Object) (bool, error) {
	kind, err := c.GroupVersionKindFor(object)
	if err != nil {
		return false, err
	}
	from := c.cluster.original
	if from != nil && from.client != nil {
		known, asked := from.scopes[kind]
		if !asked {
			known.namespaced, known.err = from.client.IsObjectNamespaced(object)
			from.scopes[kind] = known
		}
		if !meta.IsNoMatchError(known.err) {
			return known.namespaced, known.err
		}
		return c.scopeByDefinition(kind)
	}
	switch {
	case kind == definitionKind.WithVersion("v1") || kind == apiServiceKind:
		return false, nil
	case clientgoscheme.Scheme.Recognizes(kind) && kind.Group != definitionKind.Group: // Helm's library registers v1beta1, which no cluster serves
		return c.Store.IsObjectNamespaced(object)
	}
	namespaced, err := c.scopeByDefinition(kind)
	if err != nil && from != nil {
		if note := fmt.Sprintf("Workload cluster %s is assumed to serve %s.", c.cluster.key, kind.GroupKind()); !slices.Contains(c.simulator.Notes, note) {
			c.simulator.Notes = append(c.simulator.Notes, note)
		}
		return true, nil
	}
	return namespaced, err
}

// scopeByDefinition looks at the CRDs that the simulation has applied.
func (c workloadClient) scopeByDefinition(kind schema.GroupVersionKind) (namespaced bool, err error) {
	c.simulator.recordRead(c.Store, apistore.Query{Kind: definitionKind})
	for _, definition := range c.All(definitionKind) {
		spec, _ := definition.Object["spec"].(map[string]any)
		names, _ := spec["names"].(map[string]any)
		versions, _ := spec["versions"].([]any)
		servesVersion := func(item any) bool {
			version, _ := item.(map[string]any)
			return version["name"] == kind.Version && version["served"] == true
		}
		if spec["group"] == kind.Group && names["kind"] == kind.Kind && slices.ContainsFunc(versions, servesVersion) {
			return spec["scope"] == string(apiextensionsv1.NamespaceScoped), nil
		}
	}
	return false, &meta.NoKindMatchError{GroupKind: kind.GroupKind(), SearchedVersions: []string{kind.Version}}
}

// Get copies the name of a manifest's object at the first look, because the strategy ApplyOnce skips existing objects.
func (c workloadClient) Get(ctx context.Context, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
	if metadata, ok := into.(*metav1.PartialObjectMetadata); ok && c.cluster.original != nil {
		from, kind := c.cluster.original, metadata.GroupVersionKind()
		query := apistore.Query{Kind: kind.GroupKind(), Name: key}
		if known, asked := from.scopes[kind]; asked && known.err == nil && !from.looked[query] && c.Find(query.Kind, key) == nil {
			found := metadata.DeepCopy()
			if err := from.client.Get(ctx, key, found); err == nil {
				name := metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name, UID: found.UID, ResourceVersion: found.ResourceVersion}
				existing := &unstructured.Unstructured{Object: map[string]any{"metadata": toJSONValue(name)}}
				existing.SetGroupVersionKind(kind)
				c.Load(existing)
			} else if client.IgnoreNotFound(err) != nil {
				return err
			}
			from.looked[query] = true
		}
	}
	return c.trackingClient.Get(ctx, key, into, options...)
}
