// SPDX-License-Identifier: Apache-2.0

package contract

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestCopiesKeepTheConditionsOfOthers(t *testing.T) {
	at := metav1.NewTime(time.Unix(1_800_000_000, 0).UTC())
	stored := clusterv1.Conditions{
		{Type: "BootstrapReady", Status: "False", Reason: "Waiting"},
		{Type: "AgentHealthy", Status: "False", Reason: strings.Repeat("r", 300), Message: "down"},
	}
	before := stored.DeepCopy()
	current := []metav1.Condition{
		{Type: "BootstrapConfigReady", Status: "True", Reason: "Ready", LastTransitionTime: at},
		{Type: "InfrastructureReady", Status: "False", Reason: "NotReady", Message: "the host boots", LastTransitionTime: at},
	}
	want := clusterv1.Conditions{
		{Type: "BootstrapReady", Status: "True", LastTransitionTime: at},
		{Type: "AgentHealthy", Status: "False", Reason: strings.Repeat("r", 256), Message: "down"},
		{Type: "InfrastructureReady", Status: "False", LastTransitionTime: at},
	}
	if diff := cmp.Diff(want, WithCopies(stored, current, MachineCopies)) + cmp.Diff(before, stored); diff != "" {
		t.Error(diff)
	}
}
