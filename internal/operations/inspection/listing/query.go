// SPDX-License-Identifier: Apache-2.0

// Package listing selects and watches the objects that slipway get prints, and exports the manifest of a cluster.
package listing

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
)

// Query selects objects of one kind. An empty field selects all.
type Query struct {
	// Empty is a list of the kind, and is not changed.
	Empty     client.ObjectList
	Namespace string
	Labels    labels.Selector
	Names     []string
	// Cluster selects the Machines of a Cluster, or the Hosts that it has claimed.
	Cluster string
}

// List returns the objects as a list of the kind.
func (q Query) List(ctx context.Context, c client.Reader) (client.ObjectList, error) {
	list := q.Empty.DeepCopyObject().(client.ObjectList)
	if err := c.List(ctx, list, &client.ListOptions{Namespace: q.Namespace, LabelSelector: q.Labels}); err != nil {
		return nil, err
	}
	items, err := meta.ExtractList(list)
	if err != nil {
		return nil, err
	}
	return list, meta.SetList(list, slices.DeleteFunc(items, func(item runtime.Object) bool { return !q.matches(item.(client.Object)) }))
}

// Missing returns the names of the query that a list lacks.
func (q Query) Missing(list client.ObjectList) []string {
	items := Items(list)
	return slices.DeleteFunc(slices.Clone(q.Names), func(name string) bool {
		return slices.ContainsFunc(items, func(item client.Object) bool { return item.GetName() == name })
	})
}

func (q Query) matches(object client.Object) bool {
	cluster := ""
	switch typed := object.(type) {
	case *clusterv1.Machine:
		cluster = typed.Spec.ClusterName
	case *hostsv1.Host:
		cluster = ptr.Deref(typed.Spec.Claim, hostsv1.HostClaim{}).Cluster
	}
	return (q.Cluster == "" || q.Cluster == cluster) && (len(q.Names) == 0 || slices.Contains(q.Names, object.GetName()))
}

// Items returns pointers to the objects of a list.
func Items(list client.ObjectList) (items []client.Object) {
	_ = meta.EachListItem(list, func(item runtime.Object) error { // all lists of the API have items
		items = append(items, item.(client.Object))
		return nil
	})
	return items
}
