// SPDX-License-Identifier: Apache-2.0

package nodeimages

import "testing"

func TestReplaceVersions(t *testing.T) {
	for old, want := range map[string]string{
		"demo-control-plane-v1-36-3": "demo-control-plane-v1-37-1", "demo": "demo-v1-37-1", "a-v1-36-0-rc-1-big": "a-v1-37-1-big", "v1-35-0-to-v1-36-3": "v1-35-0-to-v1-37-1",
	} {
		if got := replaceNameVersion(old, "v1.37.1"); got != want {
			t.Errorf("%s: got %s, want %s", old, got, want)
		}
	}
	for old, want := range map[string][2]string{
		"slipway/node:v1.36.3": {"v1.36.3", "slipway/node:v1.37.1"}, "registry:5000/node:1.36.3-debian": {"v1.36.3", "registry:5000/node:1.37.1-debian"},
		"node:v1.36.0-rc.1": {"v1.36.0-rc.1", "node:v1.37.1"}, "node:v1.36.3_x1": {"v1.36.3+x1", "node:v1.37.1"}, "node:v1.37.1": {"v1.36.3", "node:v1.37.1"},
	} {
		if got, err := Retag(old, want[0], "v1.37.1"); got != want[1] || err != nil {
			t.Errorf("%s: got %s %v, want %s", old, got, err, want[1])
		}
	}
}

func TestNamesVersion(t *testing.T) {
	for text, want := range map[string]bool{
		"node:v1.36.8": true, "ubuntu-2404-1-36-8.qcow2": true, "node:v1.36.8@sha256:aa": true, "node:v1.36.80": false, "10.1.36.8": false, "node:latest": false,
	} {
		if NamesVersion(text, "v1.36.8") != want {
			t.Errorf("%s: want %t", text, want)
		}
	}
}
