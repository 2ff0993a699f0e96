// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"io"
	"syscall"
	"testing"
)

// leastFree records the least free space of a directory during the reads.
type leastFree struct {
	io.Reader
	home  dataDir
	least uint64
}

func (l *leastFree) Read(into []byte) (int, error) {
	if free, err := l.home.freeSpace(); err == nil {
		l.least = min(l.least, free)
	}
	return l.Reader.Read(into)
}

// Without space, etcd would stop.
func TestBackupLeavesRoomForEtcd(t *testing.T) {
	home := dataDir(t.TempDir())
	if err := syscall.Mount("none", string(home), "tmpfs", 0, "size=64m,mode=0700"); err != nil {
		t.Skipf("mounting a file system needs root: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(string(home), 0); err != nil {
			t.Error(err)
		}
	})
	before, err := home.freeSpace()
	if err != nil {
		t.Fatal(err)
	}
	from := &leastFree{Reader: bytes.NewReader(make([]byte, 32<<20)), home: home, least: before}
	if checked, err := home.checkSnapshotIfSpace(from); err != nil || checked {
		t.Errorf("checked: %t, %v", checked, err)
	}
	if from.least < before {
		t.Errorf("free space fell from %d to %d bytes", before, from.least)
	}
}
