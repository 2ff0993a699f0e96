// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"context"
	"encoding/base64"
	"errors"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/redaction"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
)

// readObjects also learns from the objects that are not selected, because the log of the controllers is about all.
func (c *collector) readObjects(ctx context.Context, learner *redaction.Learner) {
	var all []*unstructured.Unstructured
	namespaces := c.providerNamespaces(ctx)
	visit := func(object *unstructured.Unstructured) {
		learner.LearnObject(object)
		all = append(all, object)
		namespaces.Insert(object.GetNamespace())
	}
	for _, resource := range c.discover(ctx) {
		kind := schema.GroupVersionKind{Group: resource.Group, Version: resource.Version, Kind: resource.Kind}
		err := c.Server.list(ctx, kind, metav1.NamespaceAll, visit)
		if errors.Is(err, errForbidden) && resource.Namespaced {
			for _, namespace := range c.Server.OwnNamespaces {
				if c.miss(resource.Name+" in "+namespace, c.Server.list(ctx, kind, namespace, visit)) {
					c.unlearned[namespace] = true
				}
			}
		} else if c.miss(resource.Name, err) && !errors.Is(err, errForbidden) {
			c.unlearned[""] = true
		}
	}
	for _, namespace := range sets.List(namespaces.Delete("")) {
		for _, kind := range []string{"Secret", "ConfigMap"} {
			err := c.Server.list(ctx, corev1.SchemeGroupVersion.WithKind(kind), namespace, func(object *unstructured.Unstructured) {
				if object.GetLabels()[nodelogs.RequestLabel] == "" {
					learnData(learner, object)
					all = append(all, object)
				}
			})
			if c.miss(kind+"s in "+namespace, err) {
				c.unlearned[namespace] = true
			}
		}
	}
	c.selectObjects(all)
	if c.Namespace != "" {
		namespaces = sets.New(c.Namespace)
	}
	for _, namespace := range sets.List(namespaces) {
		c.miss("events in "+namespace, c.Server.list(ctx, clustertree.EventKind, namespace, func(event *unstructured.Unstructured) {
			c.events = append(c.events, event)
		}))
	}
}

// providerNamespaces may have no object of Cluster API, but they have the credentials that the logs of providers can quote.
func (c *collector) providerNamespaces(ctx context.Context) sets.Set[string] {
	names := sets.New[string]()
	err := c.Server.list(ctx, corev1.SchemeGroupVersion.WithKind("Namespace"), metav1.NamespaceAll, func(namespace *unstructured.Unstructured) {
		if namespace.GetLabels()[clusterv1.ProviderNameLabel] != "" {
			names.Insert(namespace.GetName())
		}
	})
	if !errors.Is(err, errForbidden) && c.miss("the namespaces of providers", err) {
		c.unlearned[""] = true
	}
	return names
}

// discover returns the kinds of Cluster API, of its providers and of Slipway.
func (c *collector) discover(ctx context.Context) (found []metav1.APIResource) {
	var groups metav1.APIGroupList
	if c.miss("objects", c.Server.getJSON(ctx, "/apis", &groups)) {
		c.unlearned[""] = true
	}
	for _, group := range groups.Groups {
		if !strings.HasSuffix("."+group.Name, "."+clusterv1.GroupVersion.Group) && !strings.HasSuffix(group.Name, ".slipway.dev") {
			continue
		}
		// Providers share groups, and not all have the preferred version, which is the first.
		seen := sets.New[string]()
		for _, version := range group.Versions {
			var list metav1.APIResourceList
			if c.miss(version.GroupVersion, c.Server.getJSON(ctx, "/apis/"+version.GroupVersion, &list)) {
				c.unlearned[""] = true
			}
			for _, resource := range list.APIResources {
				if slices.Contains(resource.Verbs, "list") && !seen.Has(resource.Name) {
					seen.Insert(resource.Name)
					resource.Group, resource.Version = group.Name, version.Version
					found = append(found, resource)
				}
			}
		}
	}
	return found
}

// learnData learns the values of a Secret or ConfigMap, and removes them from it.
func learnData(learner *redaction.Learner, object *unstructured.Unstructured) {
	// These are made from other objects, and have many words that logs need.
	owner := metav1.GetControllerOf(object)
	generated := owner != nil && owner.Kind == clustertree.KubeadmConfigKind.Kind || object.GetKind() == "ConfigMap" && object.GetName() == network.ConfigMapName
	for _, field := range []string{"data", "binaryData"} {
		values, _ := object.Object[field].(map[string]any)
		for key, value := range values {
			text, _ := value.(string)
			if decoded, err := base64.StdEncoding.DecodeString(text); err == nil && object.GetKind() == "Secret" {
				text = string(decoded)
			}
			values[key] = plan.Redacted
			if !generated {
				learner.Learn(text)
			}
		}
	}
	learner.LearnObject(object)
}

// selectObjects keeps, for one cluster, also the objects that belong to none, such as Hosts, templates and its class.
func (c *collector) selectObjects(all []*unstructured.Unstructured) {
	shared := sets.New("", c.Namespace)
	selected := func(object *unstructured.Unstructured) bool {
		return c.Namespace == "" || object.GetNamespace() == c.Namespace && (c.Cluster == "" || clustertree.ClusterNameOf(object) == c.Cluster)
	}
	for _, object := range all {
		if selected(object) {
			namespace, _, _ := unstructured.NestedString(object.Object, "spec", "topology", "classRef", "namespace")
			shared.Insert(namespace)
		}
	}
	c.objects = slices.DeleteFunc(all, func(object *unstructured.Unstructured) bool {
		return !selected(object) && (!shared.Has(object.GetNamespace()) || clustertree.ClusterNameOf(object) != "")
	})
}
