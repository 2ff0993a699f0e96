// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/plan"
)

func TestFirstMachineMayHoldData(t *testing.T) {
	const day = 24 * time.Hour
	for name, test := range map[string]struct {
		host         Infrastructure
		age, probing time.Duration
		want         bool
	}{
		"its host is being prepared":          {Infrastructure{}, time.Minute, day, false},
		"kubeadm runs":                        {Infrastructure{BootstrapBegun: true}, time.Minute, day, true},
		"its provider cannot be read":         {Infrastructure{ReadError: "not listed"}, time.Minute, day, true},
		"kubeadm has failed":                  {Infrastructure{BootstrapBegun: true, BootstrapEnded: true, BootstrapFailure: "code 1"}, time.Minute, day, false},
		"kubeadm has succeeded long ago":      {Infrastructure{BootstrapBegun: true, BootstrapEnded: true}, day, day, true},
		"nothing has answered in time":        {Infrastructure{BootstrapBegun: true}, kubeadmJoinTimeout, day, false},
		"the management cluster has been off": {Infrastructure{BootstrapBegun: true}, day, time.Second, true},
	} {
		machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "a", CreationTimestamp: metav1.NewTime(testTime.Add(-test.age))}}
		machine.Spec.Bootstrap.DataSecretName = new("a")
		s := newState(Snapshot{
			Now: testTime, ControlPlane: &controlplanev1.KubeadmControlPlane{}, Machines: []*clusterv1.Machine{machine},
			Objects:  map[string]MachineObjects{"a": {Infrastructure: &test.host}},
			Workload: plan.Known[Workload]{Err: "no answer"}, Connecting: true, LastContact: testTime.Add(-test.probing),
		})
		if s.holdsNoData == test.want {
			t.Errorf("%s: it may hold data: %t, want %t", name, !s.holdsNoData, test.want)
		}
	}
}
