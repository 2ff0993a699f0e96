// SPDX-License-Identifier: Apache-2.0

package foreign

import "strings"

// IsEtcdAlarm reports whether an error in the status of a member is an alarm, which may be that of any member.
func IsEtcdAlarm(problem string) bool {
	return strings.HasPrefix(problem, "memberID:") || strings.HasPrefix(problem, "alarm:")
}
