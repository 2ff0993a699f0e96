// SPDX-License-Identifier: Apache-2.0

package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// Marker is the file with which the administrator of a machine allows policies to use a folder. Users who write policies have no other
// access to that machine. The file is also missing while the folder's disk is not mounted.
const Marker = ".slipway-snapshots"

const (
	partialSuffix = ".partial"
	// syncBytes keeps the last sync of a large file short, which would otherwise look like a stall.
	syncBytes = 32 << 20
)

// Folder returns the store in a folder that the user of this process has named.
func Folder(path string) *Store { return &Store{files: folder{path: path}, patience: defaultPatience} }

type folder struct {
	path        string
	needsMarker bool
}

func (f folder) String() string { return "folder " + f.path }

// in runs work, which no symbolic link can lead out of the folder.
func (f folder) in(work func(*os.Root) error) error {
	root, err := os.OpenRoot(f.path + "/.") // the suffix refuses a named pipe, whose opening would block
	if err == nil {
		defer root.Close()
		if f.needsMarker {
			_, err = root.Lstat(Marker)
		}
	}
	switch {
	case err != nil && f.needsMarker:
		// One message for all causes, so that a policy cannot explore the machine.
		return fmt.Errorf("it has no file %s, or is not accessible; on the machine of the controllers, mount or create the folder, "+
			"and allow it with an empty file of that name", Marker)
	case err != nil:
		return fmt.Errorf("it cannot be opened: %s", errors.Unwrap(err).Error()) // not wrapped: no snapshot is missing
	}
	return explainFolderError(work(root))
}

func explainFolderError(err error) error {
	switch {
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return marked{errors.New("it is full; make room for one snapshot more than the retention keeps"), ErrFull}
	case errors.Is(err, syscall.EIO), errors.Is(err, syscall.ESTALE), errors.Is(err, syscall.ETIMEDOUT): // as from a network file system
		return marked{err, ErrPassing}
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w; give user %d access to it", err, os.Geteuid())
	}
	return err
}

func (f folder) list(_ context.Context, dir string) (names []string, err error) {
	err = f.in(func(root *os.Root) error {
		entries, err := fs.ReadDir(root.FS(), path.Clean(dir))
		if len(entries) > maxFiles {
			return errTooMany
		}
		for _, entry := range entries {
			if entry.Type().IsRegular() {
				names = append(names, entry.Name())
			}
		}
		return ignoreMissing(err)
	})
	return names, err
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (f folder) walk(_ context.Context, dir string, visit func(string, int64) error) error {
	return f.in(func(root *os.Root) error {
		return fs.WalkDir(root.FS(), path.Clean(dir), func(name string, entry fs.DirEntry, err error) error {
			if err != nil || !entry.Type().IsRegular() {
				return ignoreMissing(err)
			}
			info, err := entry.Info()
			if err != nil {
				return ignoreMissing(err)
			}
			return visit(name, info.Size())
		})
	})
}

func (f folder) get(ctx context.Context, name string, to io.Writer) error {
	return f.getPart(ctx, name, 0, 0, to)
}

func (f folder) getPart(_ context.Context, name string, offset, length int64, to io.Writer) error {
	return f.in(func(root *os.Root) error {
		file, err := root.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
		// A verification has to read the disk, not the page cache.
		platform.DropCache(file)
		_, err = io.Copy(to, io.NewSectionReader(file, offset, cmp.Or(length, math.MaxInt64)))
		return err
	})
}

func (f folder) put(_ context.Context, name string, from io.Reader, _ int64) error {
	return f.in(func(root *os.Root) error {
		dir := path.Dir(name)
		if err := root.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		file, err := root.OpenFile(name+partialSuffix, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		for written := int64(syncBytes); written == syncBytes && err == nil; {
			if written, err = io.Copy(file, io.LimitReader(from, syncBytes)); err == nil {
				err = file.Sync()
			}
		}
		if err = errors.Join(err, file.Close()); err == nil {
			err = root.Rename(name+partialSuffix, name)
		}
		if err != nil {
			_ = root.Remove(name + partialSuffix) // otherwise removePartial does
			return err
		}
		return errors.Join(syncDir(root, dir), syncDir(root, path.Dir(dir)), syncDir(root, "."))
	})
}

func syncDir(root *os.Root, name string) error {
	dir, err := root.Open(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	// Some network file systems cannot sync a folder.
	if err := platform.SyncFolder(dir); !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return err
	}
	return nil
}

func (f folder) remove(_ context.Context, name string) error {
	return f.in(func(root *os.Root) error { return ignoreMissing(root.Remove(name)) })
}

func (f folder) removePartial(ctx context.Context, dir string) error {
	names, err := f.list(ctx, dir)
	for _, file := range names {
		if name, _, _ := strings.Cut(file, "."); validName.MatchString(name) && strings.HasSuffix(file, partialSuffix) {
			err = errors.Join(err, f.remove(ctx, dir+file))
		}
	}
	return err
}
