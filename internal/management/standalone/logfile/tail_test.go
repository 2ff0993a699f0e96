// SPDX-License-Identifier: Apache-2.0

package logfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestCopyTruncateAndTailFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "x.log")
	if err := CopyTruncate(path, 10); err != nil {
		t.Fatal(err)
	}
	if lines, err := Tail(path, 0, 5); err != nil || lines != nil {
		t.Error(lines, err)
	}
	open, err := os.OpenFile(path, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = open.Close() }()
	_, _ = open.WriteString("one\ntwo\nthree\n")
	if lines, err := Tail(path, 4, 5); err != nil || !cmp.Equal(lines, []string{"two", "three"}) {
		t.Error(lines, err)
	}
	if err := CopyTruncate(path, 10); err != nil {
		t.Fatal(err)
	}
	_, _ = open.WriteString("four\n")
	if lines, err := Tail(path, 4000, 5); err != nil || !cmp.Equal(lines, []string{"four"}) {
		t.Error(lines, err)
	}
	if old, err := os.ReadFile(path + ".1"); err != nil || string(old) != "two\nthree\n"[len("two\nthree\n")-10:] {
		t.Errorf("rotated part %q %v", old, err)
	}
}
