// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// TestHoldsNoData checks that without a status, and while the workload cluster is unreachable, the
// KubeadmConfig shows whether a Machine may hold data.
func TestHoldsNoData(t *testing.T) {
	joins, seen := &bootstrapv1.KubeadmConfig{}, &bootstrapv1.KubeadmConfig{}
	joins.Spec.JoinConfiguration.ControlPlane = &bootstrapv1.JoinControlPlane{}
	seen.Annotations = map[string]string{clusterv1.MachineCertificatesExpiryDateAnnotation: "2027-01-02T03:04:05Z"}
	for _, test := range []struct {
		name   string
		config *bootstrapv1.KubeadmConfig
		want   bool
	}{
		{"it initializes", &bootstrapv1.KubeadmConfig{}, true},
		{"it joins", joins, false},
		{"its certificate was read", seen, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := Snapshot{
				ControlPlane: &controlplanev1.KubeadmControlPlane{},
				Machines:     []*clusterv1.Machine{{ObjectMeta: metav1.ObjectMeta{Name: "a"}}},
				Objects:      map[string]MachineObjects{"a": {Config: test.config}},
				Workload:     plan.Known[Workload]{Err: "the API server does not answer"},
			}
			if got := holdsNoData(s); got != test.want {
				t.Errorf("holdsNoData: %t, want %t", got, test.want)
			}
		})
	}
}

// TestHasNoMember checks that a Machine without a status does not count as one that failed to join. Its
// member exists and cannot be found by the status.
func TestHasNoMember(t *testing.T) {
	made := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	provisioned := true
	for _, test := range []struct {
		name  string
		told  *bool
		after time.Duration
		want  bool
	}{
		{"it did not join", &provisioned, time.Minute, true},
		{"its status is lost", nil, time.Minute, false},
		{"its status stays lost", nil, time.Hour, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			machine := &clusterv1.Machine{ObjectMeta: metav1.ObjectMeta{Name: "a", CreationTimestamp: metav1.NewTime(made)}}
			machine.Spec.ProviderID, machine.Status.Initialization.InfrastructureProvisioned = "docker:////a", test.told
			controlPlane := &controlplanev1.KubeadmControlPlane{}
			controlPlane.Annotations = map[string]string{controlplanev1.InitializedAnnotation: ""}
			s := Snapshot{
				Now: made.Add(test.after), ControlPlane: controlPlane, Machines: []*clusterv1.Machine{machine},
				Objects: map[string]MachineObjects{"a": {Config: &bootstrapv1.KubeadmConfig{}, Infrastructure: &Infrastructure{BootstrapEnded: true}}},
				Etcd:    plan.Known[etcd.View]{Value: etcd.View{Members: []etcd.Member{{ID: 1, Name: "node-a"}}}},
			}
			if got := newState(s).machine("a").noMember; got != test.want {
				t.Errorf("noMember: %t, want %t", got, test.want)
			}
		})
	}
}
