// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"fmt"
	"strings"

	cerrdefs "github.com/containerd/errdefs"
	"github.com/moby/moby/client"
)

// withHint adds the next step to engine errors with a known remedy.
func withHint(err error) error {
	if err == nil {
		return nil
	}
	if client.IsErrConnectionFailed(err) {
		return fmt.Errorf("the container engine does not answer: start it (systemctl start docker, or run dockerd as root): %w", err)
	}
	text := strings.ToLower(err.Error())
	switch {
	case strings.Contains(text, "no space left on device"):
		return fmt.Errorf("the container engine's disk is full: free space there (docker system df, docker system prune): %w", err)
	case strings.Contains(text, "too many open files") && (strings.Contains(text, "inotify") || strings.Contains(text, "fsnotify")):
		return errors.Join(&KernelLimitError{Sysctl: inotifyInstances, Recommended: recommendedInotifyInstances}, err)
	case strings.Contains(text, "too many open files"):
		// The kernel returns the same error for both limits.
		return fmt.Errorf("the container engine has reached its limit of open files (raise LimitNOFILE of its service: systemctl edit docker), or the host its limit of inotify instances (as root: sysctl -w %s=%d): %w",
			inotifyInstances, recommendedInotifyInstances, err)
	case strings.Contains(text, "bind source path does not exist"):
		return fmt.Errorf("a hostPath of extraMounts does not exist on the container engine's host: create it or correct spec.extraMounts: %w", err)
	}
	return err
}

func isNotFound(err error) bool { return cerrdefs.IsNotFound(err) }

// isConflict reports whether a name is in use or a removal is in progress.
func isConflict(err error) bool { return cerrdefs.IsConflict(err) }

// isNetworkAlreadyExists reports whether a network of that name exists. Podman has no error code for this case.
func isNetworkAlreadyExists(err error) bool {
	return isConflict(err) || err != nil && containsFold(err.Error(), "network already exists")
}

// isNetworkInUse reports whether a network could not be deleted because a container uses it. Docker reports "has
// active endpoints", Podman "network is being used".
func isNetworkInUse(err error) bool {
	return err != nil && (containsFold(err.Error(), "active endpoints") || containsFold(err.Error(), "being used"))
}

// isSubnetError reports whether the engine found no subnet or ours overlaps with another network.
func isSubnetError(err error) bool {
	if err == nil {
		return false
	}
	text := err.Error()
	for _, known := range []string{"non-overlapping IPv4", "predefined address pools", "Pool overlaps", "could not find free subnet", "already used on the host", "subnet is already used"} {
		if strings.Contains(text, known) {
			return true
		}
	}
	return false
}

// isPrivilegeDenied reports whether a container did not start because the host withholds capabilities. runc reports
// "unable to apply caps: operation not permitted" or, in newer versions, "can't apply capabilities"; crun reports
// "set capabilities: Operation not permitted" or "capset: Operation not permitted".
func isPrivilegeDenied(err error) bool {
	if err == nil {
		return false
	}
	text := strings.ToLower(err.Error())
	if !strings.Contains(text, "not permitted") {
		return false
	}
	for _, known := range []string{"apply caps", "apply capabilities", "set capabilities", "capset", "bounding set"} {
		if strings.Contains(text, known) {
			return true
		}
	}
	return false
}

// isAddressInUse reports whether a container did not start because its fixed address is in use. Docker reports
// "Address already in use", Podman "requested ip address is already allocated". A host port in use ("bind: address
// already in use") is a different error.
func isAddressInUse(err error) bool {
	if err == nil {
		return false
	}
	text := strings.ToLower(err.Error())
	return strings.Contains(text, "is already allocated to container") ||
		strings.Contains(text, "address already in use") && !strings.Contains(text, "bind:")
}

// isKillTimeout reports whether the engine killed a container that did not exit.
func isKillTimeout(err error) bool {
	return err != nil && (containsFold(err.Error(), "did not receive an exit event") || containsFold(err.Error(), "did not die within timeout"))
}

// isModulesDirMissing reports whether a container could not be created because the host has no modulesDir. Docker
// reports "bind source path does not exist", Podman "statfs ...: no such file or directory".
func isModulesDirMissing(err error) bool {
	if err == nil || !strings.Contains(err.Error(), modulesDir) {
		return false
	}
	return containsFold(err.Error(), "does not exist") || containsFold(err.Error(), "no such file or directory")
}

func containsFold(text, part string) bool {
	return strings.Contains(strings.ToLower(text), strings.ToLower(part))
}
