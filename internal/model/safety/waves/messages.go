// SPDX-License-Identifier: Apache-2.0

package waves

import "strings"

// ReasonIn returns StoppedReason or ProvingReason for a text that contains Lost or Proving of a Step; otherwise it is empty.
// The condition of a class has one reason for all stages.
func ReasonIn(message string) string {
	switch {
	case strings.Contains(message, " has left the rollout before "):
		return StoppedReason
	case strings.Contains(message, "the next wave begins at "):
		return ProvingReason
	}
	return ""
}
