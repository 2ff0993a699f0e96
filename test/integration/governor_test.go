// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"context"
	"fmt"
	"strings"
	"testing"

	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/governor"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/eventually"
)

// runawayController creates Machines for a Cluster without counting the existing ones.
func runawayController() engine.Controller[*clusterv1.Cluster, clusterv1.ClusterStatus] {
	kind := clusterv1.GroupVersion.WithKind("Cluster")
	machine := clusterv1.GroupVersion.WithKind("Machine")
	created := 0
	return engine.Controller[*clusterv1.Cluster, clusterv1.ClusterStatus]{
		Name: "careless", Kind: kind, Concurrency: 1,
		Inputs:  []engine.Input{engine.For(&clusterv1.Cluster{})},
		Outputs: []engine.Output{engine.Writes(machine, "create")},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (*clusterv1.Cluster, error) {
			cluster := &clusterv1.Cluster{}
			if err := reader.Get(ctx, key, cluster); err != nil {
				return nil, client.IgnoreNotFound(err)
			}
			return cluster, nil
		},
		Object: func(cluster *clusterv1.Cluster) client.Object {
			if cluster == nil {
				return nil
			}
			return cluster
		},
		Plan: func(cluster *clusterv1.Cluster) plan.Plan[clusterv1.ClusterStatus] {
			created++
			another := &clusterv1.Machine{}
			another.Namespace, another.Name = cluster.Namespace, fmt.Sprintf("careless-%d", created)
			another.Labels = map[string]string{clusterv1.MachineSetNameLabel: "lost"}
			another.Spec.ClusterName = cluster.Name
			another.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: providerGroup, Kind: "MemoryMachine", Name: another.Name}
			secret := "none"
			another.Spec.Bootstrap.DataSecretName = &secret
			return plan.New(plan.Act("Making", "", plan.Create{Object: plan.Intent(machine, another), Reason: "one more"}), clusterv1.ClusterStatus{})
		},
	}
}

// The governor permits a large set of machines at once, but stops a controller that creates Machines
// without end. It reports that once and does not affect other controllers.
func TestRunawayIsStopped(t *testing.T) {
	t.Parallel()
	const wanted = 120
	f := newFixture(t, wanted)
	limited := func(m manager.Manager) engine.Options {
		return engine.Options{Governor: governor.New(governor.Options{Reader: m.GetCache(), Scale: 1})}
	}
	stop := startControllersWith(t, &transport{}, f.namespace, limited)
	eventually.NoProblem(t, "scaled", func() string {
		if machines := len(f.listMachines()); machines != wanted {
			return fmt.Sprintf("%d of %d Machines exist", machines, wanted)
		}
		return ""
	})
	stop()
	startControllersWith(t, &transport{}, f.namespace, limited, func(e *engine.Engine) error { return engine.Add(e, runawayController()) })
	limit := wanted + 30 + 2*wanted
	events := &eventsv1.EventList{}
	eventually.NoProblem(t, "the runaway is stopped", func() string {
		if err := f.client.List(t.Context(), events, client.InNamespace(f.namespace)); err != nil {
			return err.Error()
		}
		for _, event := range events.Items {
			if event.Reason == governor.HeldReason && strings.Contains(event.Note, governor.LimitAnnotation) {
				return ""
			}
		}
		return "no event reports it"
	})
	if machines := len(f.listMachines()); machines != limit {
		t.Errorf("%d Machines exist, want %d", machines, limit)
	}
}
