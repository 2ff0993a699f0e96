// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
)

func TestLateHostIsNoFailedJoin(t *testing.T) {
	for reason, want := range map[string]string{"WaitingForHost": "waits for a Host", "Bootstrapping": "waiting for a to join", "Failed": "did not join"} {
		machine, controlPlane := &clusterv1.Machine{}, &controlplanev1.KubeadmControlPlane{}
		machine.Name, machine.Spec.Bootstrap.DataSecretName = "a", new("a")
		machine.Spec.InfrastructureRef = clusterv1.ContractVersionedObjectReference{APIGroup: hostsv1.GroupVersion.Group, Kind: hostsv1.HostMachineKind}
		controlPlane.Annotations = map[string]string{controlplanev1.InitializedAnnotation: ""}
		object := &contract.Object{Contract: "v1beta2", Unstructured: &unstructured.Unstructured{Object: map[string]any{
			"status": map[string]any{"conditions": []any{map[string]any{"type": "BootstrapCompleted", "status": "False", "reason": reason}}},
		}}}
		infrastructure := &Infrastructure{Object: object}
		infrastructure.BootstrapEnded, infrastructure.BootstrapFailure = bootstrapResult(object, false)
		s := newState(Snapshot{
			Now: time.Now(), ControlPlane: controlPlane, Machines: []*clusterv1.Machine{machine},
			Objects: map[string]MachineObjects{"a": {Config: &bootstrapv1.KubeadmConfig{}, Infrastructure: infrastructure}},
		})
		if got := waitForMachines(s); got == nil || !strings.Contains(got.Outcome.Message, want) {
			t.Errorf("%s: got %+v, want %q", reason, got, want)
		}
	}
}
