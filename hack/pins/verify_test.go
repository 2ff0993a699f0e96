// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeimage/releases"
	"github.com/slipway-project/slipway/internal/nodeimage/releases/mirrortest"
)

func TestVerify(t *testing.T) {
	programs := t.TempDir()
	if err := os.WriteFile(filepath.Join(programs, "runc"), []byte("a program"), 0o755); err != nil {
		t.Fatal(err)
	}
	mirror, err := mirrortest.New(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, version := range []string{"v1.0.0", releases.PinnedVersions(releases.RuncRuntime, "amd64")[0]} {
		if err := mirror.Add(releases.RuncRuntime, version, programs); err != nil {
			t.Fatal(err)
		}
	}
	handler := mirrortest.Serve(mirror.Dir(), mirrortest.Faults{})
	server := httptest.NewServer(handler)
	defer server.Close()
	t.Setenv(releases.ChecksumsEnvironment, mirror.ChecksumsFile()) // must not override the pins
	for _, test := range []struct {
		list    string
		faults  mirrortest.Faults
		matches int
		problem string
	}{
		{mirror.ChecksumsFile(), mirrortest.Faults{}, 2, "<nil>"},
		{mirror.ChecksumsFile(), mirrortest.Faults{Only: "v1.0.0", Corrupt: true}, 1, "wrong checksum"},
		{mirror.ChecksumsFile(), mirrortest.Faults{Only: "v1.0.0", Status: http.StatusNotFound}, 1, "404"},
		{"../../internal/nodeimage/releases/pins.txt", mirrortest.Faults{}, 0, "wrong checksum"},
		{os.DevNull, mirrortest.Faults{}, 0, "has no checksums"},
	} {
		handler.SetFaults(test.faults)
		var out strings.Builder
		err := verify(t.Context(), &out, test.list, server.URL)
		if !strings.Contains(fmt.Sprint(err), test.problem) || strings.Count(out.String(), "matches") != test.matches {
			t.Errorf("%+v: got %v after:\n%s", test, err, &out)
		}
	}
}
