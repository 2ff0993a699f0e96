// SPDX-License-Identifier: Apache-2.0

package kubeconfigs

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/platform"
)

const (
	lockPatience = 10 * time.Second
	maxLinks     = 40
)

// rewrite replaces a file atomically with one that only its owner can read. wasShared is true if others could read it before.
func rewrite(ctx context.Context, path string, change func([]byte) ([]byte, error)) (wasShared bool, err error) {
	target := resolve(path)
	if info, err := os.Lstat(target); err == nil && (!info.Mode().IsRegular() || info.Mode().Perm()&0o200 == 0) {
		return false, errors.New("it is read-only or no regular file; choose another file with --output-file")
	}
	if err := os.MkdirAll(filepath.Dir(target), 0o700); err != nil {
		return false, err
	}
	if err := lock(ctx, path+".lock"); err != nil {
		return false, err
	}
	defer func() { err = errors.Join(err, os.Remove(path+".lock")) }()
	text, err := os.ReadFile(target)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return false, err
	}
	if text, err = change(text); err != nil {
		return false, err
	}
	before, _ := os.Stat(target) // nil for a new file
	if err := files.Replace(target, text, 0o600); err != nil || before == nil {
		return false, err
	}
	if os.Geteuid() == 0 { // after sudo, the user could not read the file
		owner := platform.InodeOf(before)
		err = os.Lchown(target, owner.User, owner.Group)
	}
	return platform.System != "windows" && before.Mode().Perm()&0o044 != 0, err
}

// lock creates the file with which kubectl excludes other writers.
func lock(ctx context.Context, path string) error {
	return operations.Wait{Limit: lockPatience, Interval: 20 * time.Millisecond, Late: errors.New}.Until(ctx, func(context.Context) (string, error) {
		file, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if errors.Is(err, fs.ErrExist) {
			return "another program has locked it; if none runs, remove " + path, nil
		} else if err != nil {
			return "", err
		}
		return "", file.Close()
	})
}

// resolve follows symbolic links, also to a file that does not exist yet.
func resolve(path string) string {
	for range maxLinks {
		folder, name := filepath.Split(path)
		if actual, err := filepath.EvalSymlinks(cmp.Or(folder, ".")); err == nil {
			path = filepath.Join(actual, name)
		}
		next, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(next) {
			next = filepath.Dir(path) + string(filepath.Separator) + next
		}
		path = next
	}
	return path
}

func samePath(a, b string) bool {
	first, errFirst := filepath.Abs(a)
	second, errSecond := filepath.Abs(b)
	return a != "" && b != "" && errFirst == nil && errSecond == nil && resolve(first) == resolve(second)
}
