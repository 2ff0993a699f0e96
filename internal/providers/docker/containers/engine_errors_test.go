// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

func TestEngineErrors(t *testing.T) {
	for text, want := range map[string]bool{
		"OCI runtime create failed: container_linux.go:380: unable to apply caps: operation not permitted: unknown":                      true,
		"runc create failed: unable to start container process: unable to apply caps: can't apply capabilities: operation not permitted": true,
		"crun: set capabilities: Operation not permitted: OCI permission denied":                                                         true,
		"crun: capset: Operation not permitted":  true,
		"open /dev/x: operation not permitted":   false,
		"unable to apply caps: invalid argument": false,
	} {
		if got := foreign.CapabilitiesDenied(errors.New(text)); got != want {
			t.Errorf("%q: privilege denied is %t", text, got)
		}
	}
	for text, want := range map[string]bool{
		"Address already in use": true,
		"driver failed programming external connectivity: listen tcp 127.0.0.1:6443: bind: address already in use": false,
	} {
		if got := foreign.ContainerAddressInUse(errors.New(text)); got != want {
			t.Errorf("%q: address in use is %t", text, got)
		}
	}
	for _, text := range []string{
		"could not find an available, non-overlapping IPv4 address pool among the defaults to assign to the network",
		"all predefined address pools have been fully subnetted",
		"Pool overlaps with other one on this address space",
	} {
		if !foreign.SubnetUnavailable(errors.New(text)) {
			t.Errorf("%q is not recognized as a subnet error", text)
		}
	}
}

// The kernel returns the same error for too many open files and too many inotify instances.
func TestTooManyOpenFiles(t *testing.T) {
	for text, inotify := range map[string]bool{
		"accept4: too many open files": false, "open /var/lib/docker/x: too many open files": false,
		"runc: inotify_init1: too many open files": true, "failed to create fsnotify watcher: too many open files": true,
	} {
		err := withHint(errors.New(text))
		if errorIs[*KernelLimitError](err) != inotify || !strings.Contains(err.Error(), inotifyInstances) || strings.Contains(err.Error(), "LimitNOFILE") == inotify || !strings.Contains(err.Error(), text) {
			t.Errorf("%q with hint is %v", text, err)
		}
	}
}
