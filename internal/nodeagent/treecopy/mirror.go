// SPDX-License-Identifier: Apache-2.0

package treecopy

import (
	"bufio"
	"cmp"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// Mirror is a temporary copy of a folder on the same machine (docs/adr/0108-frozen-backups.md). It is of no use after a failed pass.
type Mirror struct {
	top  string
	work *os.File
	// manifest is that of the last pass. Its file has no name.
	manifest *os.File
	settled  time.Time
	clones   *cloner
}

// NewMirror creates the folder work, in which the copy has the name Data.
func NewMirror(top, work string) (m *Mirror, err error) {
	m = &Mirror{top: top, clones: &cloner{folder: filepath.Join(work, "clones")}}
	first := filepath.Join(work, "manifest")
	if err := cmp.Or(os.MkdirAll(m.clones.folder, 0o700), describeCopy(first, filepath.Join(work, Data))); err != nil {
		return nil, err
	}
	if m.work, err = os.Open(work); err != nil {
		return nil, err
	}
	m.manifest, err = os.Open(first)
	return m, cmp.Or(err, os.Remove(first))
}

// Close leaves the copy.
func (m *Mirror) Close() error { return errors.Join(m.manifest.Close(), m.work.Close()) }

// Path returns the folder of the copy.
func (m *Mirror) Path() string { return filepath.Join(m.work.Name(), Data) }

// Settle prepares a live pass. Later passes skip the files that have not changed since.
func (m *Mirror) Settle() (err error) {
	m.settled, err = Settle(m.top)
	return err
}

// Pass updates the copy. Only a live one tolerates writers, and waits for the disk.
func (m *Mirror) Pass(ctx context.Context, live bool) error {
	old, err := readManifest(fromStart(m.manifest))
	if err != nil {
		return err
	}
	next, err := os.CreateTemp(m.work.Name(), "manifest")
	if err != nil {
		return err
	}
	defer m.manifest.Close()
	m.manifest, m.clones.ctx, m.clones.live = next, ctx, live
	from, to := io.Pipe()
	defer context.AfterFunc(ctx, func() { _ = to.CloseWithError(ctx.Err()) })()
	sent := make(chan error)
	go func() {
		buffered := bufio.NewWriterSize(to, 64<<10)
		s := sender{old: old, encoder: gob.NewEncoder(buffered), content: buffered, settled: m.settled, progress: &Progress{}, clones: m.clones}
		err := cmp.Or(s.run(m.top, live), buffered.Flush())
		_ = to.CloseWithError(err)
		sent <- err
	}()
	err = writer{clones: m.clones.folder, unpaced: !live}.writeTree(bufio.NewReaderSize(from, 64<<10), m.work.Name(), next)
	_ = from.CloseWithError(err)
	sendErr := <-sent
	if err != nil && errors.Is(sendErr, err) { // it only repeats the writer's error
		sendErr = nil
	}
	return cmp.Or(context.Cause(ctx), sendErr, err, os.Remove(next.Name()))
}

// Finish follows the last pass, when the application runs again. It finds the writes that the disk has lost, and compares the copy.
func (m *Mirror) Finish() error {
	if err := cmp.Or(os.RemoveAll(m.clones.folder), unix.Syncfs(int(m.work.Fd()))); err != nil {
		return err
	}
	return verify(m.Path(), fromStart(m.manifest))
}

func fromStart(file *os.File) *bufio.Reader {
	return bufio.NewReaderSize(io.NewSectionReader(file, 0, math.MaxInt64), 64<<10)
}

// ErrChanged reports a writer during a pass that must have none.
var ErrChanged = errors.New("it was written during the pause")

// CheckStill returns ErrChanged for a file that has changed since a time. Times in the future are from a clock that was wrong.
func (m *Mirror) CheckStill(since time.Time) error {
	return walk(m.top, true, func(_ place, _ *entry, stat *unix.Stat_t) error {
		if changed := time.Unix(stat.Ctim.Unix()); !changed.Before(since) && time.Until(changed) < time.Second {
			return ErrChanged
		}
		return nil
	})
}
