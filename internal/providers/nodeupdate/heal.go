// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
)

const (
	// inspectionTimeout includes a hash of etcd's data.
	inspectionTimeout = 45 * time.Second
	// keepPause follows a failed copy of the manifests.
	keepPause = 2 * time.Minute
)

// Healer implements the engine's operator for healing.System, and the reads of its controller.
type Healer struct {
	Nodes Operator
	// kept has the last keptCopy by the UID of a Machine. Each process copies once, which costs no write of an object.
	kept sync.Map
}

type keptCopy struct {
	stamp string
	// retry is zero after a success.
	retry time.Time
}

// Kept reports whether the manifests need no Keep now, and when a failed one is due again.
func (h *Healer) Kept(machine *clusterv1.Machine) (kept bool, retry time.Time) {
	value, _ := h.kept.Load(machine.UID)
	if last, _ := value.(keptCopy); last.stamp == healing.Stamp(machine) && (last.retry.IsZero() || time.Now().Before(last.retry)) {
		return true, last.retry
	}
	return false, time.Time{}
}

// Inspect asks a machine about its parts.
func (h *Healer) Inspect(ctx context.Context, machine *clusterv1.Machine) (report healing.Report, err error) {
	connecting, cancel := context.WithTimeout(ctx, progressTimeout)
	defer cancel()
	on, err := h.Nodes.Machines.Connect(connecting, machine)
	if errors.Is(err, access.ErrUnsupported) {
		err = healing.ErrUnsupported
	} else if err == nil {
		args := []string{"heal", "inspect"}
		if healing.RecordOf(machine).Step == healing.Testing {
			args = append(args, "room") // only now, because it asks containerd and the API
		}
		err = h.Nodes.Agent.Ask(ctx, on, access.Call{Args: args, Limit: inspectionTimeout}, &report)
	}
	return report, err
}

// Operate performs one operation.
func (h *Healer) Operate(ctx context.Context, operation plan.Operation) error {
	limit := 2 * commandTimeout
	if fetches(operation) {
		limit = prepareTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	on, err := h.Nodes.connect(ctx, operation.Target())
	switch operation := operation.(type) {
	case healing.Keep:
		if err == nil {
			err = h.Nodes.Agent.Run(ctx, on.node, access.Call{Args: []string{"heal", "keep", operation.Stamp}})
		}
		last := keptCopy{stamp: operation.Stamp}
		if err != nil {
			last.retry = time.Now().Add(keepPause)
		}
		h.kept.Store(operation.Machine.UID, last)
		return err
	case healing.Operation:
		if err != nil {
			return err
		}
		return h.run(ctx, on, operation)
	}
	return fmt.Errorf("perform %T: this is no operation of a repair", operation)
}

// run reads the records again, because the inspections before the plan take time.
func (h *Healer) run(ctx context.Context, on target, operation healing.Operation) error {
	cluster, record := &clusterv1.Cluster{}, healing.RecordOf(on.machine)
	err := h.Nodes.Objects.Get(ctx, client.ObjectKey{Namespace: on.machine.Namespace, Name: on.machine.Spec.ClusterName}, cluster)
	paused, _ := lifecycle.Paused(cluster, on.machine)
	superseded := record.ID != operation.ID || record.Step != operation.Step
	if paused || restore.InProgress(cluster) || machines.Deleting(on.machine) || superseded {
		return fmt.Errorf("Machine %s or its Cluster has changed meanwhile", on.machine.Name)
	}
	if err == nil && operation.On.UID != operation.Machine.UID {
		on, err = h.Nodes.connect(ctx, operation.On)
	}
	if err != nil {
		return err
	}
	if fetches(operation) {
		return fetch(ctx, on)
	}
	return h.Nodes.Agent.Run(ctx, on.node, access.Call{Args: append([]string{"heal"}, operation.Args...)})
}

func fetches(operation plan.Operation) bool {
	command, ok := operation.(healing.Operation)
	return ok && command.Step == healing.Fetching
}

// fetch sends the programs that a host lacks, for about a minute. The next call continues it.
func fetch(ctx context.Context, on target) error {
	for began := time.Now(); time.Since(began) < commandTimeout; {
		if done, err := on.node.Updater.Stage(ctx, access.Staging{Version: on.machine.Spec.Version, Programs: true, Spare: true}); done || err != nil {
			return err
		}
	}
	return nil
}
