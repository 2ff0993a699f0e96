// SPDX-License-Identifier: Apache-2.0

package topology

import (
	"fmt"
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

func TestInvalidExpressionInClass(t *testing.T) {
	input := readPoolInput(t)
	input.Class.Spec.Workers.MachineDeployments[0].HealthCheck.Checks.UnhealthyExpressions = []clusterv1.UnhealthyExpression{{Expression: "1 +"}}
	objects := mustCompute(t, input)
	for want, got := range map[string]any{
		"expression:1 +": objects.Workers[0].HealthCheck,
		"MachineDeployment a: healthCheck.checks.unhealthyExpressions[0] is invalid": objects.Warnings,
		"[worker].healthCheck.checks.unhealthyExpressions[0] is invalid":             Mistakes(input.Class),
	} {
		if !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("got %v, want %q in it", got, want)
		}
	}
}
