// SPDX-License-Identifier: Apache-2.0

package foreign

import "strings"

// HAProxyAlerts returns the errors in the output of a check of this configuration file, without their summary.
func HAProxyAlerts(output, file string) []string {
	var kept []string
	for line := range strings.Lines(output) {
		if _, alert, found := strings.Cut(line, "[ALERT]"); found && !strings.Contains(alert, "rrors found") && !strings.Contains(alert, "rror(s) found") {
			if _, text, numbered := strings.Cut(alert, ") : "); numbered {
				alert = text
			}
			kept = append(kept, strings.TrimSpace(strings.ReplaceAll(alert, file+":", "line ")))
		}
	}
	return kept
}
