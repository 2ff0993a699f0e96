// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"strings"
	"testing"
)

func TestFindsCallThatOneSystemLacks(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("GOWORK", "off")
	for name, text := range map[string]string{"go.mod": "module m\n", "m.go": `package m; import "syscall"; func f() { syscall.Umask(0) }`} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	c := newChecker()
	if err := c.check("darwin/arm64", "."); err != nil {
		t.Error(err)
	}
	if err := c.check("windows/amd64", "."); err == nil || !strings.Contains(err.Error(), "undefined: syscall.Umask") {
		t.Errorf("got %v", err)
	}
}
