// SPDX-License-Identifier: Apache-2.0

// Package nodedelivery gives containers and hosts the loaded images and the registry settings of their Cluster. It needs only a shell, ctr and
// systemd there, which the nodes of earlier versions and of other node images have too.
package nodedelivery

import (
	"cmp"
	"context"
	"errors"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
	dockerops "github.com/slipway-project/slipway/internal/providers/docker/operations"
	hostops "github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
)

const (
	// attemptTimeout is below the engine's limit of a reconcile. The next attempt skips the images that have arrived.
	attemptTimeout = 9 * time.Minute
	// bootstrapPatience limits how long images delay a new machine. It gets the remaining ones after its bootstrap.
	bootstrapPatience = 2 * time.Minute
)

// Operator implements the engine's operator for delivery.System.
type Operator struct {
	// Objects reads the management cluster without a cache.
	Objects  client.Reader
	Machines access.Provider
	// Store is empty for controllers without a data directory.
	Store imagestore.Store
}

type failure struct {
	reason string
	error
}

func (f failure) FailureReason() string { return f.reason }

func withReason(reason string, err error) error {
	if err == nil {
		return nil
	}
	return failure{reason, err}
}

// Operate performs delivery.Deliver.
func (o Operator) Operate(ctx context.Context, operation plan.Operation) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	machine, cluster, err := readMachine(ctx, o.Objects, operation.Target().Namespace, operation.Target().Name)
	if err != nil {
		return err
	}
	n, err := o.inspect(ctx, machine)
	if errors.Is(err, access.ErrUnsupported) { // a machine in memory runs no Pods
		return nil
	} else if err != nil {
		return withReason(delivery.NodeNotReachedReason, err)
	}
	// A failure of one does not keep the other from the node.
	return cmp.Or(o.setRegistries(ctx, cluster, n.Node), withReason(delivery.ImagesNotLoadedReason, o.syncImages(ctx, cluster, n)))
}

func readMachine(ctx context.Context, objects client.Reader, namespace, name string) (*clusterv1.Machine, *clusterv1.Cluster, error) {
	machine, cluster := &clusterv1.Machine{}, &clusterv1.Cluster{}
	if err := objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, machine); err != nil {
		return nil, nil, err
	}
	return machine, cluster, objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: machine.Spec.ClusterName}, cluster)
}

// BeforeBootstrap is the operator of a provider, with a delivery before each bootstrap, which is the first that may pull an image.
type BeforeBootstrap struct {
	Provider engine.Operator
	Delivery Operator
	// Cache saves clusters without such settings any request.
	Cache client.Reader
}

// Operate implements engine.Operator.
func (b BeforeBootstrap) Operate(ctx context.Context, operation plan.Operation) (err error) {
	switch operation := operation.(type) {
	case dockerops.StartBootstrap:
		if operation.Ref.Kind == "DevMachine" {
			err = b.deliver(ctx, operation.Ref, &infrav1.DevMachine{})
		} else {
			err = b.deliver(ctx, operation.Ref, &infrav1.DockerMachine{})
		}
	case hostops.StartBootstrap:
		err = b.deliver(ctx, operation.Ref, &hostsv1.HostMachine{})
	}
	if err != nil {
		return err
	}
	return b.Provider.Operate(ctx, operation)
}

func (b BeforeBootstrap) deliver(ctx context.Context, ref plan.Ref, infrastructure client.Object) error {
	err := b.Cache.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, infrastructure)
	owners := engine.OwnerKeys(infrastructure, clusterv1.GroupVersion.WithKind("Machine").GroupKind())
	if err != nil || len(owners) == 0 {
		return err
	}
	machine, cluster, err := readMachine(ctx, b.Cache, ref.Namespace, owners[0].Name)
	if err != nil || delivery.Settings(cluster) == "" {
		return err
	}
	n, unreached := b.Delivery.inspect(ctx, machine)
	if secret := effective.Of(cluster).RegistriesSecret; secret.Value != "" || secret.Err != nil {
		// Without its settings, the node might ask a registry that it must not use.
		if err = withReason(delivery.RegistriesNotSetReason, unreached); err == nil {
			err = b.Delivery.setRegistries(ctx, cluster, n.Node)
		}
	}
	if err == nil && unreached == nil {
		ctx, cancel := context.WithTimeout(ctx, bootstrapPatience)
		defer cancel()
		_ = b.Delivery.syncImages(ctx, cluster, n) // images never stop a machine; the controller tries again, and reports
	}
	return err
}
