// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
)

func TestCordonKeepsTheAutoscalerAway(t *testing.T) {
	for _, byUser := range []bool{false, true} {
		s, node := state{}, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{inplace.CordonAnnotation: "a"}}}
		if s.Machine, s.Node.Value = new(clusterv1.Machine), node; byUser {
			node.Annotations[scaleDownDisabled] = "true"
		}
		sets := strings.Contains(cordonForUpdate(s, node).String(), annotationPath(scaleDownDisabled))
		if sets {
			node.Annotations[scaleDownDisabled], node.Annotations[heldAnnotation] = "true", "true"
		}
		if removes := strings.Contains(fmt.Sprint(liftCordon(s)), annotationPath(scaleDownDisabled)); sets == byUser || removes == byUser {
			t.Errorf("set by the user: %t; the cordon sets it: %t, and removes it: %t", byUser, sets, removes)
		}
	}
}
