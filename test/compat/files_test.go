// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

const attribute = "user.note"

// writeFiles fills a volume with one file of each sort that a backup has to keep.
func writeFiles(t *testing.T, volume string) {
	at := func(name string) string { return filepath.Join(volume, name) }
	must(t, errors.Join(os.MkdirAll(at("tables/empty folder"), 0o750), os.Chown(volume, 70, 71)))
	for name, content := range map[string]string{
		"tables/rows": strings.Repeat("a row\n", 1000), "tables/dropped": "only in the first backup", "grüße.txt": "hello\n", "empty": "", "sparse": "start",
	} {
		must(t, os.WriteFile(at(name), []byte(content), 0o640))
	}
	old := time.Date(2020, 1, 2, 3, 4, 5, 6, time.UTC)
	must(t, errors.Join(
		os.Symlink("tables/rows", at("link")), os.Link(at("grüße.txt"), at("second name")), os.Truncate(at("sparse"), 1<<20),
		os.Chown(at("tables/rows"), 70, 72), os.Chmod(at("tables"), 0o770|fs.ModeSetgid), os.Chmod(at("empty"), 0o755),
		os.Chtimes(at("empty"), old, old), unix.Setxattr(at("tables/rows"), attribute, []byte("kept"), 0),
	))
}

func changeFiles(t *testing.T, volume string) {
	tables := filepath.Join(volume, "tables")
	must(t, errors.Join(
		os.Remove(filepath.Join(tables, "dropped")), os.WriteFile(filepath.Join(tables, "added"), []byte("only in the second backup"), 0o600),
		os.WriteFile(filepath.Join(tables, "rows"), []byte(strings.Repeat("another row\n", 1000)), 0o640),
	))
}

// describeFiles returns the content and the metadata of all entries of a volume, by their paths. Its texts are recorded.
func describeFiles(t *testing.T, volume string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must(t, filepath.Walk(volume, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		stat := info.Sys().(*syscall.Stat_t)
		text := fmt.Sprintf("%s %d:%d", info.Mode(), stat.Uid, stat.Gid)
		switch {
		case info.Mode().IsRegular():
			value := make([]byte, 64)
			size, _ := unix.Getxattr(path, attribute, value) // most files have none
			text += fmt.Sprintf(", %d links, changed %s, attribute %q, sum %.8x",
				stat.Nlink, info.ModTime().UTC().Format(time.RFC3339Nano), value[:max(size, 0)], sha256.Sum256(readFile(t, path)))
		case !info.IsDir():
			var target string
			target, err = os.Readlink(path)
			text += " to " + target
		}
		files["."+strings.TrimPrefix(path, volume)] = text
		return err
	}))
	return files
}
