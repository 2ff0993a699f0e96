// SPDX-License-Identifier: Apache-2.0

package devcluster

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/indexes"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// Snapshot is the input of a plan for a DevCluster.
type Snapshot struct {
	Now        time.Time
	DevCluster *infrav1.DevCluster
	// Cluster is the owner; nil if there is none yet.
	Cluster *clusterv1.Cluster
	// Endpoint is the endpoint that this process serves.
	Endpoint clusters.Endpoint
	// Proposed is an unused address.
	Proposed netip.Addr
	// Machines are sorted by name. They are read only to open the endpoint, to release it, or to delete
	// the DevCluster.
	Machines    []Machine
	LastFailure *plan.Failure
}

// Machine is a DevMachine with its owner; nil if that was deleted.
type Machine struct {
	DevMachine *infrav1.DevMachine
	Machine    *clusterv1.Machine
}

func observe(server *clusters.Server) func(context.Context, engine.Reader, engine.Key) (Snapshot, error) {
	return func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
		snapshot := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
		object := &infrav1.DevCluster{}
		if err := reader.Get(ctx, key, object); err != nil {
			if apierrors.IsNotFound(err) {
				server.CloseOwnedBy(key) // its finalizer may have been removed, as in a move, and there is no plan without an object
			}
			return snapshot, client.IgnoreNotFound(err)
		}
		if object.Spec.Backend.InMemory == nil {
			return snapshot, nil // package dockercluster handles other backends
		}
		snapshot.DevCluster = object
		owners := engine.OwnerKeys(object, clusterKind.GroupKind())
		if len(owners) == 0 {
			return snapshot, nil
		}
		cluster := &clusterv1.Cluster{}
		switch err := reader.Get(ctx, owners[0], cluster); {
		case err == nil:
			snapshot.Cluster = cluster
		case !apierrors.IsNotFound(err):
			return snapshot, fmt.Errorf("read Cluster: %w", err)
		}
		snapshot.Endpoint = server.Endpoint(owners[0])
		if !snapshot.Endpoint.Open {
			snapshot.Proposed = server.ProposeAddress(lifecycle.FirstUID(object))
		}
		paused, _ := lifecycle.Paused(snapshot.Cluster, object)
		if (paused || snapshot.Endpoint.Open && object.DeletionTimestamp == nil) && !mustRelease(snapshot) {
			return snapshot, nil
		}
		// After a move the cache may lack machines, which would be missing in the restored cluster.
		uncached := !snapshot.Endpoint.Open && lifecycle.FirstUID(object) != object.UID
		var err error
		snapshot.Machines, err = listMachines(ctx, reader, owners[0], uncached)
		return snapshot, err
	}
}

func listMachines(ctx context.Context, reader engine.Reader, cluster engine.Key, uncached bool) ([]Machine, error) {
	list := &infrav1.DevMachineList{}
	source := reader.APIReader()
	options := []client.ListOption{client.InNamespace(cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name}}
	if !uncached {
		source, options = reader, append(options, indexes.ForCluster(cluster.Name))
	}
	if err := source.List(ctx, list, options...); err != nil {
		return nil, fmt.Errorf("list DevMachines: %w", err)
	}
	var all []Machine
	for i := range list.Items {
		found := Machine{DevMachine: &list.Items[i]}
		if owner := metav1.GetControllerOf(found.DevMachine); owner != nil {
			machine, key := &clusterv1.Machine{}, engine.Key{Namespace: cluster.Namespace, Name: owner.Name}
			err := reader.Get(ctx, key, machine)
			if uncached && apierrors.IsNotFound(err) {
				err = source.Get(ctx, key, machine)
			}
			switch {
			case err == nil && machine.UID == owner.UID:
				found.Machine = machine
			case err != nil && !apierrors.IsNotFound(err):
				return nil, fmt.Errorf("read Machine: %w", err)
			}
		}
		all = append(all, found)
	}
	slices.SortFunc(all, func(a, b Machine) int { return strings.Compare(a.DevMachine.Name, b.DevMachine.Name) })
	return all, nil
}
