// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	"reflect"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/test/plantest"
)

func TestPlan(t *testing.T) {
	plantest.Golden(t, plantest.Controller[Snapshot, clusterv1.ClusterClassStatus]{
		Plan: Plan,
		Now:  func(s Snapshot) time.Time { return s.Now },
	})
}

// TestNextClusters checks which clusters get the current revision while at most two may change at the same time.
func TestNextClusters(t *testing.T) {
	class := &clusterv1.ClusterClass{ObjectMeta: metav1.ObjectMeta{Name: "one", Annotations: map[string]string{
		waves.MaxChangingAnnotation: "2", topology.RecordedRevisionsAnnotation: "one-1,one-2",
	}}}
	current, err := topology.Revision{Class: class}.Name()
	if err != nil {
		t.Fatal(err)
	}
	cluster := func(name, assigned, done string) Cluster {
		return Cluster{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: map[string]string{topology.RevisionAnnotation: assigned, topology.DoneRevisionAnnotation: done}},
			Available: &metav1.Condition{Status: metav1.ConditionTrue}}
	}
	paused := cluster("paused", current, "one-2")
	paused.Paused = true
	moving, arriving := paused, cluster("arriving", "one-3", "one-3")
	moving.Moving, arriving.Paused = true, true
	for _, test := range []struct {
		name     string
		clusters []Cluster
		next     []string
	}{
		{"all have the previous revision", []Cluster{cluster("a", "one-2", "one-2"), cluster("b", "one-2", "one-2"), cluster("c", "one-2", "one-2")}, []string{"a", "b"}},
		{"one changes to the current revision", []Cluster{cluster("a", "one-2", "one-2"), cluster("b", current, "one-2")}, nil},
		{"a pause does not hide an incomplete change", []Cluster{cluster("a", "one-2", "one-2"), paused}, nil},
		{"the next wave waits for a move", []Cluster{cluster("a", "one-2", "one-2"), moving}, nil},
		{"a paused one keeps a revision whose Secret is not copied yet", []Cluster{arriving}, nil},
		{"some still change to the previous revision", []Cluster{cluster("a", "one-1", "one-1"), cluster("b", "one-2", "one-1"), cluster("c", "one-2", "one-1")}, []string{"b", "c"}},
		{"one comes from another class", []Cluster{cluster("a", "other-1", "other-1"), cluster("b", current, "one-2")}, []string{"a"}},
	} {
		var next []string
		for _, chosen := range newProgress(Snapshot{Class: class, Clusters: test.clusters}).Next {
			next = append(next, chosen.Name)
		}
		if !slices.Equal(next, test.next) {
			t.Errorf("%s: clusters %v get it now, want %v", test.name, next, test.next)
		}
	}
}

func TestCurrentRevisionIsRecordedLast(t *testing.T) {
	class := &clusterv1.ClusterClass{ObjectMeta: metav1.ObjectMeta{Name: "one", Annotations: map[string]string{
		topology.RecordedRevisionsAnnotation: "one-1,one-2",
	}}}
	decided, _ := planRevisions(Snapshot{Class: class, Clusters: []Cluster{{}}}, progress{revision: "one-1"})
	if want := plan.Act("RecordingRevision", "", recordRevisions(class, []string{"one-2", "one-1"})); !reflect.DeepEqual(decided, want) {
		t.Errorf("after a change was taken back: got %+v, want %+v", decided, want)
	}
}
