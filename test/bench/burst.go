// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations/clusters/simulatedfleet"
)

const (
	// burstAim is the highest ratio of the time for a worker during a burst to that without one.
	burstAim = 3
	// firstChange lets the burst reach its full load. changeInterval is the period in which a running cluster gets precedence once.
	firstChange, changeInterval = 10 * time.Second, 21 * time.Second
	quietChanges                = 5
)

// measureBurst adds workers to one cluster, first alone, and then while the others are created.
func (b *benchmark) measureBurst(ctx context.Context) (string, error) {
	management, err := newWatchClient(b.kubeconfig())
	if err := errors.Join(err, b.scaleFleet(ctx, 1)); err != nil {
		return "", err
	}
	var quiet, busy []float64
	addWorker := func(seconds *[]float64) error {
		deployment, key := &clusterv1.MachineDeployment{}, client.ObjectKey{Namespace: fleetName, Name: simulatedfleet.ClusterName(fleetName, 1) + "-workers"}
		if err := management.Get(ctx, key, deployment); err != nil {
			return err
		}
		took, err := scaleUp(ctx, management, deployment)
		*seconds = append(*seconds, took.Seconds())
		return err
	}
	for range quietChanges {
		if err := errors.Join(sleep(ctx, 2*time.Second), addWorker(&quiet)); err != nil {
			return "", err
		}
	}
	created := make(chan error, 1)
	go func() {
		got, err := b.growFleet(ctx, b.clusters, withoutClass)
		logf("%d clusters: %.1f s, %.0f writes, %.0f CPU seconds", b.clusters, got.Seconds, sum(got.Writes), sum(got.CPU))
		created <- err
	}()
	for pause := firstChange; ; pause = changeInterval {
		select {
		case err := <-created:
			return b.burstTable(quiet, busy), err
		case <-time.After(pause):
		}
		if err := addWorker(&busy); err != nil {
			return "", err
		}
	}
}

func (b *benchmark) burstTable(quiet, busy []float64) string {
	var text tableWriter
	alone, during := quantile(slices.Sorted(slices.Values(quiet)), 0.5), quantile(slices.Sorted(slices.Values(busy)), 0.5)
	ratio := during / alone
	text.line("%s", b.introduction(fmt.Sprint("bench-burst N=", b.clusters), b.version))
	text.line("A new worker runs after %.2f s (of %.2f), and during the burst after %.2f s (of %.2f).", alone, quiet, during, busy)
	text.line("That is %.1f times as long (aim: %s).", ratio, markMissed(fmt.Sprint("at most ", burstAim), len(busy) > 0 && ratio <= burstAim))
	return text.String()
}
