// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
)

func TestRemainingEndsWhenClustersReport(t *testing.T) {
	for name, c := range map[string]struct {
		assigned, done string
		missing        []string
		waits          bool
	}{
		"complete": {"new", "new", nil, false}, "new Cluster": {"new", "", nil, false},
		"changing": {"new", "old", nil, true}, "later wave": {"old", "old", nil, true}, "missing template": {"new", "new", []string{"t"}, true},
	} {
		for _, looksComplete := range []bool{true, false} {
			s := Snapshot{Class: &clusterv1.ClusterClass{}, Missing: c.missing, Clusters: []Cluster{{LooksComplete: looksComplete}}}
			s.Class.Annotations = map[string]string{topology.RecordedRevisionsAnnotation: "old,new"}
			s.Clusters[0].Annotations = map[string]string{topology.RevisionAnnotation: c.assigned, topology.DoneRevisionAnnotation: c.done}
			got := remaining(s, clusterv1.ClusterClassStatus{Conditions: []metav1.Condition{refVersionsCondition(s)}})
			if (got != "") != (c.waits && looksComplete) {
				t.Errorf("%s, %t: got %q", name, looksComplete, got)
			}
		}
	}
}
