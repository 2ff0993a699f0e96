// SPDX-License-Identifier: Apache-2.0

package supportbundle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/machinelogs"
)

const parallelMachines = 6

func (c *collector) addMachines(ctx context.Context) {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var reading sync.WaitGroup
	defer reading.Wait()
	slots, count := make(chan struct{}, parallelMachines), 0
	for _, machine := range c.machinesByUrgency() {
		folder := fileName("machines", machine.Namespace, machine.Name)
		sources, err := machinelogs.SourcesOf(ctx, c.Server.Client, machine)
		switch {
		case err != nil:
		case count >= c.MaxMachines:
			err = fmt.Errorf("the limit of %d machines is reached; name a cluster, or raise --max-machines", c.MaxMachines)
		case c.unlearned[""], c.unlearned[machine.Namespace]:
			err = errors.New("their logs can quote Secrets or objects that could not be read to remove their values")
		}
		if c.miss(folder, cmp.Or(context.Cause(ctx), err)) {
			continue
		}
		count++
		slots <- struct{}{}
		reading.Go(func() {
			defer func() { <-slots }()
			options := machinelogs.Options{Sources: sources, Tail: c.Tail}
			err := machinelogs.Read(ctx, c.Server.Client, client.ObjectKeyFromObject(machine), options, func(log machinelogs.Log) error {
				c.addLog(folder+"/"+fileName(log.Source+".log"), log.Text, log.Cut)
				c.mutex.Lock()
				defer c.mutex.Unlock()
				c.versions["controllers"] = log.Controllers
				return nil
			})
			if errors.Is(err, machinelogs.ErrNoAnswer) {
				stop(machinelogs.ErrNoAnswer) // the others would wait as long
			}
			if err != nil {
				c.miss(folder, cmp.Or(context.Cause(ctx), err))
			}
		})
	}
}

// machinesByUrgency returns the Machines that are not ready first, and then control planes.
func (c *collector) machinesByUrgency() []*clusterv1.Machine {
	var notReady, controlPlanes, workers []*clusterv1.Machine
	for _, object := range c.objects {
		switch machine := (&clusterv1.Machine{}); {
		case object.GroupVersionKind() != clustertree.MachineKind:
		case c.miss("Machine "+object.GetName(), runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, machine)):
		case !conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue):
			notReady = append(notReady, machine)
		case machines.IsControlPlane(machine):
			controlPlanes = append(controlPlanes, machine)
		default:
			workers = append(workers, machine)
		}
	}
	return slices.Concat(notReady, controlPlanes, workers)
}

func (c *collector) addLog(name, text string, cut bool) {
	text = c.redactor.Text(text)
	if cut {
		text = "(earlier lines are omitted because of their size)\n" + text
	}
	c.add(name, text)
}
