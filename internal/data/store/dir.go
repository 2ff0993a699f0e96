// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"

	"k8s.io/apimachinery/pkg/types"
)

// maxDirBytes limits the memory for the names of one list. It is enough for a repository of some terabytes.
const maxDirBytes = 64 << 20

// Dir is a folder below that of one cluster, for the backups of its volumes. Callers must check the names of files.
// With a context of Outlast, all calls but Put repeat themselves after passing failures.
type Dir struct {
	store *Store
	path  string
}

// Dir returns a folder, which need not exist.
func (s *Store) Dir(cluster types.NamespacedName, path string) (Dir, error) {
	dir, err := s.dirOf(cluster)
	if err == nil && !fs.ValidPath(path) {
		err = fmt.Errorf("%.200q is no folder of a store", path)
	}
	return Dir{s, dir + path + "/"}, err
}

func (d Dir) String() string { return d.store.String() + "/" + strings.TrimSuffix(d.path, "/") }

// Sizes lists the files below a subfolder, which is empty or ends with a slash. Their paths begin with it.
func (d Dir) Sizes(ctx context.Context, below string) (sizes map[string]int64, err error) {
	err = repeat(ctx, func() (_ bool, err error) {
		sizes, err = d.sizes(ctx, below)
		return false, err
	})
	return sizes, err
}

func (d Dir) sizes(ctx context.Context, below string) (map[string]int64, error) {
	sizes, used := map[string]int64{}, 0
	err := d.store.call(ctx, func(ctx context.Context, progress func()) error {
		return d.store.files.walk(ctx, d.path+below, func(path string, size int64) error {
			used += len(path) + 32
			if used > maxDirBytes {
				return errTooMany
			}
			if name, inside := strings.CutPrefix(path, d.path); inside && fs.ValidPath(name) {
				sizes[name] = size
			}
			progress()
			return ctx.Err()
		})
	})
	if err != nil {
		return nil, err
	}
	return sizes, nil
}

// Get writes a part of a file; with the length 0, up to its end. The error wraps fs.ErrNotExist for a missing one.
// A broken download continues where it has stopped.
func (d Dir) Get(ctx context.Context, name string, offset, length int64, to io.Writer) (sent int64, err error) {
	err = repeat(ctx, func() (bool, error) {
		count, err := d.get(ctx, name, offset+sent, max(length-sent, 0), to)
		sent += count
		return count > 0, err
	})
	return sent, err
}

func (d Dir) get(ctx context.Context, name string, offset, length int64, to io.Writer) (int64, error) {
	from := newStream(ctx, d.store.String(), d.store.patience, func(ctx context.Context, to io.Writer) error {
		return d.store.files.getPart(ctx, d.path+name, offset, length, to)
	})
	defer from.Close()
	return io.Copy(to, io.LimitReader(from, cmp.Or(length, maxSize)))
}

// Read returns up to 256 KiB of a file.
func (d Dir) Read(ctx context.Context, name string) (content []byte, err error) {
	err = repeat(ctx, func() (_ bool, err error) {
		from := d.store.open(ctx, d.path+name)
		defer from.Close()
		content, err = io.ReadAll(io.LimitReader(from, 256<<10))
		return false, err
	})
	return content, err
}

// Write is Put for a content in memory.
func (d Dir) Write(ctx context.Context, name string, content []byte) error {
	return repeat(ctx, func() (bool, error) { return false, d.Put(ctx, name, bytes.NewReader(content), int64(len(content))) })
}

// Put creates a whole file or none, and reads it back.
func (d Dir) Put(ctx context.Context, name string, from io.Reader, size int64) error {
	if _, isFolder := d.store.files.(folder); isFolder {
		_ = d.Remove(ctx, name+partialSuffix) // put reports a problem
	}
	sent, stored := sha256.New(), sha256.New()
	patient := *d.store
	patient.patience *= 3 // so many uploads share the link
	if err := patient.put(ctx, d.path+name, io.TeeReader(from, sent), size); err != nil {
		return err
	}
	if _, err := d.Get(ctx, name, 0, 0, stored); err != nil || bytes.Equal(sent.Sum(nil), stored.Sum(nil)) {
		return err
	}
	return errors.Join(fmt.Errorf("%s returns a new file %w; check the store", d, ErrDamaged), d.Remove(ctx, name))
}

// Remove succeeds for a missing file.
func (d Dir) Remove(ctx context.Context, name string) error {
	return repeat(ctx, func() (bool, error) {
		return false, d.store.call(ctx, func(ctx context.Context, _ func()) error { return d.store.files.remove(ctx, d.path+name) })
	})
}

// RemovePartial frees the space of interrupted calls of Put, if the store allows that.
func (d Dir) RemovePartial(ctx context.Context) {
	_ = d.store.call(ctx, func(ctx context.Context, _ func()) error { return d.store.files.removePartial(ctx, d.path) })
	all, _ := d.Sizes(ctx, "")
	for name := range all {
		if strings.HasSuffix(name, partialSuffix) {
			_ = d.Remove(ctx, name)
		}
	}
}
