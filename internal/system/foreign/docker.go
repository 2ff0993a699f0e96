// SPDX-License-Identifier: Apache-2.0

package foreign

// This file is for Docker and Podman, which have no error code for these cases.

// TooManyOpenFiles reports EMFILE, which the kernel returns for open files and for instances of inotify.
func TooManyOpenFiles(err error) bool { return errorHasFold(err, "too many open files") }

// InotifyExhausted reports the cases of TooManyOpenFiles that name inotify.
func InotifyExhausted(err error) bool {
	return TooManyOpenFiles(err) && errorHasFold(err, "inotify", "fsnotify")
}

// BindSourceMissing reports that the source of a mount does not exist.
func BindSourceMissing(err error) bool { return errorHasFold(err, "bind source path does not exist") }

// HostPathMissing reports whether a container could not be created because the host lacks this path. Docker
// reports "bind source path does not exist", Podman "statfs ...: no such file or directory".
func HostPathMissing(err error, path string) bool {
	return errorHas(err, path) && errorHasFold(err, "does not exist", "no such file or directory")
}

// NetworkExists reports Podman's refusal of a network's name.
func NetworkExists(err error) bool { return errorHasFold(err, "network already exists") }

// AlreadyInNetwork reports that a container is already connected to a network.
func AlreadyInNetwork(err error) bool { return errorHasFold(err, "already exists in network") }

// NetworkInUse reports whether a network could not be deleted because a container uses it. Docker reports "has
// active endpoints", Podman "network is being used".
func NetworkInUse(err error) bool { return errorHasFold(err, "active endpoints", "being used") }

// SubnetUnavailable reports whether the engine found no subnet, or the requested one overlaps with another network.
func SubnetUnavailable(err error) bool {
	return errorHas(err, "non-overlapping IPv4", "predefined address pools", "Pool overlaps", "could not find free subnet", "already used on the host",
		"subnet is already used")
}

// CapabilitiesDenied reports whether a container did not start because the host withholds capabilities. runc reports
// "unable to apply caps: operation not permitted" or, in newer versions, "can't apply capabilities"; crun reports
// "set capabilities: Operation not permitted" or "capset: Operation not permitted".
func CapabilitiesDenied(err error) bool {
	return errorHasFold(err, "not permitted") && errorHasFold(err, "apply caps", "apply capabilities", "set capabilities", "capset", "bounding set")
}

// ContainerAddressInUse reports whether a container did not start because its fixed address is in use. Docker reports
// "Address already in use", Podman "requested ip address is already allocated". A host port in use ("bind: address
// already in use") is a different error.
func ContainerAddressInUse(err error) bool {
	return errorHasFold(err, "is already allocated to container") || errorHasFold(err, "address already in use") && !errorHasFold(err, "bind:")
}

// KillTimedOut reports whether the engine killed a container that did not exit.
func KillTimedOut(err error) bool {
	return errorHasFold(err, "did not receive an exit event", "did not die within timeout")
}
