// SPDX-License-Identifier: Apache-2.0

// Package saver is the operator that saves snapshots of workload clusters in the background, a few at a time.
package saver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/snapshots"
)

const (
	// maxJobs limits memory and temporary files. The lanes of one namespace have less, so that its slow store does not stop the others.
	maxJobs, maxScheduled, maxUrgent = 4, 2, 1
	// resultTime is how long the controller has to record a result.
	resultTime = 10 * time.Minute
)

// Workloads connects to workload clusters; see package workload.
type Workloads interface {
	Reader(ctx context.Context, cluster engine.Key) (client.Reader, error)
	Etcd(ctx context.Context, cluster engine.Key, nodes []string) (etcd.View, error)
	EtcdSnapshot(ctx context.Context, cluster engine.Key, node string, use func(stream io.Reader, version string) error) error
}

// Saver carries out snapshots.Take.
type Saver struct {
	ctx       context.Context
	reader    client.Reader
	workloads Workloads
	slots     *semaphore.Weighted
	ended     chan engine.Key

	mu    sync.Mutex
	jobs  map[engine.Key]*snapshots.Job
	lanes map[lane]*semaphore.Weighted
}

// lane is a queue. People and upgrades do not wait behind the schedule of a fleet.
type lane struct {
	namespace string
	urgent    bool
}

// New returns a Saver whose jobs end with the context. The reader must not be a cache.
func New(ctx context.Context, reader client.Reader, workloads Workloads) *Saver {
	return &Saver{
		ctx: ctx, reader: reader, workloads: workloads, slots: semaphore.NewWeighted(maxJobs), ended: make(chan engine.Key),
		jobs: map[engine.Key]*snapshots.Job{}, lanes: map[lane]*semaphore.Weighted{},
	}
}

// Operate starts a job and returns at once.
func (s *Saver) Operate(_ context.Context, operation plan.Operation) error {
	take, ok := operation.(snapshots.Take)
	if !ok {
		return fmt.Errorf("execute %T: unknown operation on snapshots", operation)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	key := clusterKey(take)
	if last := s.jobs[key]; last != nil && (last.Result == nil || last.Take == take) {
		return nil
	}
	s.jobs[key] = &snapshots.Job{Take: take}
	queue, width := lane{namespace: key.Namespace}, int64(maxScheduled)
	if take.Reason == snapshots.OnRequest || take.Reason == snapshots.OnUpgrade {
		queue.urgent, width = true, maxUrgent
	}
	if s.lanes[queue] == nil {
		s.lanes[queue] = semaphore.NewWeighted(width)
	}
	go s.run(take, s.lanes[queue])
	return nil
}

func clusterKey(take snapshots.Take) engine.Key {
	return engine.Key{Namespace: take.Cluster.Namespace, Name: take.Cluster.Name}
}

func (s *Saver) run(take snapshots.Take, queue *semaphore.Weighted) {
	if queue.Acquire(s.ctx, 1) != nil || s.slots.Acquire(s.ctx, 1) != nil {
		return
	}
	info, err := s.take(s.ctx, take)
	s.slots.Release(1)
	queue.Release(1)
	if s.ctx.Err() != nil {
		return // no failure: the next process starts again
	}
	result := snapshots.Attempt{Demand: take.Demand, Name: info.Name, Time: info.Time, Unsupported: errors.Is(err, errUnsupported)}
	if info.Name == "" {
		result.Time = time.Now().UTC()
	}
	if err != nil {
		result.Problem = fmt.Sprintf("%.1000s", err.Error())
	}
	s.finish(clusterKey(take), &snapshots.Job{Take: take, Result: &result})
}

func (s *Saver) finish(key engine.Key, job *snapshots.Job) {
	s.mu.Lock()
	s.jobs[key] = job
	s.mu.Unlock()
	time.AfterFunc(resultTime, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.jobs[key] == job {
			delete(s.jobs, key)
		}
	})
	select {
	case s.ended <- key:
	case <-s.ctx.Done():
	}
}

// Job returns the last job for a Cluster, which never changes; nil if there is none.
func (s *Saver) Job(cluster engine.Key) *snapshots.Job {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.jobs[cluster]
}

// Watch reports the end of each job to one caller, until the context ends.
func (s *Saver) Watch(ctx context.Context, ended func(engine.Key)) {
	for {
		select {
		case key := <-s.ended:
			ended(key)
		case <-ctx.Done():
			return
		}
	}
}
