// SPDX-License-Identifier: Apache-2.0

// Package recovery carries out the operations of package restore on machines, and reads machines and snapshots for its controller.
//
// Machines have no tools for etcd, so the data directory is built here and sent as files.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/restore"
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
}

// Operate performs one operation.
func (o Operator) Operate(ctx context.Context, operation plan.Operation) error {
	switch operation := operation.(type) {
	case restore.Verify:
		return o.verify(ctx, operation)
	case restore.Fence:
		return o.run(ctx, operation.Machine, fenceTimeout, fenceScript, operation.ID)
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

func (o Operator) run(ctx context.Context, machine plan.Ref, limit time.Duration, script string, id int64) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	node, err := o.connect(ctx, machine)
	if err != nil {
		return err
	}
	return node.Run(ctx, prologue+script, nil, io.Discard, fmt.Sprint(id))
}

// restartKubelets ignores failures, because one dead worker must not stop a restore. The controller reports the Nodes that stay away.
func (o Operator) restartKubelets(ctx context.Context, restart restore.RestartKubelets) error {
	var group errgroup.Group
	group.SetLimit(parallelRestarts)
	for _, machine := range restart.Machines {
		group.Go(func() error {
			_ = o.run(ctx, machine, restartTimeout, restartScript, restart.ID)
			return ctx.Err()
		})
	}
	return group.Wait()
}

// Inspect looks for etcd on all machines at once.
func (o Operator) Inspect(ctx context.Context, machines []*clusterv1.Machine) map[string]restore.Member {
	ctx, cancel := context.WithTimeout(ctx, inspectTimeout)
	defer cancel()
	members := make([]restore.Member, len(machines))
	var group sync.WaitGroup
	for i, machine := range machines {
		group.Go(func() { members[i] = o.inspect(ctx, machine) })
	}
	group.Wait()
	byName := map[string]restore.Member{}
	for i, machine := range machines {
		byName[machine.Name] = members[i]
	}
	return byName
}

func (o Operator) inspect(ctx context.Context, machine *clusterv1.Machine) restore.Member {
	var facts map[string]string
	node, err := o.Machines.Connect(ctx, machine)
	if err == nil {
		facts, err = readFacts(ctx, node)
	}
	fencedBy, _ := strconv.ParseInt(facts["fenced"], 10, 64)
	installedBy, _ := strconv.ParseInt(facts["installed"], 10, 64)
	switch {
	case errors.Is(err, access.ErrUnsupported):
		return restore.Member{State: restore.Unsupported}
	case errors.Is(err, access.ErrGone):
		return restore.Member{State: restore.Gone}
	case err != nil:
		return restore.Member{State: restore.Silent, Problem: err.Error()}
	case facts["data"] == "" && facts["running"] == "true":
		return restore.Member{State: restore.Silent, Problem: "etcd runs there, but its database is not in its data directory on the machine"}
	case facts["data"] == "":
		return restore.Member{State: restore.Empty, FencedBy: fencedBy, InstalledBy: installedBy}
	case facts["running"] == "":
		return restore.Member{State: restore.Stopped, FencedBy: fencedBy, InstalledBy: installedBy}
	default:
		return restore.Member{State: restore.Running, FencedBy: fencedBy, InstalledBy: installedBy}
	}
}

func readFacts(ctx context.Context, node access.Node) (map[string]string, error) {
	var output strings.Builder
	if err := node.Run(ctx, prologue+inspectScript, nil, &limitedWriter{&output, 1 << 16}, "0"); err != nil {
		return nil, err
	}
	facts := map[string]string{}
	for line := range strings.Lines(output.String()) {
		key, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		facts[key] = value
	}
	return facts, nil
}

// limitedWriter keeps a machine from filling the memory or the disk of the controllers.
type limitedWriter struct {
	to   io.Writer
	room int64
}

func (w *limitedWriter) Write(data []byte) (int, error) {
	if w.room -= int64(len(data)); w.room < 0 {
		return 0, errors.New("the machine sends too much data")
	}
	return w.to.Write(data)
}
