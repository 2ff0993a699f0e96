// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

func (s *session) measure(context.Context) error {
	s.sweep()
	s.removeDrills()
	for _, folder := range s.Folders {
		size, err := treecopy.Size(folder)
		if err != nil {
			return err
		}
		s.result.Sizes = append(s.result.Sizes, size)
	}
	var disk unix.Statfs_t
	err := cmp.Or(os.MkdirAll(s.root+protocol.VolumeFolder, 0o700), unix.Statfs(s.root+protocol.VolumeFolder, &disk))
	s.result.Free, s.result.Capacity = int64(disk.Bavail)*disk.Bsize, int64(disk.Blocks)*disk.Bsize
	return err
}

func (s *session) confirm(context.Context) error {
	for _, folder := range s.Folders {
		if info, err := os.Lstat(folder); err != nil || !info.IsDir() {
			return fmt.Errorf("the folder %s is missing; check that its disk is mounted", folder)
		}
	}
	return nil
}

// checkUnused asks the kernel, because the containers of a Pod that was deleted by force may still run.
func (s *session) checkUnused() error {
	processes, err := filepath.Glob("/proc/[0-9]*")
	seen := map[string]bool{}
	for _, process := range processes {
		namespace, _ := os.Readlink(process + "/ns/mnt") // a process that has ended has no mounts
		if seen[namespace] {
			continue
		}
		mounts, _ := os.ReadFile(process + "/mountinfo")
		seen[namespace] = len(mounts) > 0
		if folder := s.mountedIn(mounts); folder != "" {
			return fmt.Errorf("process %s still has %s mounted; stop it, or check the kubelet", filepath.Base(process), folder)
		}
	}
	return err
}

// mountedIn returns a folder of the job that a mountinfo has; empty if there is none.
func (s *session) mountedIn(mounts []byte) string {
	for line := range bytes.Lines(mounts) {
		for _, folder := range s.Folders {
			name := "/" + filepath.Base(folder)
			hasFolder := bytes.Contains(line, []byte(name+" ")) || bytes.Contains(line, []byte(name+"/"))
			if hasFolder && (!s.Fenced || !kubeletMount.Match(line)) {
				return folder
			}
		}
	}
	return ""
}

// lock creates a folder, and waits for the end of an earlier job in it.
func lock(ctx context.Context, path string) (folder *os.File, err error) {
	busy := retry(ctx, func() error {
		if err = os.MkdirAll(path, 0o700); err == nil {
			folder, err = os.Open(path)
		}
		if err != nil {
			return nil
		}
		var stat unix.Stat_t
		if unix.Flock(int(folder.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil || unix.Fstat(int(folder.Fd()), &stat) != nil || stat.Nlink == 0 {
			return errors.Join(fmt.Errorf("an earlier job still works in %s", path), folder.Close())
		}
		return nil
	})
	return folder, cmp.Or(err, busy)
}

// fill runs a pass in the partial folder. The last one renames the copy, so no late job can write to a folder that Pods use.
func (s *session) fill(ctx context.Context, pass func(work string) error) error {
	folder := s.Folders[0]
	work, err := lock(ctx, folder+protocol.PartialSuffix)
	if err != nil {
		return err
	}
	defer work.Close()
	switch _, err := os.Lstat(folder); {
	case err == nil && !s.Last:
		return errors.Join(fmt.Errorf("%s exists already", folder), os.RemoveAll(work.Name()))
	case err != nil:
		if err := cmp.Or(pass(work.Name()), ctx.Err()); err != nil || !s.Last {
			return err
		}
		if err := os.Rename(filepath.Join(work.Name(), treecopy.Data), folder); err != nil {
			return err
		}
	}
	parent, err := os.Open(filepath.Dir(folder))
	if err != nil {
		return err
	}
	return cmp.Or(os.RemoveAll(work.Name()), parent.Sync(), parent.Close())
}

func (s *session) remove(ctx context.Context) error {
	for _, folder := range s.Folders {
		partial := folder + protocol.PartialSuffix
		if _, err := os.Lstat(partial); err == nil { // a full disk has no room for a new folder
			work, err := lock(ctx, partial)
			if err != nil {
				return err
			}
			defer work.Close()
		}
		if err := errors.Join(removeAll(partial), removeAll(folder)); err != nil {
			return err
		}
	}
	return nil
}

// removeAll removes many files at a time, because each can wait for the disk, as with the mount option discard.
func removeAll(folder string) error {
	if info, err := os.Lstat(folder); err == nil && info.IsDir() {
		if root, err := os.OpenRoot(folder); err == nil {
			defer root.Close()
			removeFiles(root)
		}
	}
	return os.RemoveAll(folder)
}

// removeFiles leaves the folders and all errors to os.RemoveAll.
func removeFiles(root *os.Root) {
	var workers sync.WaitGroup
	files := make(chan string, 1024)
	for range 32 {
		workers.Go(func() {
			for file := range files {
				_ = root.Remove(file)
			}
		})
	}
	_ = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files <- path
		}
		return err
	})
	close(files)
	workers.Wait()
}
