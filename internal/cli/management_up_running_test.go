// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"os"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone"
)

func TestOtherSettings(t *testing.T) {
	state := standalone.State{
		ListenAddress: "::1", APIServerPort: 6443, EtcdPort: 2379, Disabled: []string{"docker"},
		Arguments: strings.Fields("slipway up --of-a-later-version=1 --metrics-bind-address 127.0.0.1:8080 --runaway-limit=3"),
	}
	for arguments, want := range map[string]string{
		"": "",
		"--listen-address 0:0::1 --api-server-port 6443 --etcd-port 0 --disable docker --metrics-bind-address 127.0.0.1:8080 --runaway-limit 3.0": "",
		"--listen-address 127.0.0.2":        "--listen-address=::1",
		"--api-server-port 1 --etcd-port 2": "--api-server-port=6443 --etcd-port=2379",
		"--disable memory":                  "--disable=docker",
		"--no-controllers":                  "--no-controllers=false",
		"--metrics-bind-address 0":          "--metrics-bind-address=127.0.0.1:8080",
		"--profiler-address 127.0.0.1:6060": "--profiler-address=''",
		"--runaway-limit 1":                 "--runaway-limit=3",
	} {
		if got := strings.Join(otherSettings(parseUpArguments(strings.Fields(arguments)), state), " "); got != want {
			t.Errorf("%s: got %q, want %q", arguments, got, want)
		}
	}
}

func TestUpRejectsFlagsBeforeBuild(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("SLIPWAY_CACHE", cache)
	t.Setenv("SLIPWAY_HOME", t.TempDir())
	for arguments, want := range map[string]string{
		"--listen-address localhost":         "is not an IP address",
		"--listen-address 127.255.255.255":   "broadcast",
		"--api-server-port 70000":            "is not a port",
		"--no-controllers --runaway-limit 2": "--runaway-limit is for the controllers",
	} {
		tool, _, failures := newTool()
		// The build of this version fails, so nothing is started.
		if code := tool.run(t.Context(), strings.Fields("up --kubernetes-version v1.2.3 "+arguments)); code == 0 || !strings.Contains(failures.String(), want) {
			t.Errorf("%s: exit code %d, and %q is missing in:\n%s", arguments, code, want, failures)
		}
	}
	if built, err := os.ReadDir(cache); err != nil || len(built) > 0 {
		t.Errorf("built first: %v %v", built, err)
	}
}
