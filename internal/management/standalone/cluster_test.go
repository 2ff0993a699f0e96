// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"net"
	"reflect"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/homes"
)

func TestInvalidOptions(t *testing.T) {
	dir := t.TempDir()
	for want, options := range map[string]Options{
		"--listen-address":       {Home: dir, ListenAddress: "localhost"},
		"--api-server-port":      {Home: dir, APIServerPort: 70000},
		"--etcd-port":            {Home: dir, APIServerPort: 7000, EtcdPort: 7000},
		"slipway image binaries": {Home: dir, BinariesDir: dir},
	} {
		if _, err := Start(t.Context(), options); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q is missing in: %v", want, err)
		}
	}
}

func TestListenAddressIsKept(t *testing.T) {
	home := homes.New(t)
	working := fakeBinaries(t, nil)
	for _, step := range []struct{ recorded, given, want string }{
		{"", "", "127.0.0.1"}, {"0.0.0.0", "", "0.0.0.0"}, {"0.0.0.0", "127.0.0.2", "127.0.0.2"},
	} {
		if err := home.WriteSettings(datadir.Settings{ListenAddress: step.recorded}); err != nil {
			t.Fatal(err)
		}
		m, err := prepare(Options{Home: string(home), BinariesDir: working, ListenAddress: step.given})
		if err != nil || m.listen.String() != step.want {
			t.Errorf("recorded %q, given %q: %v, %v; want %s", step.recorded, step.given, m, err, step.want)
		}
	}
}

func TestFailedStartKeepsSettings(t *testing.T) {
	home := homes.New(t)
	before := datadir.Settings{ListenAddress: "127.0.0.1", APIServerPort: 1, Disabled: []string{"docker"}}
	if err := home.WriteSettings(before); err != nil {
		t.Fatal(err)
	}
	port, err := ports.Choose(net.IPv4(127, 0, 0, 2), home)
	if err != nil {
		t.Fatal(err)
	}
	// Read the file during the start too: the process may be killed then.
	check := func(phase string, _ bool, _ string) {
		if got, err := home.ReadSettings(); err != nil || !reflect.DeepEqual(got, before) {
			t.Errorf("settings at %s: %+v, %v", phase, got, err)
		}
	}
	_, err = Start(t.Context(), Options{
		Home: string(home), BinariesDir: fakeBinaries(t, map[string]string{supervisor.EtcdName: "exit 1"}),
		ListenAddress: "127.0.0.2", APIServerPort: port, Disabled: []string{}, Progress: check,
	})
	if err == nil || !strings.Contains(err.Error(), "etcd: exit status 1") {
		t.Fatalf("start: %v", err)
	}
	check("the end", true, "")
}
