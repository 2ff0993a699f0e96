// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"time"

	"github.com/coreos/go-systemd/v22/daemon"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// notifyReady reports the readiness to systemd, if it waits for this process.
func notifyReady() error {
	if os.Getenv(datadir.DetachedVariable) != "" {
		return nil // the socket belongs to the caller of slipway up --detach
	}
	_, err := daemon.SdNotify(false, daemon.SdNotifyReady)
	return err
}

// startLimit returns the time limit of a step. A service gets more: at boot, all nodes of the machine start at the same
// time, and no user waits for an error.
func startLimit(usual time.Duration) time.Duration {
	if datadir.ServiceName() != "" {
		return 5 * usual
	}
	return usual
}
