// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/nodestart"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// The Node in such a message may be that of another Machine, so this one may still need its token.
func TestWaitForCloudControllerIsKnownState(t *testing.T) {
	machine := &clusterv1.Machine{Spec: clusterv1.MachineSpec{ProviderID: "aws:///a/i-1"}}
	machine.Status.Conditions = []metav1.Condition{
		{Type: clusterv1.NodeHealthyCondition, Reason: nodestart.WaitingReason}, nodestart.CloudController.Condition(facts.Subject{}, ""),
	}
	if nodeStateUnknown(machine) {
		t.Error("a lost token would not be created again")
	}
}
