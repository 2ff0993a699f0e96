// SPDX-License-Identifier: Apache-2.0

package nodeimage

import "testing"

func TestExpectedMinutes(t *testing.T) {
	versions, err := Versions("")
	if err != nil {
		t.Fatal(err)
	}
	all := 0
	for _, minutes := range compileMinutes {
		all += minutes
	}
	for _, test := range []struct {
		name string
		o    Options
		node bool
		want int
	}{
		{"management cluster", Options{Version: versions[0], From: FromSource}, false, compileMinutes["etcd"] + compileMinutes["kubernetes"]},
		{"node image", Options{Version: versions[0], From: FromSource}, true, all},
		{"unknown version", Options{Version: "v1.2.3"}, true, 0},
		{"unknown origin", Options{Version: versions[0], From: "elsewhere"}, true, 0},
	} {
		test.o.CacheDir = t.TempDir()
		if got := ExpectedMinutes(test.o, test.node); got != test.want {
			t.Errorf("%s: got %d minutes, want %d", test.name, got, test.want)
		}
	}
}
