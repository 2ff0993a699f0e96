// SPDX-License-Identifier: Apache-2.0

package platform

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestOpenBrowser(t *testing.T) {
	const link = "http://127.0.0.1:1/login?a=1&b=2"
	folder := t.TempDir()
	for _, name := range []string{"open", "rundll32", "xdg-open"} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte("#!/bin/sh\necho "+name+` "$@" >"$CALL"`), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", folder)
	t.Setenv("WAYLAND_DISPLAY", "")
	defer func() { System = runtime.GOOS }()
	for _, c := range []struct{ system, display, ssh, want string }{
		{"linux", ":0", "forwarded", "xdg-open " + link},
		{"linux", "", "", ""},
		{"darwin", "", "", "open " + link},
		{"darwin", "", "remote", ""},
		{"windows", "", "", "rundll32 url.dll,FileProtocolHandler " + link},
	} {
		System = c.system
		t.Setenv("DISPLAY", c.display)
		t.Setenv("SSH_CONNECTION", c.ssh)
		t.Setenv("CALL", filepath.Join(t.TempDir(), "call"))
		err := OpenBrowser(link)
		if call, _ := os.ReadFile(os.Getenv("CALL")); err != nil || strings.TrimSpace(string(call)) != c.want {
			t.Errorf("%+v: ran %q, %v", c, call, err)
		}
	}
}
