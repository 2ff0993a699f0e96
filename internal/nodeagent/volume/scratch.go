// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

const (
	// copyPrefix is followed by the bytes that the copy needs. Its job has locked it.
	copyPrefix = "copy-"
	roomAdvice = "free space in " + protocol.VolumeFolder + ", put that folder on a file system with reflinks (XFS or btrfs), " +
		"or choose the consistency Stop or Commands"
)

var errDiskFills = errors.New("the disk would fill up during the backup, which keeps a local copy; " + roomAdvice)

// keptFor returns the start of the paths of the files that stay as long as a volume's folder.
func (s *session) keptFor(folder string) string {
	return fmt.Sprintf("%s%s/%.8x", s.root, protocol.BackupFolder, sha256.Sum256([]byte(filepath.Base(folder))))
}

// tryLock returns nil for a path that is missing, or that a process has locked.
func tryLock(path string) *os.File {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	if unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		_ = file.Close()
		return nil
	}
	return file
}

// sweep removes the copies that a reboot has left, and the files of volumes that are gone. The next job repeats a failed removal.
func (s *session) sweep() {
	all := tryLock(s.root + protocol.BackupFolder)
	if all == nil {
		return
	}
	names, _ := all.Readdirnames(0)
	folders, err := os.ReadDir(s.root + protocol.VolumeFolder)
	wanted := map[string]bool{}
	for _, folder := range folders {
		wanted[s.keptFor(folder.Name())] = true
	}
	var abandoned []*os.File
	for _, name := range names {
		path := filepath.Join(all.Name(), name)
		if strings.HasPrefix(name, copyPrefix) {
			if held := tryLock(path); held != nil {
				abandoned = append(abandoned, held)
			}
		} else if err == nil && !wanted[strings.TrimSuffix(path, name)+strings.Split(name, ".")[0]] {
			_ = os.Remove(path)
		}
	}
	_ = all.Close()
	for _, held := range abandoned {
		_ = errors.Join(removeAll(held.Name()), held.Close())
	}
}

// makeScratch returns a locked folder with room for a copy of all folders. It waits for other copies that take this room.
func (s *session) makeScratch(ctx context.Context) (scratch *os.File, err error) {
	if err := cmp.Or(s.confirm(ctx), os.MkdirAll(s.root+protocol.BackupFolder, 0o700)); err != nil {
		return nil, err
	}
	var needed int64
	s.result.Pause.Reflinks = treecopy.CanClone(s.root + protocol.BackupFolder)
	for i := 0; i < len(s.Folders) && !s.result.Pause.Reflinks; i++ {
		size, err := treecopy.Size(s.Folders[i])
		needed += size
		if err != nil {
			return nil, err
		}
	}
	for ; ; time.Sleep(500 * time.Millisecond) {
		s.sweep()
		if scratch, err = s.reserve(ctx, needed); scratch != nil || err != nil || ctx.Err() != nil {
			return scratch, cmp.Or(err, ctx.Err())
		}
	}
}

// reserve returns nil if other copies are in the way. They count in full, although they may have taken their room already.
func (s *session) reserve(ctx context.Context, needed int64) (*os.File, error) {
	all, err := lock(ctx, s.root+protocol.BackupFolder)
	if err != nil {
		return nil, err
	}
	defer all.Close()
	names, err := all.Readdirnames(0)
	var promised int64
	for _, name := range names {
		var bytes int64
		if _, err := fmt.Sscanf(name, copyPrefix+"%d-", &bytes); err == nil {
			if abandoned := tryLock(filepath.Join(all.Name(), name)); abandoned != nil { // it cannot be removed, so no waiting helps
				_ = abandoned.Close()
				continue
			}
			promised += bytes
		}
	}
	room, roomErr := s.room()
	switch err = cmp.Or(err, roomErr); {
	case err != nil || room < needed+promised && promised > 0:
		return nil, err
	case room < needed:
		return nil, fmt.Errorf("the backup needs %d MiB for a local copy, but the disk has room for %d MiB; %s", (needed+1<<20-1)>>20, max(room, 0)>>20, roomAdvice)
	}
	path, err := os.MkdirTemp(all.Name(), fmt.Sprint(copyPrefix, needed, "-"))
	if err != nil {
		return nil, err
	}
	return lock(ctx, path)
}

// room is negative when the kubelet would soon evict Pods, which by default it also does below a twentieth of the inodes.
func (s *session) room() (int64, error) {
	var disk unix.Statfs_t
	if err := unix.Statfs(s.root+protocol.BackupFolder, &disk); err != nil {
		return 0, err
	}
	if disk.Ffree < disk.Files/20 {
		return 0, errors.New("the disk has too few free inodes for the backup's local copy; remove files, or choose the consistency Stop or Commands")
	}
	return int64(disk.Bavail)*disk.Bsize - s.Freeze.Reserve, nil
}

// watchRoom also runs while restic reads, because each write of the application to a file with a reflink takes new blocks.
func (s *session) watchRoom(ctx context.Context, abort func(error)) {
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		if room, err := s.room(); err != nil || room < 0 {
			abort(cmp.Or(err, errDiskFills))
		}
	}
}
