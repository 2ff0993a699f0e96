// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"fmt"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// withHint adds the next step to engine errors with a known remedy.
func withHint(err error) error {
	if err == nil {
		return nil
	}
	if client.IsErrConnectionFailed(err) {
		return fmt.Errorf("the container engine does not answer: start it (systemctl start docker, or run dockerd as root): %w", err)
	}
	switch {
	case foreign.DiskFull(err.Error()):
		return fmt.Errorf("the container engine's disk is full: free space there (docker system df, docker system prune): %w", err)
	case foreign.InotifyExhausted(err):
		return errors.Join(&KernelLimitError{Sysctl: inotifyInstances, Recommended: recommendedInotifyInstances}, err)
	case foreign.TooManyOpenFiles(err):
		// The kernel returns the same error for both limits.
		return fmt.Errorf("the container engine has reached its limit of open files (raise LimitNOFILE of its service: systemctl edit docker), or the host its limit of inotify instances (as root: sysctl -w %s=%d): %w",
			inotifyInstances, recommendedInotifyInstances, err)
	case foreign.BindSourceMissing(err):
		return fmt.Errorf("a hostPath of extraMounts does not exist on the container engine's host: create it or correct spec.extraMounts: %w", err)
	}
	return err
}

func isNotFound(err error) bool { return cerrdefs.IsNotFound(err) }

// isConflict reports whether a name is in use or a removal is in progress.
func isConflict(err error) bool { return cerrdefs.IsConflict(err) }

// isNetworkAlreadyExists reports whether a network of that name exists.
func isNetworkAlreadyExists(err error) bool { return isConflict(err) || foreign.NetworkExists(err) }
