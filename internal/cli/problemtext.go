// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

// problemMessage returns the message of a problem, without the advice to replace a Machine that is replaced anyway.
func problemMessage(p diagnosis.Problem) string {
	if p.Replacement == nil {
		return p.Condition.Message
	}
	return strings.Replace(p.Condition.Message, "; delete Machine "+p.Replacement.Machine+" to replace it", "", 1)
}

// problemSummary returns the first line of a problem, for progress.
func problemSummary(p diagnosis.Problem) string {
	text := dropRepeatedCauses(strings.TrimPrefix(firstLine(problemMessage(p)), "* "))
	if text == "" {
		text = p.Condition.Reason
	}
	return fmt.Sprintf("%s %s: %s", p.Kind, p.GetName(), text)
}

// problemDetails returns the reason and the whole message of a problem.
func problemDetails(p diagnosis.Problem) string {
	if message := strings.TrimSpace(problemMessage(p)); message != "" {
		return fmt.Sprintf("%s %s: %s: %s", p.Kind, p.GetName(), p.Condition.Reason, message)
	}
	return fmt.Sprintf("%s %s: %s", p.Kind, p.GetName(), conditionStatus(p.Condition))
}

// causeText returns a root cause in one line.
func causeText(p diagnosis.Problem) string {
	if message := oneLine(strings.TrimPrefix(problemMessage(p), "* ")); message != "" {
		return p.String() + ": " + message
	}
	return p.String() + ": " + conditionStatus(p.Condition)
}

func conditionStatus(condition metav1.Condition) string {
	return fmt.Sprintf("%s is %s (%s)", condition.Type, condition.Status, condition.Reason)
}
