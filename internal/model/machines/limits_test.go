// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"errors"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/intstr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestRolloutLimits(t *testing.T) {
	value := func(text string) *intstr.IntOrString { v := intstr.Parse(text); return &v }
	for _, test := range []struct {
		surge, unavailable *intstr.IntOrString
		replicas           int
		want               [2]int
		wantErr            string
	}{
		{nil, nil, 3, [2]int{1, 0}, ""},
		{value("2"), value("1"), 3, [2]int{2, 1}, ""},
		{value("25%"), value("25%"), 10, [2]int{3, 2}, ""},
		{value("0"), value("10%"), 3, [2]int{0, 1}, ""},
		{value("0"), value("5"), 3, [2]int{0, 3}, ""},
		{value("150%"), nil, 4, [2]int{6, 0}, ""},
		{value("0"), value("0"), 3, [2]int{}, "both 0"},
		{value("0%"), value("0"), 3, [2]int{}, "both 0"},
		{value("many"), nil, 3, [2]int{}, `maxSurge: "many"`},
		{value("1"), value("a%"), 3, [2]int{}, `maxUnavailable: "a%"`},
		{value("-1"), nil, 3, [2]int{}, `maxSurge: "-1"`},
	} {
		strategy := clusterv1.MachineDeploymentRolloutStrategy{RollingUpdate: clusterv1.MachineDeploymentRolloutStrategyRollingUpdate{MaxSurge: test.surge, MaxUnavailable: test.unavailable}}
		surge, unavailable, err := RolloutLimits(strategy, test.replicas)
		if (err != nil) != (test.wantErr != "") || (err != nil && !strings.Contains(err.Error(), test.wantErr)) {
			t.Errorf("maxSurge %v, maxUnavailable %v: error %v, want %q", test.surge, test.unavailable, err, test.wantErr)
		}
		if got := [2]int{surge, unavailable}; got != test.want {
			t.Errorf("maxSurge %v and maxUnavailable %v of %d are %v, want %v", test.surge, test.unavailable, test.replicas, got, test.want)
		}
		strategy.Type = clusterv1.OnDeleteMachineDeploymentStrategyType
		if surge, unavailable, err := RolloutLimits(strategy, test.replicas); surge != 0 || unavailable != 0 || err != nil {
			t.Errorf("OnDelete: limits %d and %d, error %v, want none", surge, unavailable, err)
		}
	}
	if _, _, err := RolloutLimits(clusterv1.MachineDeploymentRolloutStrategy{RollingUpdate: clusterv1.MachineDeploymentRolloutStrategyRollingUpdate{
		MaxSurge: value("0"), MaxUnavailable: value("0%")}}, 0); !errors.Is(err, ErrZeroLimits) {
		t.Errorf("both 0: error %v, want ErrZeroLimits", err)
	}
}

func TestMaxInFlight(t *testing.T) {
	value := func(text string) *intstr.IntOrString { v := intstr.Parse(text); return &v }
	for _, test := range []struct {
		limit    *intstr.IntOrString
		replicas int
		want     int
		wantErr  bool
	}{
		{nil, 5, 5, false}, {value("2"), 5, 2, false}, {value("0"), 5, 0, false}, {value("0%"), 5, 0, false},
		{value("50%"), 5, 2, false}, {value("10%"), 5, 1, false}, {value("x"), 5, 0, true},
	} {
		got, err := MaxInFlight(test.limit, test.replicas)
		if got != test.want || (err != nil) != test.wantErr {
			t.Errorf("%v of %d: got %d, error %v, want %d", test.limit, test.replicas, got, err, test.want)
		}
	}
}
