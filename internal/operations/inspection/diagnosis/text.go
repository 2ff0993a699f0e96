// SPDX-License-Identifier: Apache-2.0

package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/system/phrase"
)

// ProblemSummary returns the first line of a problem, for progress.
func ProblemSummary(p Problem) string {
	text := DropRepeatedCauses(strings.TrimPrefix(phrase.FirstLine(p.Condition.Message), "* "))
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
		return p.String() + ": " + DropRepeatedCauses(message)
	}
	return p.String() + ": " + ConditionStatus(p.Condition)
}

func ConditionStatus(condition metav1.Condition) string {
	return fmt.Sprintf("%s is %s (%s)", condition.Type, condition.Status, condition.Reason)
}

// DropRepeatedCauses removes from "a: cause; b: cause" the parts with a cause that was named before.
func DropRepeatedCauses(text string) string {
	seen := map[string]bool{}
	parts := slices.DeleteFunc(strings.Split(text, "; "), func(part string) bool {
		cause := part[strings.LastIndex(part, ": ")+1:]
		again := seen[cause]
		seen[cause] = true
		return again
	})
	return strings.Join(parts, "; ")
}
