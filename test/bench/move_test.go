// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/watch"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestCheckSameMachines(t *testing.T) {
	before := map[string]string{"a": "1 Running"}
	if err := checkSameMachines(before, map[string]string{"a": "1 Running"}); err != nil {
		t.Error(err)
	}
	for _, after := range []map[string]string{{}, {"a": "2 Running"}, {"b": "1 Running"}, {"a": "1 Running", "b": "2 Pending"}} {
		if checkSameMachines(before, after) == nil {
			t.Errorf("%v passes for %v", after, before)
		}
	}
}

func TestMoveTablesJudgeTheAim(t *testing.T) {
	for _, test := range []struct {
		clusters, seconds int
		want              string
	}{{100, 59, "is met"}, {100, 60, "is **missed**"}, {3, 5, "is not decided"}, {200, 90, "is not decided"}} {
		b := benchmark{clusters: test.clusters}
		if text := b.moveTables(moveResults{available: time.Duration(test.seconds) * time.Second}, 4); !strings.Contains(text, test.want) {
			t.Errorf("%+v:\n%s", test, text)
		}
	}
}

func TestCountPauses(t *testing.T) {
	events := make(chan watch.Event, 10)
	for _, step := range []string{"a runs", "b pauses", "b pauses", "c pauses", "b leaves", "a pauses", "c runs", "d pauses", "a leaves"} {
		cluster, event := &clusterv1.Cluster{}, watch.Modified
		cluster.Name, cluster.Annotations, cluster.Spec.Paused = step[:1], map[string]string{clusterv1.MoveAnnotation: "{}"}, new(step[2:] != "runs")
		if step[2:] == "leaves" {
			event = watch.Deleted
		}
		events <- watch.Event{Type: event, Object: cluster}
	}
	close(events)
	if most := countPauses(events); most != 2 {
		t.Errorf("got %d, want 2", most)
	}
}
