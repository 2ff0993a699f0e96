// SPDX-License-Identifier: Apache-2.0

package clusterresourceset

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// BindingSnapshot is the input of a plan for the resources of a Cluster.
type BindingSnapshot struct {
	Now     time.Time
	Cluster *clusterv1.Cluster
	// Sets are the ClusterResourceSets that select the Cluster, sorted by name.
	Sets []*addonsv1.ClusterResourceSet
	// Binding is nil until a resource is recorded.
	Binding *addonsv1.ClusterResourceSetBinding
	// Contents are the contents by "Kind/name", except for resources that were applied once and for all.
	Contents map[string]Content
	// ConnectionError explains why the workload cluster cannot be reached; empty if it can. Connecting is true
	// if an event announces the connection.
	ConnectionError string
	Connecting      bool
	// Lookups has the state of each content's objects in the workload cluster, by "Kind/name", for the
	// resources up to the next one to apply. LookupErrors has the errors instead.
	Lookups      map[string][]Lookup
	LookupErrors map[string]string
	LastFailure  *plan.Failure
}

// Lookup is the state of an object in the workload cluster.
type Lookup struct {
	Exists bool
	// Yields is true for an object of Slipway's add-ons that the user's copy replaces, also with the strategy ApplyOnce.
	Yields bool
	// Addon is the add-on that writes the object, if any, at its ResourceVersion.
	Addon, ResourceVersion string
	// Namespaced objects without a namespace are created in "default".
	Namespaced bool
	// UnknownKind is true if the workload cluster does not serve the kind (yet).
	UnknownKind bool
}

// SetSnapshot is the input of a plan for a ClusterResourceSet.
type SetSnapshot struct {
	Now time.Time
	Set *addonsv1.ClusterResourceSet
	// Clusters are selected by the set. AllClusters has the names of all Clusters in its namespace.
	Clusters    []*clusterv1.Cluster
	AllClusters []string
	Bindings    []*addonsv1.ClusterResourceSetBinding
	// Contents are the contents of all its resources, without the objects.
	Contents    map[string]Content
	LastFailure *plan.Failure
}

func observeBinding(ctx context.Context, reader engine.Reader, key engine.Key) (BindingSnapshot, error) {
	snapshot := BindingSnapshot{
		Now: reader.Now(), LastFailure: reader.LastFailure(), Contents: map[string]Content{}, Lookups: map[string][]Lookup{}, LookupErrors: map[string]string{},
	}
	cluster := &clusterv1.Cluster{}
	if err := reader.Get(ctx, key, cluster); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Cluster = cluster
	sets := &addonsv1.ClusterResourceSetList{}
	if err := reader.List(ctx, sets, client.InNamespace(key.Namespace)); err != nil {
		return snapshot, fmt.Errorf("list ClusterResourceSets: %w", err)
	}
	for i := range sets.Items {
		if sets.Items[i].DeletionTimestamp == nil && selects(&sets.Items[i], cluster) {
			snapshot.Sets = append(snapshot.Sets, &sets.Items[i])
		}
	}
	// The cache returns lists in any order, but plans apply resources in this order.
	slices.SortFunc(snapshot.Sets, func(a, b *addonsv1.ClusterResourceSet) int { return strings.Compare(a.Name, b.Name) })
	binding := &addonsv1.ClusterResourceSetBinding{}
	switch err := reader.Get(ctx, key, binding); {
	case err == nil:
		snapshot.Binding = binding
	case !apierrors.IsNotFound(err):
		return snapshot, fmt.Errorf("read ClusterResourceSetBinding: %w", err)
	}
	if !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false) || cluster.DeletionTimestamp != nil {
		return snapshot, nil
	}
	return snapshot, observePending(ctx, reader, &snapshot)
}

// observePending reads the resources to apply and looks them up in the workload cluster. It sends no request
// there if there are none.
func observePending(ctx context.Context, reader engine.Reader, snapshot *BindingSnapshot) error {
	for _, set := range snapshot.Sets {
		for _, ref := range set.Spec.Resources {
			if appliedOnce(set, resourceBinding(snapshot.Binding, set.Name, ref)) {
				continue
			}
			content, err := readContent(ctx, reader, set.Namespace, ref)
			if err != nil {
				return err
			}
			snapshot.Contents[resourceID(ref)] = content
		}
	}
	state := newBindingState(*snapshot)
	if len(state.pending) == 0 || restore.ReplacesData(snapshot.Cluster) {
		return nil
	}
	workloads := reader.Workloads()
	if workloads == nil {
		snapshot.ConnectionError, snapshot.Connecting = "this process does not connect to workload clusters", true
		return nil
	}
	workload, err := workloads.Writer(ctx, client.ObjectKeyFromObject(snapshot.Cluster))
	if err != nil {
		snapshot.ConnectionError, snapshot.Connecting = err.Error(), errors.Is(err, engine.ErrNotConnected)
		return nil
	}
	for _, resource := range state.due() {
		err := lookUpResource(ctx, workload, snapshot, resource)
		var noResponse *url.Error
		switch {
		case err == nil:
		case errors.As(err, &noResponse):
			// Every other request would time out as well.
			snapshot.ConnectionError = err.Error()
			return nil
		default:
			snapshot.LookupErrors[resourceID(resource.ref)] = err.Error()
		}
		if len(resourceActions(newBindingState(*snapshot), resource)) > 0 {
			return nil // the others follow later
		}
	}
	return nil
}

func lookUpResource(ctx context.Context, workload client.Client, snapshot *BindingSnapshot, resource resource) error {
	var lookups []Lookup
	for _, object := range resource.content.Objects {
		lookup, err := lookUpObject(ctx, workload, object)
		if err != nil {
			return err
		}
		lookups = append(lookups, lookup)
	}
	snapshot.Lookups[resourceID(resource.ref)] = lookups
	return nil
}

func lookUpObject(ctx context.Context, workload client.Client, object *unstructured.Unstructured) (Lookup, error) {
	namespaced, err := workload.IsObjectNamespaced(object)
	if meta.IsNoMatchError(err) {
		return Lookup{UnknownKind: true}, nil
	}
	if err != nil {
		return Lookup{}, fmt.Errorf("look up kind %s: %w", object.GetKind(), err)
	}
	lookup := Lookup{Namespaced: namespaced}
	existing := &metav1.PartialObjectMetadata{}
	existing.SetGroupVersionKind(object.GroupVersionKind())
	err = workload.Get(ctx, client.ObjectKeyFromObject(withNamespace(object, lookup)), existing)
	switch {
	case err == nil:
		lookup.Exists, lookup.Yields = true, addons.Yields(object.GetKind(), existing)
		lookup.Addon, lookup.ResourceVersion = existing.Labels[addons.Label], existing.ResourceVersion
	case !apierrors.IsNotFound(err):
		return Lookup{}, fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return lookup, nil
}

func readContent(ctx context.Context, reader engine.Reader, namespace string, ref addonsv1.ResourceRef) (Content, error) {
	key := engine.Key{Namespace: namespace, Name: ref.Name}
	data := map[string][]byte{}
	var err error
	switch addonsv1.ClusterResourceSetResourceKind(ref.Kind) {
	case addonsv1.SecretClusterResourceSetResourceKind:
		secret := &corev1.Secret{}
		if err = reader.APIReader().Get(ctx, key, secret); err == nil && secret.Type != addonsv1.ClusterResourceSetSecretType {
			return Content{Reason: addonsv1.WrongSecretTypeReason, Problem: fmt.Sprintf("Secret %s has the type %q; only %q is taken", key, secret.Type, addonsv1.ClusterResourceSetSecretType)}, nil
		}
		data = secret.Data
	default:
		configMap := &corev1.ConfigMap{}
		err = reader.APIReader().Get(ctx, key, configMap)
		for name, text := range configMap.Data {
			data[name] = []byte(text)
		}
		for name, raw := range configMap.BinaryData {
			data[name] = raw
		}
	}
	if apierrors.IsNotFound(err) {
		return Content{Reason: addonsv1.NotAppliedReason, Problem: fmt.Sprintf("%s %s does not exist; create it", ref.Kind, key)}, nil
	}
	if err != nil {
		return Content{}, fmt.Errorf("read %s %s: %w", ref.Kind, key, err)
	}
	content := parseContent(data)
	if content.Problem != "" {
		content.Problem = fmt.Sprintf("%s %s: %s", ref.Kind, key, content.Problem)
	}
	return content, nil
}

func observeSet(ctx context.Context, reader engine.Reader, key engine.Key) (SetSnapshot, error) {
	snapshot := SetSnapshot{Now: reader.Now(), LastFailure: reader.LastFailure(), Contents: map[string]Content{}}
	set := &addonsv1.ClusterResourceSet{}
	if err := reader.Get(ctx, key, set); err != nil {
		return snapshot, client.IgnoreNotFound(err)
	}
	snapshot.Set = set
	clusters := &clusterv1.ClusterList{}
	if err := reader.List(ctx, clusters, client.InNamespace(key.Namespace)); err != nil {
		return snapshot, fmt.Errorf("list Clusters: %w", err)
	}
	for i := range clusters.Items {
		snapshot.AllClusters = append(snapshot.AllClusters, clusters.Items[i].Name)
		if selects(set, &clusters.Items[i]) {
			snapshot.Clusters = append(snapshot.Clusters, &clusters.Items[i])
		}
	}
	bindings := &addonsv1.ClusterResourceSetBindingList{}
	if err := reader.List(ctx, bindings, client.InNamespace(key.Namespace)); err != nil {
		return snapshot, fmt.Errorf("list ClusterResourceSetBindings: %w", err)
	}
	for i := range bindings.Items {
		binding := &bindings.Items[i]
		snapshot.Bindings = append(snapshot.Bindings, binding)
		if lifecycle.FirstUID(binding) == binding.UID || slices.Contains(snapshot.AllClusters, binding.Name) {
			continue
		}
		// The cache may show a moved binding before its Cluster. It would be deleted, and its resources applied again.
		if err := reader.APIReader().Get(ctx, client.ObjectKeyFromObject(binding), &clusterv1.Cluster{}); err == nil {
			snapshot.AllClusters = append(snapshot.AllClusters, binding.Name)
		} else if !apierrors.IsNotFound(err) {
			return snapshot, fmt.Errorf("read Cluster %s: %w", binding.Name, err)
		}
	}
	for _, ref := range resourcesToRead(snapshot) {
		content, err := readContent(ctx, reader, key.Namespace, ref)
		if err != nil {
			return snapshot, err
		}
		content.Objects = nil
		snapshot.Contents[resourceID(ref)] = content
	}
	return snapshot, nil
}

// selects returns false for an empty selector.
func selects(set *addonsv1.ClusterResourceSet, cluster *clusterv1.Cluster) bool {
	selector, err := metav1.LabelSelectorAsSelector(&set.Spec.ClusterSelector)
	return err == nil && !selector.Empty() && selector.Matches(labels.Set(fixed.Labels(cluster)))
}
