// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"

	"github.com/slipway-project/slipway/internal/model/plan"
)

// System is the name of the operator in plans.
const System = "docker"

// describeOwnerUID mentions an owner UID that differs from the target's.
func describeOwnerUID(uid string, on plan.Ref) string {
	if uid == "" || uid == string(on.UID) {
		return ""
	}
	return fmt.Sprintf(", owned by UID %q", uid)
}
