// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"math"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	firstPoll, longestPoll = 250 * time.Millisecond, 2 * time.Second
	// rereadAfter limits the time in which changes of other objects than the obstacles go unnoticed.
	rereadAfter = 10 * time.Second
)

// obstacle is an object that a job waits for, as last read.
type obstacle struct {
	object *object
	// problem follows the name of the object in a message.
	problem string
}

func (o obstacle) String() string { return refTo(o.object).String() + " " + o.problem }

// await reads a side until no job has an obstacle. When the obstacles have not become fewer for the time of Patience, each
// becomes the problem of its job.
//
// Reading a large side takes seconds from the controllers that the move waits for. So it reads only when all known obstacles have
// changed. Before the first reading, these are the ones in polled.
func (m *mover) await(
	ctx context.Context, side client.Client, jobs []*job, polled []obstacle, obstacles func(*job) []obstacle, read func(context.Context) error,
) error {
	readAt, deadline, fewest := time.Duration(0), m.Patience, math.MaxInt
	for waited, poll := time.Duration(0), firstPoll; len(healthy(jobs)) > 0; waited, poll = waited+poll, min(2*poll, longestPoll) {
		if err := m.Sleep(ctx, poll); err != nil {
			return err
		}
		polled = fromFirstUnchanged(ctx, side, polled)
		if len(polled) > 0 && waited < min(readAt+rereadAfter, deadline) {
			continue
		}
		if err := read(ctx); err != nil {
			return err
		}
		late := where(healthy(jobs), func(j *job) bool { return len(obstacles(j)) > 0 })
		if len(late) == 0 {
			break
		}
		polled, readAt = obstaclesOf(late, obstacles), waited
		if len(polled) < fewest {
			fewest, deadline = len(polled), waited+m.Patience
		}
		if waited >= deadline {
			for _, j := range late {
				j.problem = refusef("after %s, %s; check that its controller runs and that a new Cluster has started, or allow more time with --timeout",
					m.Patience, obstacles(j)[0])
			}
		}
	}
	return nil
}

func obstaclesOf(jobs []*job, obstacles func(*job) []obstacle) (all []obstacle) {
	for _, j := range healthy(jobs) {
		all = append(all, obstacles(j)...)
	}
	return all
}

// fromFirstUnchanged drops obstacles until one is as it was read. It drops all after an error, which the next reading reports.
func fromFirstUnchanged(ctx context.Context, side client.Client, obstacles []obstacle) []obstacle {
	for i, one := range obstacles {
		current, err := get(ctx, side, one.object)
		if err != nil {
			break
		}
		if current.GetResourceVersion() == one.object.GetResourceVersion() {
			return obstacles[i:]
		}
	}
	return nil
}
