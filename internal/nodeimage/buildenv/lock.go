// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// LockCache acquires the lock that allows only one process to change the entries of a cache, and removes the
// remains of killed builds. The kernel releases the lock when its holder ends. The context is for LockEntry.
func LockCache(ctx context.Context, o Options, cache string) (holding context.Context, unlock func(), err error) {
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return nil, nil, fmt.Errorf("create cache directory: %w; set SLIPWAY_CACHE to a directory that can be written", err)
	}
	if err := checkOwners(cache); err != nil {
		return nil, nil, err
	}
	path := filepath.Join(cache, "build.lock")
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|syscall.O_CLOEXEC, 0o644)
	if errors.Is(err, syscall.EACCES) {
		return nil, nil, foreignFileError(path, cache)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("open build lock: %w", err)
	}
	if err := WaitForLock(ctx, o, file, path); err != nil {
		_ = file.Close()
		return nil, nil, err
	}
	if err := removeUnfinished(cache); err != nil {
		_ = file.Close()
		return nil, nil, err
	}
	useUmask(1)
	return context.WithValue(ctx, cacheKey{}, &cacheLock{file: file, users: 1}), func() {
		useUmask(-1)
		_ = file.Close()
	}, nil
}

var umask struct {
	sync.Mutex
	builds, before int
}

// useUmask gives the process the usual umask until its last build ends, because file modes in images must not depend on the user's.
func useUmask(change int) {
	umask.Lock()
	defer umask.Unlock()
	if umask.builds == 0 {
		umask.before = platform.Umask(0o022)
	}
	umask.builds += change
	if umask.builds == 0 {
		platform.Umask(umask.before)
	}
}

// checkOwners returns an error if the cache has directories in which this user cannot write, which builds
// with sudo leave behind.
func checkOwners(cache string) error {
	dirs := []string{cache}
	for _, pattern := range []string{"*", "*/*"} {
		matches, err := filepath.Glob(filepath.Join(cache, pattern))
		if err != nil {
			return fmt.Errorf("check cache: %w", err)
		}
		dirs = append(dirs, matches...)
	}
	for _, dir := range dirs {
		if info, err := os.Stat(dir); err != nil || !info.IsDir() || strings.HasPrefix(dir, filepath.Join(cache, earlierBaseFolder)) {
			continue
		}
		if err := platform.Access(dir, platform.Writable); errors.Is(err, syscall.EACCES) {
			return foreignFileError(dir, cache)
		}
	}
	return nil
}

func foreignFileError(path, cache string) error {
	return fmt.Errorf("%s belongs to another user, probably since a build with sudo; run: sudo chown -R %d:%d %s (or set SLIPWAY_CACHE to another directory)", path, os.Getuid(), os.Getgid(), cache)
}

func WaitForLock(ctx context.Context, o Options, file *os.File, path string) error {
	var waited func(string)
	for {
		err := platform.TryLock(file)
		if err == nil {
			if waited != nil {
				waited("")
			}
			return nil
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) && !errors.Is(err, syscall.EINTR) {
			return fmt.Errorf("lock %s: %w", path, err)
		}
		if waited == nil {
			waited = o.Phase("Waiting for another build", path)
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for another build that holds %s: %w", path, ctx.Err())
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// removeUnfinished removes unfinished directories from the cache and its subdirectories.
func removeUnfinished(cache string) error {
	folders := []string{".", "binaries", BaseFolder, "images", bundles.Folder, bundles.PackagesFolder}
	for _, architecture := range bundles.Architectures {
		folders = append(folders, filepath.Join("binaries", architecture))
	}
	for _, folder := range folders {
		if err := filetree.RemoveUnfinishedIn(filepath.Join(cache, folder)); err != nil {
			return err
		}
	}
	return nil
}

// BaseFolder is the folder of the bases in the cache. In the folder of earlier versions, root owns the
// files.
const (
	BaseFolder        = "debian"
	earlierBaseFolder = "base"
)
