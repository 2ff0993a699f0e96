// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"strings"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"
)

// serviceVariable has the name of the systemd unit that runs this process. The unit of the packages sets it.
const serviceVariable = "SLIPWAY_SERVICE"

// ServiceName returns the systemd unit that runs this process, such as slipway@alice; empty for other processes.
func ServiceName() string { return strings.TrimSuffix(os.Getenv(serviceVariable), ".service") }

// notifyReady reports the readiness to systemd, if it waits for this process.
func notifyReady() error {
	if os.Getenv(detachedVariable) != "" {
		return nil // the socket belongs to the caller of slipway up --detach
	}
	_, err := daemon.SdNotify(false, daemon.SdNotifyReady)
	return err
}

// startLimit returns the time limit of a step. A service gets more: at boot, all nodes of the machine start at the same
// time, and no user waits for an error.
func startLimit(usual time.Duration) time.Duration {
	if ServiceName() != "" {
		return 5 * usual
	}
	return usual
}
