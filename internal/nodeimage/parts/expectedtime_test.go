// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
)

func TestExpectedMinutes(t *testing.T) {
	versions, err := catalog.Versions("")
	if err != nil {
		t.Fatal(err)
	}
	all := 0
	for _, minutes := range compileMinutes {
		all += minutes
	}
	for _, test := range []struct {
		name string
		o    buildenv.Options
		node bool
		want int
	}{
		{"management cluster", buildenv.Options{Version: versions[0], From: buildenv.FromSource}, false, compileMinutes["etcd"] + compileMinutes["kubernetes"]},
		{"node image", buildenv.Options{Version: versions[0], From: buildenv.FromSource}, true, all},
		{"unknown version", buildenv.Options{Version: "v1.2.3"}, true, 0},
		{"unknown origin", buildenv.Options{Version: versions[0], From: "elsewhere"}, true, 0},
	} {
		test.o.CacheDir = t.TempDir()
		if got := ExpectedMinutes(test.o, test.node); got != test.want {
			t.Errorf("%s: got %d minutes, want %d", test.name, got, test.want)
		}
	}
}
