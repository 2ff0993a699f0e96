// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// cloneFolder has a fixed name, so that the next run and make clean find the clusters of a killed run.
const cloneFolder = ".cache/clone"

// inClone runs shards in a fresh clone of the last commit, and prints their report. The user can edit the checkout meanwhile.
func (r runner) inClone(ctx context.Context, cleanup step, run func(runner, *list) (*report, error)) error {
	folder := filepath.Join(r.checkout, cloneFolder)
	unlock, err := lock(folder + ".lock")
	if err != nil {
		return err
	}
	defer unlock()
	inside := r
	if _, err := os.Stat(filepath.Join(folder, listFile)); err == nil {
		inside.tree = &tree{root: folder}
		if o := inside.cleanUp(ctx, cleanup); o.failed() {
			return fmt.Errorf("clean up after an earlier run in %s: %s; run make clean, and repeat this command", folder, o.problem)
		}
	}
	if inside.tree, err = r.tree.clone(folder); err != nil {
		return err
	}
	l, err := readList(inside.tree)
	if err != nil {
		return err
	}
	fmt.Fprintf(r.out, "Testing the last commit, %s, in %s. You can edit this checkout meanwhile.\n", inside.tree.commit(false), cloneFolder)
	done, err := run(inside, l)
	cleaned := inside.cleanUp(ctx, l.Cleanup)
	if err != nil {
		return err
	}
	done.outcomes = append(done.outcomes, cleaned)
	err = inside.printReport(done) // it reads the sources of failed tests
	if cleaned.failed() {
		return err
	}
	return errors.Join(err, os.RemoveAll(folder))
}

// lock fails if another process has the file. The lock ends with its process.
func lock(path string) (unlock func(), err error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); err != nil {
		return nil, errors.Join(fmt.Errorf("make ci-full, release-check or e2e-stale already runs in this checkout; wait for its end (%w)", err), file.Close())
	}
	// Closing alone would leave the lock to a child that has just been forked.
	return func() { _, _ = syscall.Flock(int(file.Fd()), syscall.LOCK_UN), file.Close() }, nil
}

// clone replaces a folder with a clone of the last commit.
func (t *tree) clone(folder string) (*tree, error) {
	if err := os.RemoveAll(folder); err != nil {
		return nil, err
	}
	if _, err := git(t.root, "-c", "advice.detachedHead=false", "clone", "--quiet", ".", folder); err != nil {
		return nil, err
	}
	return readTree(folder)
}
