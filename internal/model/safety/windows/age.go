// SPDX-License-Identifier: Apache-2.0

package windows

import (
	"hash/crc32"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// AgedMessage explains the replacement of a Machine for its age.
const AgedMessage = "the maximum age of a MaintenancePolicy is reached"

// Aged reports whether a Machine has reached the maximum age, or else when it will; zero for never. Each Machine is due up to a tenth
// earlier, so that groups of one age do not begin together.
func (g Gate) Aged(machine metav1.Object, now time.Time) (aged bool, due time.Time) {
	if g.MaxAge == 0 {
		return false, time.Time{}
	}
	share := time.Duration(crc32.ChecksumIEEE([]byte(lifecycle.FirstUID(machine))) % 1000)
	due = lifecycle.Created(machine).Add(g.MaxAge - g.MaxAge/10000*share)
	if due.After(now) {
		return false, due
	}
	return true, time.Time{}
}
