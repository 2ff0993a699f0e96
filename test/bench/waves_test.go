// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/watch"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Each event is NAME:ASSIGNED:DONE. The plan predicts that a changes before b.
func TestWaveRecorder(t *testing.T) {
	for history, asPredicted := range map[string]bool{
		"b:old:old a:new:old a:new:new b:new:old b:new:new": true,
		"a:new:old b:new:old a:new:new b:new:new":           false,
		"b:new:old b:new:new a:new:old a:new:new":           false,
		"a:new:old a:new:new b:new:old b:new:new c:new:old": false,
	} {
		events := watch.NewRaceFreeFake()
		for event := range strings.FieldsSeq(history) {
			parts, cluster := strings.Split(event, ":"), &clusterv1.Cluster{}
			cluster.Name, cluster.Annotations = parts[0], map[string]string{topology.RevisionAnnotation: parts[1], topology.DoneRevisionAnnotation: parts[2]}
			events.Modify(cluster)
		}
		recorder := waveRecorder{oldRevision: "old", started: map[string]bool{}, done: map[string]bool{}}
		if err := recorder.expect(events, [][]string{{"/a"}, {"/b"}}, 2, 200*time.Millisecond); (err == nil) != asPredicted {
			t.Errorf("%s: got error %v", history, err)
		}
	}
}
