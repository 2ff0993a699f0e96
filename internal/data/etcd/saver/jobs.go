// SPDX-License-Identifier: Apache-2.0

// Package saver is the operator that saves snapshots of workload clusters in the background, a few at a time.
package saver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Workloads connects to workload clusters; see package workload.
type Workloads interface {
	Reader(ctx context.Context, cluster engine.Key) (client.Reader, error)
	Etcd(ctx context.Context, cluster engine.Key, nodes []string) (etcd.View, error)
	EtcdSnapshot(ctx context.Context, cluster engine.Key, node string, use func(stream io.Reader, version string) error) error
}

// Saver carries out snapshots.Take.
type Saver struct {
	reader    client.Reader
	workloads Workloads
	runner    *jobs.Runner[engine.Key, *snapshots.Job]
	// The slots limit memory and temporary files. People and upgrades do not wait behind the schedule of a fleet.
	scheduled, urgent *jobs.Slots
}

// New returns a Saver whose jobs end with the context. The reader must not be a cache.
func New(ctx context.Context, reader client.Reader, workloads Workloads) *Saver {
	return &Saver{reader, workloads, jobs.New[engine.Key, *snapshots.Job](ctx), jobs.NewSlots(3), jobs.NewSlots(2)}
}

// Operate starts a job and returns at once.
func (s *Saver) Operate(_ context.Context, operation plan.Operation) error {
	take, ok := operation.(snapshots.Take)
	if !ok {
		return fmt.Errorf("execute %T: unknown operation on snapshots", operation)
	}
	s.runner.Start(clusterKey(take), func(job *jobs.Job[*snapshots.Job]) bool {
		if job.State != nil && job.State.Take == take {
			return false
		}
		job.State = &snapshots.Job{Take: take}
		return true
	}, func(ctx context.Context) func(**snapshots.Job) {
		result := s.attempt(ctx, take)
		return func(job **snapshots.Job) { *job = &snapshots.Job{Take: take, Result: &result} }
	})
	return nil
}

func clusterKey(take snapshots.Take) engine.Key {
	return engine.Key{Namespace: take.Cluster.Namespace, Name: take.Cluster.Name}
}

func (s *Saver) attempt(ctx context.Context, take snapshots.Take) snapshots.Attempt {
	slots := s.scheduled
	if take.Reason == snapshots.OnRequest || take.Reason == snapshots.OnUpgrade {
		slots = s.urgent
	}
	free, err := slots.Take(ctx, take.Cluster.Namespace)
	if err != nil {
		return snapshots.Attempt{}
	}
	defer free()
	info, err := s.take(ctx, take)
	result := snapshots.Attempt{Demand: take.Demand, Name: info.Name, Time: info.Time, Unsupported: errors.Is(err, errUnsupported)}
	if info.Name == "" {
		result.Time = time.Now().UTC()
	}
	if err != nil {
		result.Problem = fmt.Sprintf("%.1000s", err.Error())
	}
	return result
}

// Job returns the last job for a Cluster, which never changes; nil if there is none.
func (s *Saver) Job(cluster engine.Key) *snapshots.Job { return s.runner.Get(cluster).State }

// Watch reports the end of each job until the context ends.
func (s *Saver) Watch(ctx context.Context, ended func(engine.Key)) {
	s.runner.Subscribe(ctx, ended)
	<-ctx.Done()
}
