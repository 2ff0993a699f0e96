// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"errors"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/buildtest"
)

func TestCheckSpace(t *testing.T) {
	disks := map[string]freeSpace{
		"/cache":   {filesystem: 1, bytes: 5 * Gibibyte},
		"/gocache": {filesystem: 1, bytes: 5 * Gibibyte},
		"/docker":  {filesystem: 2, bytes: Gibibyte / 2},
	}
	measure := func(path string) (freeSpace, error) { return disks[path], nil }

	if err := CheckSpace([]SpaceNeed{{"/cache", 3 * Gibibyte, "layers"}, {"/docker", Gibibyte / 4, "image"}}, measure); err != nil {
		t.Errorf("enough space, but: %v", err)
	}
	// Each need fits alone, but they share a file system.
	err := CheckSpace([]SpaceNeed{{"/cache", 3 * Gibibyte, "layers"}, {"/gocache", 3 * Gibibyte, "Go's build cache"}}, measure)
	buildtest.ExpectError(t, err, "/cache has 5.0 GiB free", "about 6.0 GiB", "layers, Go's build cache", "SLIPWAY_CACHE")

	err = CheckSpace([]SpaceNeed{{"/docker", Gibibyte, "image"}, {"/cache", 9 * Gibibyte, "layers"}}, measure)
	buildtest.ExpectError(t, err, "/docker has 0.5 GiB free", "/cache has 5.0 GiB free")

	err = CheckSpace([]SpaceNeed{{"/cache", 1, ""}}, func(string) (freeSpace, error) { return freeSpace{}, errors.New("no such disk") })
	buildtest.ExpectError(t, err, "no such disk")
}

func TestMeasureFreeOfMissingDirectory(t *testing.T) {
	dir := t.TempDir()
	here, err := MeasureFree(dir)
	if err != nil {
		t.Fatal(err)
	}
	below, err := MeasureFree(dir + "/a/b/c")
	if err != nil {
		t.Fatal(err)
	}
	if below.filesystem != here.filesystem || below.bytes == 0 {
		t.Errorf("%+v below %+v", below, here)
	}
	if text := gibibytes(Gibibyte * 3 / 2); !strings.HasPrefix(text, "1.5") {
		t.Error(text)
	}
}
