// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"strings"
	"testing"
)

func TestKnownCause(t *testing.T) {
	for output, want := range map[string]string{
		"systemd[1]: Failed to create control group inotify object: Too many open files\nFailed to allocate manager object: Too many open files": "fs.inotify.max_user_instances",
		"kubelet: inotify_add_watch /sys/fs/cgroup: no space left on device":                                                                     "fs.inotify.max_user_watches",
		"write /var/lib/etcd/x: no space left on device":                                                                                         "disk is full",
		"all is well": "",
	} {
		cause := knownCause(output)
		if (cause == nil) != (want == "") || (cause != nil && !strings.Contains(cause.Error(), want)) {
			t.Errorf("%q: cause is %v, want %q", output, cause, want)
		}
	}
}

func TestLastLine(t *testing.T) {
	for console, want := range map[string]string{
		"": "", "\r\n \r\n": "",
		"one\r\n[\x1b[0;1;31mFAILED\x1b[0m] Failed to start \x1b[0;1;39mcontainerd.service\x1b[0m.\r\n\r\n": "[FAILED] Failed to start containerd.service.",
		"no end": "no end", "a\x07b\n": "a b", strings.Repeat("x", 300): strings.Repeat("x", 200) + " ...",
	} {
		if got := lastLine(console); got != want {
			t.Errorf("%q: last line is %q, want %q", console, got, want)
		}
	}
}

func TestParseBootState(t *testing.T) {
	for output, want := range map[string]BootState{
		"":                       {},
		"starting\nactivating\n": {System: "starting", Containerd: "activating"},
		"starting\nactive\n":     {System: "starting", Containerd: "active", Ready: true},
		"degraded\nactive\n":     {System: "degraded", Containerd: "active", Ready: true},
		"running\nfailed\n":      {System: "running", Containerd: "failed"},
		"stopping\nactive\n":     {System: "stopping", Containerd: "active"},
	} {
		if got := parseBootState(output); got != want {
			t.Errorf("%q is %+v, want %+v", output, got, want)
		}
	}
}
