// SPDX-License-Identifier: Apache-2.0

package machinedeployment

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestCanAdopt(t *testing.T) {
	wide := map[string]string{clusterv1.ClusterNameLabel: "demo"}
	for _, test := range []struct {
		name     string
		selector map[string]string
		owner    string
		want     bool
	}{
		{"orphaned", wide, "workers", true},
		{"orphaned, empty selector", nil, "workers", true},
		{"orphaned, other selector", map[string]string{"pool": "b"}, "workers", false},
		{"another MachineDeployment", wide, "others", false},
		{"standalone", wide, "", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			deployment := &clusterv1.MachineDeployment{ObjectMeta: metav1.ObjectMeta{Name: "workers"}}
			deployment.Spec.Selector.MatchLabels = test.selector
			set := &clusterv1.MachineSet{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{clusterv1.ClusterNameLabel: "demo"}}}
			if test.owner != "" {
				set.Labels[clusterv1.MachineDeploymentNameLabel] = test.owner
			}
			if got := canAdopt(deployment, set); got != test.want {
				t.Errorf("got %t, want %t", got, test.want)
			}
		})
	}
}
