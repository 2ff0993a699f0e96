// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	"context"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// Snapshot is the input of a plan for a DevMachine.
type Snapshot struct {
	Now        time.Time
	DevMachine *infrav1.DevMachine
	// Machine is the owner, Cluster its cluster; nil if there is none yet.
	Machine *clusterv1.Machine
	Cluster *clusterv1.Cluster
	// Open means that this process serves the cluster. Shortly after a start it may not yet.
	Open        bool
	State       clusters.MachineState
	LastFailure *plan.Failure
}

func observe(server *clusters.Server) func(context.Context, engine.Reader, engine.Key) (Snapshot, error) {
	return func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
		snapshot := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure()}
		object := &infrav1.DevMachine{}
		if err := reader.Get(ctx, key, object); err != nil {
			return snapshot, client.IgnoreNotFound(err)
		}
		if object.Spec.Backend.InMemory == nil {
			return snapshot, nil // package dockercluster handles other backends
		}
		snapshot.DevMachine = object
		machine, err := readOwner(ctx, reader, object)
		if err != nil {
			return snapshot, err
		}
		if machine == nil {
			snapshot.Cluster, err = engine.PausedCluster(ctx, reader, object)
			return snapshot, err
		}
		snapshot.Machine = machine
		cluster, at := &clusterv1.Cluster{}, engine.Key{Namespace: key.Namespace, Name: machine.Spec.ClusterName}
		switch err := reader.Get(ctx, at, cluster); {
		case err == nil:
			snapshot.Cluster = cluster
		case !apierrors.IsNotFound(err):
			return snapshot, fmt.Errorf("read Cluster: %w", err)
		}
		snapshot.Open, snapshot.State = server.Endpoint(at).Open, server.Machine(at, key.Name)
		return snapshot, nil
	}
}

// readOwner returns nil if no Machine controls the DevMachine.
func readOwner(ctx context.Context, reader engine.Reader, object *infrav1.DevMachine) (*clusterv1.Machine, error) {
	owner, machine := metav1.GetControllerOf(object), &clusterv1.Machine{}
	if owner == nil {
		return nil, nil
	}
	switch err := reader.Get(ctx, engine.Key{Namespace: object.Namespace, Name: owner.Name}, machine); {
	case apierrors.IsNotFound(err) || (err == nil && machine.UID != owner.UID):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read Machine: %w", err)
	}
	return machine, nil
}
