// SPDX-License-Identifier: Apache-2.0

// Package restorer carries out the operations of package restore on machines, and reads machines and snapshots for its controller.
//
// Machines have no tools for etcd, so the data directory is built here and sent as files.
package restorer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

const (
	inspectTimeout = 15 * time.Second
	fenceTimeout   = 2 * time.Minute
	restartTimeout = 30 * time.Second
	// parallelRestarts limits the load on the only API server.
	parallelRestarts = 32
)

// Operator implements the engine's operator for restore.System, and the reads of the controller.
type Operator struct {
	// Objects reads the management cluster without a cache.
	Objects  client.Reader
	Machines access.Provider
	Agent    access.Agent
}

// Operate performs one operation.
func (o Operator) Operate(ctx context.Context, operation plan.Operation) error {
	switch operation := operation.(type) {
	case restore.Verify:
		return o.verify(ctx, operation)
	case restore.Fence:
		return o.fence(ctx, operation)
	case restore.Install:
		return o.install(ctx, operation)
	case restore.RestartKubelets:
		return o.restartKubelets(ctx, operation)
	default:
		return fmt.Errorf("perform %T: this is no operation of a restore", operation)
	}
}

func (o Operator) connect(ctx context.Context, ref plan.Ref) (access.Node, error) {
	machine := &clusterv1.Machine{}
	if err := o.Objects.Get(ctx, client.ObjectKey{Namespace: ref.Namespace, Name: ref.Name}, machine); err != nil {
		return access.Node{}, err
	}
	if machine.UID != ref.UID {
		return access.Node{}, fmt.Errorf("Machine %s was replaced", ref.Name)
	}
	return o.Machines.Connect(ctx, machine)
}

func command(name string, id int64, args ...string) access.Call {
	return access.Call{Args: append([]string{"restore", name, fmt.Sprint(id)}, args...)}
}

func (o Operator) fence(ctx context.Context, fence restore.Fence) error {
	ctx, cancel := context.WithTimeout(ctx, fenceTimeout)
	defer cancel()
	node, err := o.connect(ctx, fence.Machine)
	if err != nil {
		return err
	}
	return o.Agent.Run(ctx, node, command("fence", fence.ID))
}

// restartOnce has the arguments folder and ID. It needs no agent, whose upload to all workers would delay the restore.
const restartOnce = `[ "$(cat "$1/restarted")" -ge "$2" ] ||
{ systemctl try-restart kubelet.service && umask 077 && mkdir -p "$1" && echo "$2" >"$1/restarted"; }`

// restartKubelets ignores failures, because one dead worker must not stop a restore. The controller reports the Nodes that stay away.
func (o Operator) restartKubelets(ctx context.Context, restart restore.RestartKubelets) error {
	var group errgroup.Group
	group.SetLimit(parallelRestarts)
	for _, machine := range restart.Machines {
		group.Go(func() error {
			limited, cancel := context.WithTimeout(ctx, restartTimeout)
			defer cancel()
			if node, err := o.connect(limited, machine); err == nil {
				_ = node.Run(limited, restartOnce, nil, io.Discard, protocol.RestoreFolder, fmt.Sprint(restart.ID))
			}
			return ctx.Err()
		})
	}
	return group.Wait()
}

// Inspect looks for etcd on all machines at once.
func (o Operator) Inspect(ctx context.Context, machines []*clusterv1.Machine) map[string]restore.Member {
	return forEach(machines, func(machine *clusterv1.Machine) restore.Member { return o.inspect(ctx, machine) })
}

func forEach(machines []*clusterv1.Machine, inspect func(*clusterv1.Machine) restore.Member) map[string]restore.Member {
	members := make([]restore.Member, len(machines))
	var group sync.WaitGroup
	for i, machine := range machines {
		group.Go(func() { members[i] = inspect(machine) })
	}
	group.Wait()
	byName := map[string]restore.Member{}
	for i, machine := range machines {
		byName[machine.Name] = members[i]
	}
	return byName
}

func (o Operator) inspect(ctx context.Context, machine *clusterv1.Machine) restore.Member {
	connecting, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	var facts protocol.Etcd
	node, err := o.Machines.Connect(connecting, machine)
	if err == nil {
		facts, err = o.readFacts(ctx, node)
	}
	return memberOf(facts, err)
}

// Reach finds out which workers still answer; these are Empty. It needs no agent, whose upload to all workers would delay the restore.
func (o Operator) Reach(ctx context.Context, workers []*clusterv1.Machine) map[string]restore.Member {
	return forEach(workers, func(machine *clusterv1.Machine) restore.Member {
		limited, cancel := context.WithTimeout(ctx, inspectTimeout)
		defer cancel()
		node, err := o.Machines.Connect(limited, machine)
		if node.Inspect != nil {
			node.Stream = node.Inspect
		}
		if err == nil {
			err = node.Run(limited, ":", nil, io.Discard)
		}
		return memberOf(protocol.Etcd{}, err)
	})
}

func memberOf(facts protocol.Etcd, err error) restore.Member {
	fencedBy, installedBy := facts.FencedBy, facts.InstalledBy
	switch {
	case errors.Is(err, access.ErrUnsupported):
		return restore.Member{State: restore.Unsupported}
	case errors.Is(err, access.ErrGone):
		return restore.Member{State: restore.Gone}
	case errors.Is(err, access.ErrReinstalled):
		return restore.Member{State: restore.Gone, Reinstalled: true}
	case err != nil:
		return restore.Member{State: restore.Silent, Problem: err.Error(), Alive: errors.Is(err, access.ErrNoAgent)}
	case !facts.HasData && facts.Running:
		return restore.Member{State: restore.Silent, Problem: "etcd runs there, but its database is not in its data directory on the machine"}
	case !facts.HasData:
		return restore.Member{State: restore.Empty, FencedBy: fencedBy, InstalledBy: installedBy}
	case facts.Stopped:
		return restore.Member{State: restore.Stopped, FencedBy: fencedBy, InstalledBy: installedBy}
	default:
		return restore.Member{State: restore.Running, FencedBy: fencedBy, InstalledBy: installedBy}
	}
}

func (o Operator) readFacts(ctx context.Context, node access.Node) (facts protocol.Etcd, err error) {
	call := command("inspect", 0)
	call.Limit = inspectTimeout
	err = o.Agent.Ask(ctx, node, call, &facts)
	return facts, err
}
