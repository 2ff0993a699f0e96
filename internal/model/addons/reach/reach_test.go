// SPDX-License-Identifier: Apache-2.0

package reach

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestCutOff(t *testing.T) {
	for _, c := range []struct {
		condition corev1.NodeCondition
		want      bool
	}{
		{corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue}, false},
		{corev1.NodeCondition{Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionFalse, Reason: "PeerAnswers"}, false},
		{corev1.NodeCondition{Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionFalse, Reason: NoPeerReason}, true},
		{corev1.NodeCondition{Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionTrue, Reason: "CalicoIsDown"}, true},
	} {
		if got, _ := CutOff(&corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{c.condition}}}); got != c.want {
			t.Errorf("%+v: got %t", c.condition, got)
		}
	}
}
