// SPDX-License-Identifier: Apache-2.0

package lifecycle

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestPaused(t *testing.T) {
	yes, no := true, false
	cluster := func(paused *bool) *clusterv1.Cluster {
		return &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Name: "demo"}, Spec: clusterv1.ClusterSpec{Paused: paused}}
	}
	unpaused := &clusterv1.Machine{}
	annotated := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{clusterv1.PausedAnnotation: ""}}}
	for _, test := range []struct {
		name    string
		cluster *clusterv1.Cluster
		object  metav1.Object
		paused  bool
		why     []string
	}{
		{"neither", cluster(nil), unpaused, false, nil},
		{"not paused", cluster(&no), unpaused, false, nil},
		{"no cluster", nil, unpaused, false, nil},
		{"cluster", cluster(&yes), unpaused, true, []string{"Cluster demo"}},
		{"annotation, whatever its value", nil, annotated, true, []string{clusterv1.PausedAnnotation}},
		{"both", cluster(&yes), annotated, true, []string{"Cluster demo", clusterv1.PausedAnnotation}},
	} {
		t.Run(test.name, func(t *testing.T) {
			paused, why := Paused(test.cluster, test.object)
			if paused != test.paused || (why == "") != !paused {
				t.Errorf("paused is %t with reason %q, want %t", paused, why, test.paused)
			}
			for _, part := range test.why {
				if !strings.Contains(why, part) {
					t.Errorf("reason %q does not name %q", why, part)
				}
			}
			want := metav1.ConditionFalse
			if paused {
				want = metav1.ConditionTrue
			}
			if condition := PausedCondition(paused, why); condition.Status != want || condition.Message != why {
				t.Errorf("condition %+v", condition)
			}
		})
	}
}
