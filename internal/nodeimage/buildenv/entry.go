// SPDX-License-Identifier: Apache-2.0

package buildenv

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"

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
	if lock.users += change; lock.users == 0 {
		return platform.Unlock(lock.file)
	}
	return WaitForLock(ctx, o, lock.file, lock.file.Name())
}

// WithoutCache leaves the cache to other builds during long work. That may write only to a directory that filetree.Protect has locked.
func WithoutCache(ctx context.Context, o Options, work func() error) error {
	return cmp.Or(useCache(ctx, o, -1), work(), useCache(ctx, o, 1))
}

// LockEntry excludes other builds of one directory of the cache. It waits without the lock of the cache, which their end needs.
func LockEntry(ctx context.Context, o Options, cache, dir string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Join(cache, "locks"), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(filepath.Join(cache, "locks", filepath.Base(filepath.Dir(dir))+"-"+filepath.Base(dir)), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := WithoutCache(ctx, o, func() error { return WaitForLock(ctx, o, file, dir) }); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return func() { _ = file.Close() }, nil
}
