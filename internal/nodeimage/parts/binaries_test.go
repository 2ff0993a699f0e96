// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestBuiltVersions(t *testing.T) {
	cache := buildtest.WriteTree(t, map[string]string{
		"binaries/v1.37.1/.inputs": "", "binaries/v1.37.10/.inputs": "", "binaries/v1.36.3/.inputs": "",
		"binaries/v1.37.2/etcd": "", "binaries/runtime/.inputs": "", "binaries/network/.inputs": "", "binaries/v1.37.3.unfinished/etcd": "",
	})
	got, err := BuiltVersions(buildenv.Options{CacheDir: cache})
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"v1.37.10", "v1.37.1", "v1.36.3"}, got); diff != "" {
		t.Error(diff)
	}
	if got, err := BuiltVersions(buildenv.Options{CacheDir: t.TempDir()}); err != nil || len(got) != 0 {
		t.Errorf("empty cache: %v, %v", got, err)
	}
}
