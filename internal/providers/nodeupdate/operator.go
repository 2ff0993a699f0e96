// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

const (
	progressTimeout = 15 * time.Second
	commandTimeout  = time.Minute
	prepareTimeout  = 8 * time.Minute
	// endpointPatience limits the wait for a load balancer that cannot be changed. Its health checks then move the clients.
	endpointPatience = time.Minute
)

// Operator implements the engine's operator for inplace.System, and the reads of the controller.
type Operator struct {
	// Objects reads the management cluster without a cache.
	Objects  client.Reader
	Machines access.Provider
	Agent    access.Agent
}

// target is a Machine with its node.
type target struct {
	machine *clusterv1.Machine
	node    access.Node
}

// Operate performs one operation.
func (o Operator) Operate(ctx context.Context, operation plan.Operation) error {
	limit := commandTimeout
	switch operation.(type) {
	case inplace.Prepare, inplace.Stage:
		limit = prepareTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	on, err := o.connect(ctx, operation.Target())
	if err != nil {
		return err
	}
	switch operation := operation.(type) {
	case inplace.Prepare:
		err = o.prepare(ctx, on, operation)
	case inplace.Stage:
		err = o.stage(ctx, on, operation)
	case inplace.Unstage:
		err = o.Agent.Run(ctx, on.node, command("cleanup", protocol.Ahead))
	case inplace.Start:
		err = o.start(ctx, on, operation)
	case inplace.RollBack:
		err = o.Agent.Run(ctx, on.node, command("rollback", operation.ID))
	case inplace.CleanUp:
		err = o.Agent.Run(ctx, on.node, command("cleanup", operation.ID))
	default:
		err = fmt.Errorf("perform %T: this is no operation of an update", operation)
	}
	return err
}

func command(args ...string) access.Call {
	return access.Call{Args: append([]string{"update"}, args...)}
}

func (o Operator) connect(ctx context.Context, ref plan.Ref) (target, error) {
	machine := &clusterv1.Machine{}
	if err := o.Objects.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, machine); err != nil {
		return target{}, err
	}
	if machine.UID != ref.UID {
		return target{}, fmt.Errorf("Machine %s was replaced", ref.Name)
	}
	node, err := o.Machines.Connect(ctx, machine)
	return target{machine, node}, err
}

// start does nothing while the endpoint still sends clients to the machine, or if a stale cache asks for it.
func (o Operator) start(ctx context.Context, on target, start inplace.Start) error {
	record := inplace.RecordOf(on.machine)
	if record.ID != start.ID {
		return nil
	}
	if machines.IsControlPlane(on.machine) && time.Since(record.Since) < endpointPatience {
		if moved, err := o.awaitEndpoint(ctx, on); !moved {
			return err
		}
	}
	return o.Agent.Run(ctx, on.node, command("start", start.ID, strconv.FormatBool(start.Irreversible)))
}

func (o Operator) awaitEndpoint(ctx context.Context, on target) (moved bool, err error) {
	all, err := o.controlPlanes(ctx, on.machine)
	if err != nil || machines.OtherServingControlPlanes(all, on.machine) == 0 {
		return err == nil, err
	}
	for range 24 {
		if routed, err := on.node.Updater.GetsClients(ctx); err != nil || !routed {
			return err == nil, err
		}
		time.Sleep(200 * time.Millisecond)
	}
	return false, nil
}

func (o Operator) controlPlanes(ctx context.Context, of *clusterv1.Machine) ([]clusterv1.Machine, error) {
	list := &clusterv1.MachineList{}
	err := o.Objects.List(ctx, list, client.InNamespace(of.Namespace),
		client.MatchingLabels{clusterv1.ClusterNameLabel: of.Spec.ClusterName}, client.HasLabels{clusterv1.MachineControlPlaneLabel})
	return list.Items, err
}
