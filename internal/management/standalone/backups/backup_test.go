// SPDX-License-Identifier: Apache-2.0

package backups

import (
	"bytes"
	"io"
	"syscall"
	"testing"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// leastFree records the least free space of a directory during the reads.
type leastFree struct {
	io.Reader
	home  datadir.Dir
	least uint64
}

func (l *leastFree) Read(into []byte) (int, error) {
	if free, err := l.home.FreeSpace(); err == nil {
		l.least = min(l.least, free)
	}
	return l.Reader.Read(into)
}

// Without space, etcd would stop.
func TestBackupLeavesRoomForEtcd(t *testing.T) {
	home := datadir.Dir(t.TempDir())
	if err := syscall.Mount("none", string(home), "tmpfs", 0, "size=64m,mode=0700"); err != nil {
		t.Skipf("mounting a file system needs root: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(string(home), 0); err != nil {
			t.Error(err)
		}
	})
	before, err := home.FreeSpace()
	if err != nil {
		t.Fatal(err)
	}
	from := &leastFree{Reader: bytes.NewReader(make([]byte, 32<<20)), home: home, least: before}
	if _, checked, err := checkSnapshotIfSpace(home, from, new(keySelection).wants); err != nil || checked {
		t.Errorf("checked: %t, %v", checked, err)
	}
	if from.least < before {
		t.Errorf("free space fell from %d to %d bytes", before, from.least)
	}
}
