// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// EndpointTakenReason means that another program uses the endpoint of a cluster.
const EndpointTakenReason = "EndpointTaken"

// Operator carries out the operations.
type Operator struct {
	server *clusters.Server
	// secrets reads Secrets from the API server.
	secrets client.Reader
}

// NewOperator returns an operator. secrets reads from the API server of the management cluster.
func NewOperator(server *clusters.Server, secrets client.Reader) Operator {
	return Operator{server, secrets}
}

// Operate carries out an operation. All operations are idempotent.
func (o Operator) Operate(ctx context.Context, operation plan.Operation) error {
	now := time.Now()
	switch operation := operation.(type) {
	case OpenCluster:
		return o.openCluster(ctx, operation, now)
	case CloseCluster:
		o.server.CloseCluster(operation.Cluster, operation.UID)
		return nil
	case StartComponents:
		data, err := o.bootstrapData(ctx, operation.Cluster.Namespace, operation.BootstrapSecret)
		if err != nil {
			return err
		}
		err = o.server.StartComponents(operation.Cluster, operation.Machine, operation.Components, data, now)
		if err != nil && !errors.Is(err, clusters.ErrNotOpen) {
			return errorWithReason{"BootstrapFailed", err}
		}
		return err
	case StopMachine:
		return o.server.StopMachine(operation.Cluster, operation.Name, operation.UID, now)
	default:
		return fmt.Errorf("carry out %T: unknown operation for clusters in memory", operation)
	}
}

func (o Operator) openCluster(ctx context.Context, operation OpenCluster, now time.Time) error {
	var machines []clusters.RestoredMachine
	for _, machine := range operation.Machines {
		data, err := o.bootstrapData(ctx, operation.Cluster.Key.Namespace, machine.BootstrapSecret)
		deleted := machine.InPool && apierrors.IsNotFound(err)
		if err != nil && !deleted {
			return fmt.Errorf("restore machine %s: %w", machine.Name, err)
		}
		machines = append(machines, clusters.RestoredMachine{Machine: machine.Machine, Data: data, DataDeleted: deleted, ReadySince: machine.ReadySince})
	}
	err := o.server.OpenCluster(ctx, operation.Cluster, machines, now)
	if errors.Is(err, clusters.ErrAddressInUse) {
		return errorWithReason{EndpointTakenReason, err}
	}
	return err
}

// bootstrapData reads the Secret of the contract for bootstrap providers.
func (o Operator) bootstrapData(ctx context.Context, namespace, name string) ([]byte, error) {
	secret := &corev1.Secret{}
	if err := o.secrets.Get(ctx, types.NamespacedName{Namespace: namespace, Name: name}, secret); err != nil {
		return nil, fmt.Errorf("read bootstrap data: %w", err)
	}
	return secret.Data["value"], nil
}

// errorWithReason is an error with a reason for conditions.
type errorWithReason struct {
	reason string
	error
}

func (r errorWithReason) FailureReason() string { return r.reason }
func (r errorWithReason) Unwrap() error         { return r.error }
