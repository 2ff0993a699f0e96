// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/homes"
)

// After a failed upgrade that has not written data yet, the old version can still be started. It records no port.
func TestFailedUpgradeKeepsVersion(t *testing.T) {
	home := homes.New(t)
	if err := home.WriteSettings(datadir.Settings{KubernetesVersion: "v1.98.0"}); err != nil {
		t.Fatal(err)
	}
	newer := fakeBinaries(t, map[string]string{supervisor.EtcdName: "echo no memory; exit 1", supervisor.APIServerName: "echo Kubernetes v1.99.0"})
	if _, err := Start(t.Context(), Options{Home: string(home), BinariesDir: newer}); err == nil || !strings.Contains(err.Error(), "no memory") {
		t.Fatalf("start: %v", err)
	}
	got, err := home.ReadSettings()
	if err != nil {
		t.Fatal(err)
	}
	if got.KubernetesVersion != "v1.98.0" || got.APIServerPort != 0 {
		t.Errorf("after a failed upgrade: %+v", got)
	}
}

func TestCheckBinaries(t *testing.T) {
	for _, c := range []struct{ kubernetes, etcd, refused string }{
		{"v1.37.9", "3.7.1", ""},
		{"v1.37.0", "3.7.0", ""},
		{"v1.38.0", "3.8.0", ""},
		{"unknown", "unknown", ""},
		{"v1.36.9", "3.7.0", "older"},
		{"v1.39.0", "3.8.0", "start v1.38 first"},
		{"v1.37.9", "3.6.8", "etcd 3.7.0 wrote the data"},
	} {
		home := homes.New(t)
		if err := home.WriteSettings(datadir.Settings{KubernetesVersion: "v1.37.1", EtcdVersion: "3.7.0"}); err != nil {
			t.Fatal(err)
		}
		before := homes.Content(t, home.Path("etcd"))
		dir := fakeBinaries(t, map[string]string{supervisor.EtcdName: "echo etcd Version: " + c.etcd, supervisor.APIServerName: "echo Kubernetes " + c.kubernetes})
		err := supervisor.CheckBinaries(t.Context(), string(home), dir)
		if (err == nil) != (c.refused == "") || err != nil && !strings.Contains(err.Error(), c.refused) {
			t.Errorf("Kubernetes %s with etcd %s: %v", c.kubernetes, c.etcd, err)
		}
		if c.refused == "" {
			continue
		}
		if _, err := Start(t.Context(), Options{Home: string(home), BinariesDir: dir}); err == nil || !strings.Contains(err.Error(), c.refused) {
			t.Errorf("start with Kubernetes %s and etcd %s: %v", c.kubernetes, c.etcd, err)
		}
		if strings.HasPrefix(c.refused, "etcd") {
			_, err := backups.BackUpStoppedCluster(t.Context(), home, backups.Options{BinariesDir: func(string) (string, error) { return dir, nil }})
			if err == nil || !strings.Contains(err.Error(), c.refused) {
				t.Errorf("backup with etcd %s: %v", c.etcd, err)
			}
		}
		if diff := cmp.Diff(before, homes.Content(t, home.Path("etcd"))); diff != "" {
			t.Errorf("changed: %s", diff)
		}
	}
}
