// SPDX-License-Identifier: Apache-2.0

package foreign

import "strings"

// ServiceExit returns the status in systemd's message about the exit of a service.
func ServiceExit(message string) (status string, found bool) {
	_, status, found = strings.Cut(message, "Main process exited, ")
	return status, found
}
