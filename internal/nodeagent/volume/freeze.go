// SPDX-License-Identifier: Apache-2.0

package volume

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/nodeagent/treecopy"
)

const (
	// A pass that is shorter than shortPass leaves too little for another one.
	shortPass  = 500 * time.Millisecond
	livePasses = 5
	// frozenPasses allows for Pods that start, and for writes that were queued, during the pause.
	frozenPasses = 3
	// clockTick is more than the time by which the clock of files lags.
	clockTick = 15 * time.Millisecond
)

var errNewPod = errors.New("another Pod has mounted a volume")

// saveFrozen saves all folders as they were at one moment (docs/adr/0108-frozen-backups.md). The pause waits only for the local disk.
func (s *session) saveFrozen(ctx context.Context) (err error) {
	ctx, abort := context.WithCancelCause(ctx)
	defer func() {
		if err != nil {
			err = cmp.Or(context.Cause(ctx), err)
		}
		abort(nil)
		if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
			err = errDiskFills
		}
	}()
	scratch, err := s.makeScratch(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = errors.Join(removeAll(scratch.Name()), scratch.Close()) }() // the unit and sweep try again
	if err := s.detach("cleanup", "flock", scratch.Name(), "rm", "-rf", "--one-file-system", scratch.Name()); err != nil {
		return err
	}
	go s.watchRoom(ctx, abort)
	var copies mirrors
	for i, folder := range s.Folders {
		mirror, err := treecopy.NewMirror(folder, filepath.Join(scratch.Name(), strconv.Itoa(i)))
		if err != nil {
			return err
		}
		defer mirror.Close()
		copies = append(copies, mirror)
	}
	err = s.copyAtOnce(ctx, copies)
	// The controllers repeat a failed backup later if it has paused the application.
	err = cmp.Or(err, s.report(context.WithoutCancel(ctx), protocol.VolumeReport{Pause: s.result.Pause}))
	for i := 0; err == nil && i < len(copies); i++ {
		err = s.saveCopy(ctx, i, copies[i])
	}
	return err
}

type mirrors []*treecopy.Mirror

// each works on all at the same time.
func (all mirrors) each(do func(*treecopy.Mirror) error) error {
	var workers sync.WaitGroup
	errs := make([]error, len(all))
	for i, mirror := range all {
		workers.Go(func() { errs[i] = do(mirror) })
	}
	workers.Wait()
	return cmp.Or(errs...)
}

// catchUp repeats passes beside the application while they become shorter.
func (all mirrors) catchUp(ctx context.Context) error {
	var previous time.Duration
	for pass := range livePasses {
		began := time.Now()
		if err := all.each(func(m *treecopy.Mirror) error { return cmp.Or(m.Settle(), m.Pass(ctx, true)) }); err != nil {
			return err
		}
		took := time.Since(began)
		if took < shortPass || pass > 0 && took > previous*3/4 {
			break
		}
		previous = took
	}
	return nil
}

func (s *session) copyAtOnce(ctx context.Context, copies mirrors) error {
	if err := copies.catchUp(ctx); err != nil {
		return err
	}
	asked := time.Now()
	turn, err := s.takeTurn(ctx)
	if err != nil {
		return err
	}
	defer turn.Close()
	if time.Since(asked) > shortPass {
		if err := copies.catchUp(ctx); err != nil {
			return err
		}
	}
	machine, err := lookAt(s.Folders)
	if err != nil {
		return err
	}
	return s.whilePaused(ctx, func(ctx context.Context, p *pause) error { return s.lastPass(ctx, machine, p, copies) })
}

// whilePaused thaws at the deadline without waiting for work, which may hang in the kernel.
func (s *session) whilePaused(ctx context.Context, work func(context.Context, *pause) error) error {
	began := time.Now()
	p, err := s.arm(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Freeze.For)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = p.end() })() // the unit repeats a failed thaw
	err = work(ctx, p)
	late, thawErr := time.Since(began) >= s.Freeze.For, p.end()
	s.result.Pause.Took, s.result.Pause.Pods = p.ended.Sub(p.began), len(p.pods)
	if late && (errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errThawed)) {
		faster := "put " + protocol.VolumeFolder + " on a file system with reflinks (XFS or btrfs), "
		if s.result.Pause.Reflinks {
			faster = ""
		}
		err = fmt.Errorf("the last pass has not ended within %s, the limit from %s, so the Pods run again and nothing was saved; "+
			"allow a longer pause (maxFreezeSeconds, and failureThreshold of the probes), %sor choose the consistency Stop or Commands",
			s.Freeze.For.Round(time.Millisecond), s.Freeze.Limit, faster)
	}
	return cmp.Or(err, thawErr)
}

// lastPass proves that the copies are of one moment: the same Pods stayed frozen, and no file has changed.
func (s *session) lastPass(ctx context.Context, machine *machine, p *pause, copies mirrors) error {
	pods, err := machine.writers()
	if err != nil {
		return err
	}
	for range frozenPasses {
		if err := p.freeze(ctx, pods); err != nil {
			return err
		}
		frozen := time.Now()
		s.result.Pause.After = frozen.Sub(s.began)
		time.Sleep(clockTick)
		err = copies.each(func(m *treecopy.Mirror) error { return cmp.Or(m.Pass(ctx, false), m.CheckStill(frozen)) })
		var failure error
		pods, failure = machine.writers()
		if cmp.Or(failure, p.check()) != nil {
			return cmp.Or(failure, context.Cause(ctx), errThawed)
		}
		if err == nil && slices.ContainsFunc(pods, func(pod freezer) bool { return !slices.Contains(p.pods, pod) }) {
			err = errNewPod
		}
		if !errors.Is(err, treecopy.ErrChanged) && !errors.Is(err, errNewPod) {
			return err
		}
	}
	return fmt.Errorf("the volumes do not stay unchanged while their Pods are frozen (%w); stop the other writer, or choose the consistency Commands", err)
}

// saveCopy lets restic skip the files that its last backup from this folder has. The inodes of a new copy would all differ.
func (s *session) saveCopy(ctx context.Context, i int, mirror *treecopy.Mirror) error {
	prefix := s.keptFor(s.Folders[i]) + ".files."
	lists, _ := filepath.Glob(prefix + "*") // the pattern is valid
	var earlier io.ReadSeeker
	var parent string
	if len(lists) > 0 {
		parent = strings.TrimPrefix(lists[0], prefix)
		if file, err := os.Open(lists[0]); err == nil {
			defer file.Close()
			if s.hasSnapshot(ctx, i, parent) {
				earlier = file
			}
		}
	}
	list, err := os.Create(filepath.Join(filepath.Dir(mirror.Path()), "files"))
	if err != nil {
		return err
	}
	defer list.Close()
	if err := mirror.Finish(); err != nil {
		return err
	}
	reliable, err := mirror.Reveal(earlier, list)
	if err != nil {
		return err
	}
	flags := []string{"--force"}
	if reliable {
		flags = []string{"--ignore-inode", "--parent=" + parent}
	}
	if err := s.save(ctx, i, mirror.Path(), flags...); err != nil {
		return err
	}
	for _, path := range lists {
		_ = os.Remove(path) // it stays right for its own snapshot
	}
	return os.Rename(list.Name(), prefix+s.result.Snapshots[i])
}

func (s *session) hasSnapshot(ctx context.Context, i int, id string) (found bool) {
	err := s.request(ctx, http.MethodHead, fmt.Sprint(protocol.RepositoryPath, i, "/snapshots/", id), nil, func(r *http.Response) error {
		found = r.StatusCode == http.StatusOK
		return nil
	})
	return found && err == nil
}
