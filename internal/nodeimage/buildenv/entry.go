// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"

	"github.com/slipway-project/slipway/internal/nodeimage/filetree"
	"github.com/slipway-project/slipway/internal/system/platform"
)

type cacheKey struct{}

// cacheLock is held while a step of a build needs the whole cache.
type cacheLock struct {
	mutex sync.Mutex
	file  *os.File
	users int
}

// useCache adds or removes one user of the lock in a context.
func useCache(ctx context.Context, o Options, change int) error {
	lock, held := ctx.Value(cacheKey{}).(*cacheLock)
	if !held {
		return nil
	}
	lock.mutex.Lock()
	defer lock.mutex.Unlock()
	lock.users += change
	if lock.users == 0 {
		return platform.Unlock(lock.file)
	}
	return WaitForLock(ctx, o, lock.file, lock.file.Name())
}

// withoutCache leaves the cache to other builds during long work.
func withoutCache(ctx context.Context, o Options, work func() error) error {
	return cmp.Or(useCache(ctx, o, -1), work(), useCache(ctx, o, 1))
}

// Fill leaves the cache to other builds while work writes to an unfinished directory.
func Fill(ctx context.Context, o Options, dir string, work func() error) error {
	end, err := filetree.Protect(dir)
	if err != nil { // NFS locks no directories
		return work()
	}
	defer end()
	return withoutCache(ctx, o, work)
}

// KeepCache returns a context in which Fill and LockEntry never give up the lock of the cache.
func KeepCache(ctx context.Context) context.Context { return context.WithValue(ctx, cacheKey{}, nil) }

// LockEntry excludes other builds of one directory of the cache. It waits without the lock of the cache, which their end needs.
func LockEntry(ctx context.Context, o Options, cache, dir string) (unlock func(), err error) {
	if ctx.Value(cacheKey{}) == nil {
		return func() {}, nil
	}
	if err := os.MkdirAll(filepath.Join(cache, "locks"), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(cache, "locks", filepath.Base(filepath.Dir(dir))+"-"+filepath.Base(dir)), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := withoutCache(ctx, o, func() error { return WaitForLock(ctx, o, file, dir) }); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() { _ = file.Close() }, nil
}
