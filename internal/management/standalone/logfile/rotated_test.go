// SPDX-License-Identifier: Apache-2.0

package logfile

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRotatedFileIsBounded(t *testing.T) {
	log := Rotated{Path: filepath.Join(t.TempDir(), "x.log"), MaxBytes: 20, Older: 2}
	defer log.Close()
	write := func(text string) {
		t.Helper()
		if err := log.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 7 {
		write(fmt.Sprintf("line %d---\n", i)) // 10 bytes
	}
	read := func() []string {
		var all []string
		for number := range 4 {
			text, _ := os.ReadFile(log.numbered(number))
			all = append(all, string(text))
		}
		return all
	}
	if diff := cmp.Diff([]string{"line 6---\n", "line 4---\nline 5---\n", "line 2---\nline 3---\n", ""}, read()); diff != "" {
		t.Error(diff)
	}
	// Another program may delete or truncate the file.
	if err := os.Remove(log.Path); err != nil {
		t.Fatal(err)
	}
	write("again\n")
	if err := os.Truncate(log.Path, 0); err != nil {
		t.Fatal(err)
	}
	write("and again\n")
	if got := read()[0]; got != "and again\n" {
		t.Errorf("got %q", got)
	}
}
