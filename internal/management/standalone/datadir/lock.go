// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// ErrLocked means that another process runs the management cluster.
var ErrLocked = errors.New("the management cluster already runs")

// LockHolder is the content of the lock file.
type LockHolder struct {
	process.Identity
	Since time.Time `json:"since"`
}

// Lock is a lock on a data directory. The kernel releases it when the process ends, because child
// processes do not inherit the file.
type Lock struct{ file *os.File }

// LockTimeout is the time to wait for a process that is ending, for example after kill -9.
const LockTimeout = 2 * time.Second

// exitTimeout is the time after which a holder is considered to be running. A killed process looks
// alive until the kernel has cleaned it up.
const exitTimeout = 500 * time.Millisecond

// LockForCluster acquires the lock to run the cluster, and writes this process to the lock file. The
// error wraps ErrLocked.
func LockForCluster(ctx context.Context, home Dir, timeout time.Duration) (*Lock, error) {
	lock, err := AcquireLock(ctx, home, timeout)
	if err != nil {
		return nil, err
	}
	if err := lock.writeHolder(); err != nil {
		lock.Release()
		return nil, err
	}
	return lock, nil
}

// AcquireLock does not write this process to the lock file, because slipway down would then stop it.
func AcquireLock(ctx context.Context, home Dir, timeout time.Duration) (*Lock, error) {
	file, err := os.OpenFile(home.LockPath(), os.O_RDWR|os.O_CREATE|syscall.O_CLOEXEC, 0o600)
	if err != nil {
		return nil, ExplainWriteError(fmt.Errorf("open lock: %w", err))
	}
	started := time.Now()
	for {
		err = platform.TryLock(file)
		if err == nil {
			break
		}
		if errors.Is(err, syscall.EINTR) {
			continue
		}
		if !errors.Is(err, syscall.EWOULDBLOCK) {
			_ = file.Close()
			return nil, fmt.Errorf("lock %s: %w", home.LockPath(), err)
		}
		holder, known := readLockHolder(home)
		// Wait longer only for a process that is starting or ending.
		limit := timeout
		if known && holder.IsAlive() && holder.HasOpen(home.LockPath()) {
			limit = min(timeout, exitTimeout)
		}
		if time.Since(started) >= limit {
			_ = file.Close()
			return nil, LockedError(home, holder, known)
		}
		if err := process.Sleep(ctx, 20*time.Millisecond); err != nil {
			_ = file.Close()
			return nil, err
		}
	}
	if !isFileAt(file, home.LockPath()) {
		_ = file.Close()
		return nil, fmt.Errorf("%s was removed while this command waited for it: repeat the command", string(home))
	}
	return &Lock{file: file}, nil
}

// isFileAt detects a lock file that a reset has deleted. A lock on it excludes no other process.
func isFileAt(file *os.File, path string) bool {
	opened, err := file.Stat()
	named, namedErr := os.Stat(path)
	return err == nil && namedErr == nil && os.SameFile(opened, named)
}

func LockedError(home Dir, holder LockHolder, known bool) error {
	if !known || holder.PID == 0 {
		return fmt.Errorf("%w in %s (unknown process): stop it with: %s", ErrLocked, string(home), home.Command("down"))
	}
	if err := CheckNotSuspended(home, holder.Identity); err != nil {
		return fmt.Errorf("%w in %s, but %w", ErrLocked, string(home), err)
	}
	return fmt.Errorf("%w in %s (process %d, since %s): stop it with: %s",
		ErrLocked, string(home), holder.PID, holder.Since.Local().Format(time.DateTime), home.Command("down"))
}

// writeHolder writes the file in place, because replacing it would replace the locked file.
func (l *Lock) writeHolder() error {
	self, err := process.Identify(os.Getpid())
	if err != nil {
		return fmt.Errorf("identify own process: %w", err)
	}
	content, err := json.Marshal(LockHolder{Identity: self, Since: time.Now().UTC().Truncate(time.Second)})
	if err != nil {
		return fmt.Errorf("encode lock: %w", err)
	}
	if err := l.file.Truncate(0); err != nil {
		return ExplainWriteError(fmt.Errorf("write lock: %w", err))
	}
	if _, err := l.file.WriteAt(append(content, '\n'), 0); err != nil {
		return ExplainWriteError(fmt.Errorf("write lock: %w", err))
	}
	return nil
}

// Release keeps the file. If it were deleted, two processes could each lock a file of this name.
func (l *Lock) Release() {
	_ = l.file.Truncate(0)
	_ = l.file.Close()
}

// isLocked also detects holders that the lock file does not name, such as a restore.
func isLocked(home Dir) bool {
	file, err := os.Open(home.LockPath())
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()
	return errors.Is(platform.TryLockShared(file), syscall.EWOULDBLOCK)
}

// readLockHolder returns false if the lock file names no process.
func readLockHolder(home Dir) (LockHolder, bool) {
	file, err := os.Open(home.LockPath())
	if err != nil {
		return LockHolder{}, false
	}
	defer func() { _ = file.Close() }()
	content, err := io.ReadAll(io.LimitReader(file, 4096))
	if err != nil {
		return LockHolder{}, false
	}
	var holder LockHolder
	if json.Unmarshal(content, &holder) != nil || holder.PID == 0 {
		return LockHolder{}, false
	}
	return holder, true
}
