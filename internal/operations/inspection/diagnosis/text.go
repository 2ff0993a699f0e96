// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// ProblemSummary returns the first line of a problem, for progress.
func ProblemSummary(p Problem) string {
	text := foreign.DropRepeatedCauses(strings.TrimPrefix(phrase.FirstLine(p.Condition.Message), "* "))
	if text == "" {
		text = p.Condition.Reason
	}
	return fmt.Sprintf("%s %s: %s", p.Kind, p.GetName(), text)
}

// ProblemDetails returns the reason and the whole message of a problem.
func ProblemDetails(p Problem) string {
	if message := strings.TrimSpace(p.Condition.Message); message != "" {
		return fmt.Sprintf("%s %s: %s: %s", p.Kind, p.GetName(), p.Condition.Reason, message)
	}
	return fmt.Sprintf("%s %s: %s", p.Kind, p.GetName(), ConditionStatus(p.Condition))
}

// CauseText returns a root cause in one line.
func CauseText(p Problem) string {
	if message := phrase.OneLine(strings.TrimPrefix(p.Condition.Message, "* ")); message != "" {
		return p.String() + ": " + foreign.DropRepeatedCauses(message)
	}
	return p.String() + ": " + ConditionStatus(p.Condition)
}

func ConditionStatus(condition metav1.Condition) string {
	return fmt.Sprintf("%s is %s (%s)", condition.Type, condition.Status, condition.Reason)
}
