// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/selection"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// collectionTimeout keeps a suspended command from deleting by an old list. The server deletes a collection by names, not by UIDs.
const collectionTimeout = 15 * time.Second

// maxCollectedFleet is the number of clusters in a namespace up to which collections are deleted.
const maxCollectedFleet = 10 * clustersInBatch

// collectedKinds are deleted with one request for several clusters, in this order: dependents first. Their controllers add no finalizer
// to a paused object, which is not known of other providers.
var collectedKinds = []string{
	"Secret", "KubeadmConfig", "DevMachine", "DockerMachine", "HostMachine", "Machine", "MachineSet", "MachineDeployment", "KubeadmControlPlane",
	"DevCluster", "DockerCluster", "HostCluster",
}

// removeOriginals deletes the units that have moved from the source.
func (m *mover) removeOriginals(ctx context.Context, jobs []*job) error {
	for batch := range slices.Chunk(healthy(jobs), clustersInBatch) {
		if err := m.removeBatch(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

func (m *mover) removeBatch(ctx context.Context, jobs []*job) error {
	collected, byNamespace := map[*job][]*object{}, map[string][]*job{}
	for _, j := range jobs {
		byNamespace[j.root.GetNamespace()] = append(byNamespace[j.root.GetNamespace()], j)
	}
	fleets := map[string]int{}
	for _, cluster := range ofKind(m.source.objects, clusterKind) {
		fleets[cluster.GetNamespace()]++
	}
	for _, j := range jobs {
		// A collection costs the server three lists of its namespace, which neither one cluster nor a small part of a fleet is worth.
		if namespace := j.root.GetNamespace(); len(clusterNames(byNamespace[namespace])) > 1 && fleets[namespace] <= maxCollectedFleet {
			collected[j] = collectable(j.unit)
		}
	}
	if err := m.each(ctx, jobs, func(ctx context.Context, j *job) error { return keepsPart(m.removeAllBut(ctx, j, collected[j])) }); err != nil {
		return err
	}
	for _, j := range jobs {
		if neighbors := byNamespace[j.root.GetNamespace()]; j == neighbors[0] {
			m.deleteCollections(ctx, healthy(neighbors), collected)
		}
	}
	return m.each(ctx, jobs, func(ctx context.Context, j *job) error {
		err := removeAll(ctx, m.Source, append([]*object{j.original}, collected[j]...))
		if err == nil {
			j.state = Moved
		}
		return keepsPart(err)
	})
}

func keepsPart(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("it has moved, but the source keeps a part: %w", err)
}

// collectable returns the members that can stay until all others but the root are gone. After an interruption their label connects them.
func collectable(u *unit) (found []*object) {
	stays := map[types.UID]bool{u.root.GetUID(): true}
	isOurs := func(name string) bool {
		return strings.Contains(name, clusterKind.Group) || strings.Contains(name, hostKind.Group)
	}
	for _, o := range u.members[1:] {
		ofCollectedKind := slices.Contains(collectedKinds, o.GetKind()) && (is(o, secretKind) || isOurs(o.GetAPIVersion()))
		if !u.labels(o) || !ofCollectedKind {
			continue
		}
		finalizers := o.GetFinalizers()
		onlyOwnFinalizer := len(finalizers) == 0 || len(finalizers) == 1 && !isData(o) && isOurs(finalizers[0])
		ownersStay := !slices.ContainsFunc(o.GetOwnerReferences(), func(owner metav1.OwnerReference) bool { return !stays[owner.UID] })
		if onlyOwnFinalizer && ownersStay && o.GetDeletionTimestamp() == nil {
			stays[o.GetUID()], found = true, append(found, o)
		}
	}
	return found
}

// removeAllBut removes the members except for the root and the collected ones. It prepares the latter, and updates them in the slice.
func (m *mover) removeAllBut(ctx context.Context, j *job, collected []*object) error {
	if err := m.disown(ctx, j); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(j.members[1:]), func(o *object) bool { return slices.Contains(collected, o) })
	if err := removeAll(ctx, m.Source, others); err != nil {
		return err
	}
	for i, o := range slices.Backward(collected) {
		err := retryConflicts(ctx, m.Source, o, func(o *object) error {
			prepared, err := prepareRemoval(ctx, m.Source, o)
			if err == nil {
				collected[i] = prepared
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// deleteCollections deletes the collected objects of one namespace, and drops them from the map. It stops at a kind for which that fails,
// so that the rest is deleted one by one and in order, which also reports errors.
func (m *mover) deleteCollections(ctx context.Context, jobs []*job, collected map[*job][]*object) {
	for _, kind := range collectedKinds {
		var objects []*object
		for _, j := range jobs {
			objects = append(objects, slices.DeleteFunc(slices.Clone(collected[j]), func(o *object) bool { return o.GetKind() != kind })...)
		}
		if len(objects) > 0 && !deleteCollection(ctx, m.Source, objects) {
			return
		}
		for _, j := range jobs {
			collected[j] = slices.DeleteFunc(collected[j], func(o *object) bool { return o.GetKind() == kind })
		}
	}
}

// deleteCollection deletes objects by the labels of their clusters, if these select exactly them, and none has a finalizer.
func deleteCollection(ctx context.Context, c client.Client, objects []*object) (deleted bool) {
	ctx, cancel := context.WithTimeout(ctx, collectionTimeout)
	defer cancel()
	var clusters []string
	known := map[types.UID]bool{}
	for _, o := range objects {
		known[o.GetUID()], clusters = true, append(clusters, o.GetLabels()[clusterv1.ClusterNameLabel])
	}
	ofClusters, err := labels.NewRequirement(clusterv1.ClusterNameLabel, selection.In, slices.Compact(clusters))
	if err != nil {
		return false
	}
	kind, list := objects[0].GroupVersionKind(), &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	selected := client.ListOptions{Namespace: objects[0].GetNamespace(), LabelSelector: labels.NewSelector().Add(*ofClusters)}
	mustStay := func(o object) bool { return !known[o.GetUID()] || len(o.GetFinalizers()) > 0 }
	if c.List(ctx, list, &selected) != nil || len(list.Items) != len(objects) || slices.ContainsFunc(list.Items, mustStay) {
		return false
	}
	// The revision spares objects that get the label after the list.
	exact := client.DeleteAllOfOptions{ListOptions: selected}
	exact.ListOptions.Raw = &metav1.ListOptions{ResourceVersion: list.GetResourceVersion(), ResourceVersionMatch: metav1.ResourceVersionMatchExact}
	if c.DeleteAllOf(ctx, named(kind, "", ""), &exact, client.PropagationPolicy(metav1.DeletePropagationBackground), protection.Checked) != nil {
		return false
	}
	// The request has no preconditions, so an object that has got a finalizer since the list is still there.
	return c.List(ctx, list, &selected) == nil && len(list.Items) == 0
}
