// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// forwardingPath returns the sysctl file that controls forwarding for an IP family.
func forwardingPath(v6 bool) string {
	if v6 {
		return "/proc/sys/net/ipv6/conf/all/forwarding"
	}
	return "/proc/sys/net/ipv4/ip_forward"
}

// ensureForwarding enables forwarding and reports whether it is enabled. In a container, /proc/sys is
// usually read-only. This is not an error, because the container runtime runs the ptp plugin on the
// node, which enables forwarding before the first pod has an address.
func ensureForwarding(path string) (on bool, err error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return false, fmt.Errorf("read forwarding: %w", err)
	}
	if strings.TrimSpace(string(b)) != "0" {
		return true, nil
	}
	err = os.WriteFile(path, []byte("1\n"), 0)
	if errors.Is(err, unix.EROFS) || errors.Is(err, fs.ErrPermission) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("enable forwarding: %w", err)
	}
	return true, nil
}
