// SPDX-License-Identifier: Apache-2.0

package saver

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Package workload tests whole snapshots, because it has real members.

type hangingReader struct {
	client.Reader
	started, release chan struct{}
}

func (r hangingReader) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	r.started <- struct{}{}
	<-r.release
	return errors.New("gone")
}

func TestNamespacesShareTheJobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reader := hangingReader{started: make(chan struct{}, 100), release: make(chan struct{})}
		s := New(t.Context(), reader, nil)
		startTen := func(namespace, reason string, want int) {
			t.Helper()
			for i := range 20 {
				take := snapshots.Take{Cluster: plan.Ref{Namespace: namespace, Name: fmt.Sprint(reason, i/2)}, Reason: reason}
				if err := s.Operate(t.Context(), take); err != nil {
					t.Fatal(err)
				}
			}
			if synctest.Wait(); len(reader.started) != want {
				t.Errorf("%d jobs have started, want %d", len(reader.started), want)
			}
		}
		startTen("a", snapshots.OnSchedule, 2)
		startTen("a", snapshots.OnRequest, 3)
		startTen("b", snapshots.OnSchedule, 4)
		close(reader.release)
		startTen("b", snapshots.OnSchedule, 30)
		if result := s.Job(engine.Key{Namespace: "b", Name: "schedule9"}).Result; result.Problem != "read the Cluster: gone" {
			t.Errorf("result: %+v", result)
		}
	})
}

func TestChooseMember(t *testing.T) {
	view := etcd.View{Statuses: map[string]etcd.MemberStatus{}, Members: []etcd.Member{
		{ID: 1, Name: "good"}, {ID: 2, Name: "full", Alarms: []string{"NOSPACE"}}, {ID: 3, Name: "corrupt", Alarms: []string{"CORRUPT"}},
		{ID: 4, Name: "learner", Learner: true}, {ID: 5, Name: "behind"}, {ID: 6, Name: "isolated"},
	}}
	for _, member := range view.Members {
		view.Statuses[member.Name] = etcd.MemberStatus{ID: member.ID, Leader: 1, RaftAppliedIndex: 9000}
	}
	view.Statuses["behind"], view.Statuses["isolated"] = etcd.MemberStatus{ID: 5, Leader: 1}, etcd.MemberStatus{ID: 6, RaftAppliedIndex: 9000}
	for attempt, want := range []string{"full", "good", "full"} {
		if got, err := chooseMember(view, attempt); got != want {
			t.Errorf("attempt %d: %s, %v", attempt, got, err)
		}
	}
}
