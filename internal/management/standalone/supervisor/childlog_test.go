// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-project/slipway/internal/management/standalone/logfile"
	"github.com/slipway-project/slipway/test/homes"
)

// The process may have recovered from a cause that is days old.
func TestRecentCauseExpires(t *testing.T) {
	log, err := openChildLog(filepath.Join(t.TempDir(), "etcd.log"), logfile.MaxBytes)
	if err != nil {
		t.Fatal(err)
	}
	defer log.close()
	write := func(line string) { _, _ = fmt.Fprintln(log, line) }
	write("no space left on device")
	write("crc mismatch")
	if cause := log.recentCause(); !strings.Contains(cause, "no space") {
		t.Errorf("first cause: %q", cause)
	}
	log.causeAt = log.causeAt.Add(-causeTTL - time.Second)
	if cause := log.recentCause(); cause != "" {
		t.Errorf("expired cause: %q", cause)
	}
	write("input/output error")
	if cause := log.recentCause(); !strings.Contains(cause, "input/output") {
		t.Errorf("next cause: %q", cause)
	}
}

func TestChildLogRotatesAndKeepsTail(t *testing.T) {
	home := homes.New(t)
	path := home.LogPath("x")
	l, err := openChildLog(path, 100)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		if _, err := fmt.Fprintf(l, "line number %02d\n", i); err != nil {
			t.Fatal(err)
		}
	}
	_, _ = l.Write([]byte("half"))
	tail := l.tail()
	if got := tail[len(tail)-2:]; !cmp.Equal(got, []string{"line number 19", "half"}) {
		t.Errorf("tail %v", got)
	}
	for _, file := range []string{path, path + ".1"} {
		if info, err := os.Stat(file); err != nil || info.Size() > 100 || info.Size() == 0 {
			t.Errorf("%s: %v %v", file, info, err)
		}
	}
	for range 200 {
		_, _ = l.Write([]byte("more\n"))
	}
	if n := len(l.tail()); n != tailLines {
		t.Errorf("kept %d lines", n)
	}
	// if the log file cannot be written, the process continues and its last lines are still available.
	if err := os.RemoveAll(home.Path("logs")); err != nil {
		t.Fatal(err)
	}
	l.clearLines()
	for range 30 {
		if n, err := l.Write([]byte("last lines\n")); n != 11 || err != nil {
			t.Fatal(n, err)
		}
	}
	if got := l.tail(); len(got) == 0 || got[0] != "last lines" {
		t.Errorf("tail without a file: %v", got)
	}
	l.close()
}

func TestRelevantLines(t *testing.T) {
	lines := []string{"I1123 14:00:00 fine", "E1123 14:00:01 cause", "", "Error: given up", "I1123 bye", `{"level":"fatal","msg":"x"}`}
	want := []string{"Error: given up", `{"level":"fatal","msg":"x"}`}
	if diff := cmp.Diff(want, relevantLines(lines, 2)); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]string{"b"}, relevantLines([]string{"a", "b"}, 1)); diff != "" {
		t.Error(diff)
	}
}
