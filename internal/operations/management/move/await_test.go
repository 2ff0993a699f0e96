// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// changingSide has one object, which changes at a time.
type changingSide struct {
	client.Client
	now, changesAt time.Duration
}

func (s *changingSide) Get(_ context.Context, _ client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	into.SetResourceVersion("old")
	if s.now >= s.changesAt {
		into.SetResourceVersion("new")
	}
	return nil
}

func TestAwaitReadsRarely(t *testing.T) {
	for name, test := range map[string]struct {
		changesAt, ends time.Duration
		readings        int
		problem         string
	}{
		"at once":       {0, firstPoll, 1, ""},
		"after a while": {7 * time.Second, 7750 * time.Millisecond, 2, ""},
		"never":         {time.Hour, 33750 * time.Millisecond, 4, "after 30s, Cluster a/one is busy; check that its controller runs"},
	} {
		side := &changingSide{changesAt: test.changesAt}
		m := &mover{Options: Options{Patience: 30 * time.Second, Sleep: func(_ context.Context, pause time.Duration) error {
			side.now += pause
			return nil
		}}}
		j, readings := jobFor(named(clusterKind, "a", "one"), Interrupted, nil), 0
		obstacles := func(j *job) []obstacle {
			if j.root.GetResourceVersion() == "new" {
				return nil
			}
			return []obstacle{{j.root, "is busy"}}
		}
		err := m.await(t.Context(), side, []*job{j}, nil, obstacles, func(ctx context.Context) (err error) {
			readings++
			j.root, err = get(ctx, side, j.root)
			return err
		})
		if err != nil || side.now != test.ends || readings != test.readings {
			t.Errorf("%s: %d readings in %s, want %d in %s; error %v", name, readings, side.now, test.readings, test.ends, err)
		}
		if (j.problem == nil) != (test.problem == "") || j.problem != nil && !strings.HasPrefix(j.problem.Error(), test.problem) {
			t.Errorf("%s: the problem is %v, want %q", name, j.problem, test.problem)
		}
	}
}

func TestAwaitOutlastsPatienceWithProgress(t *testing.T) {
	side := &changingSide{}
	m := &mover{Options: Options{Patience: 5 * time.Second, Sleep: func(_ context.Context, pause time.Duration) error {
		side.now += pause
		return nil
	}}}
	j := jobFor(named(clusterKind, "a", "one"), Interrupted, nil)
	left := slices.Repeat([]obstacle{{j.root, "is busy"}}, 20)
	err := m.await(t.Context(), side, []*job{j}, nil, func(*job) []obstacle { return left }, func(context.Context) error {
		left = left[1:]
		return nil
	})
	if err != nil || j.problem != nil || side.now < 2*m.Patience {
		t.Errorf("after %s: problem %v, error %v", side.now, j.problem, err)
	}
}
