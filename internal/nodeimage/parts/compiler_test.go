// SPDX-License-Identifier: Apache-2.0

package parts

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/buildenv"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/test/buildtest"
)

func TestSubstituteForRunc(t *testing.T) {
	t.Setenv(buildenv.FromEnvironment, buildenv.FromSource)
	buildtest.NoGo(t)
	var notices []string
	options := buildenv.Options{CacheDir: t.TempDir(), Notice: func(text string) { notices = append(notices, text) }}
	source := buildtest.WriteTree(t, map[string]string{"runtime/runc/go.mod": buildtest.GoMod(catalog.RuncModule + " v1.6.0"), "runtime/runc/go.sum": ""})
	set := Set{Name: "runtime", Parts: []Part{runcPart(source, "v1.6.0")}}
	ensure := func() Record {
		t.Helper()
		a := newTestAcquisition(t, options)
		if err := a.Ensure(t.Context(), set); err != nil {
			t.Fatal(err)
		}
		record, err := a.Record(set, "runc")
		if err != nil {
			t.Fatal(err)
		}
		if complete, err := a.Hash(buildenv.NewHash("test"), set); err != nil || !complete {
			t.Errorf("complete %t, %v", complete, err)
		}
		return record
	}
	if record := ensure(); record.Origin != FromBase || len(record.Files) > 0 {
		t.Errorf("%+v", record)
	}
	if len(notices) != 1 || !strings.Contains(notices[0], "Nodes use the older runc of Debian: obtain runc v1.6.0") {
		t.Errorf("notices %q", notices)
	}

	// A former version is better than Debian's.
	stage := buildtest.WriteTree(t, map[string]string{"runc": "program"})
	dir := filepath.Join(options.CacheDir, "binaries/runtime")
	if err := Install(stage, dir, set, "runc", Record{Version: "v1.5.0", Origin: FromSource, Files: []string{"runc"}}); err != nil {
		t.Fatal(err)
	}
	if record := ensure(); record.Version != "v1.5.0" {
		t.Errorf("%+v", record)
	}
	if _, err := os.Stat(filepath.Join(dir, "runc")); err != nil {
		t.Error(err)
	}
	if len(notices) != 2 || !strings.Contains(notices[1], "runc v1.5.0") {
		t.Errorf("notices %q", notices)
	}

	// With --from release, nothing else is used.
	options.From = buildenv.FromRelease
	buildtest.ExpectError(t, newTestAcquisition(t, options).Ensure(t.Context(), set), "runc")
}
