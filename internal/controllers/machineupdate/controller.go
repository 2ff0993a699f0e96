// SPDX-License-Identifier: Apache-2.0

// Package machineupdate carries out the update in place that the owner of a Machine has started. Package inplace describes the steps.
// The Machine's controller reports them.
package machineupdate

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/extensions"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

// Nodes reads the machines of built-in providers.
type Nodes interface {
	Progress(ctx context.Context, machine *clusterv1.Machine, id string) (inplace.Progress, error)
}

// Controller returns the controller. Nodes send no events, so it polls during an update, and other Machines cost it nothing.
func Controller(nodes Nodes) engine.Controller[Snapshot, Status] {
	polled := func(context.Context, engine.Reader, client.Object) []engine.Key { return nil }
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: kind,
		Inputs: []engine.Input{
			engine.For(&clusterv1.Machine{}).WhenChanged(watchedFields),
			engine.Watches(&clusterv1.Cluster{}, polled),
			engine.WatchesContract("BootstrapConfig", polled),
			engine.WatchesContract("InfraMachine", polled),
			engine.ReadsUncached(&corev1.Secret{}),
			extensions.Input(),
		},
		Outputs: []engine.Output{
			engine.Writes(kind, "patch"),
			engine.Writes(secretKind, "delete"),
			engine.WritesContract("BootstrapConfig", "patch"),
			engine.WritesContract("InfraMachine", "patch"),
			engine.Operates(inplace.System),
			extensions.Output(),
		},
		Observe: observer{nodes}.observe,
		Object: func(s Snapshot) client.Object {
			if s.Machine == nil {
				return nil
			}
			return s.Machine
		},
		Plan:        Plan,
		Concurrency: 50,
	}
}

func watchedFields(machine client.Object) string {
	if inplace.RecordOf(machine).Step == "" {
		return ""
	}
	return fmt.Sprint(machine.GetAnnotations(), machine.GetGeneration(), machine.GetDeletionTimestamp() != nil)
}
