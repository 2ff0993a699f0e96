// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/system/files"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const OwnerFile = "owner.json"

// FlagTakeOver is the name of the flag of slipway up for Options.TakeOver.
const FlagTakeOver = "take-over"

// Owner is the content of owner.json. It decides which of several copies of a data directory may run.
type Owner struct {
	// Claims has an ID for each time that a copy took over; the last one is current. A directory whose
	// current claim is among the earlier ones was replaced.
	Claims []string `json:"claims"`
	// The location at the last start.
	location
	// ContinuedBy is the path of the copy that replaced this directory.
	ContinuedBy string `json:"continuedBy,omitempty"`
}

func (o Owner) CurrentClaim() string {
	if len(o.Claims) == 0 {
		return ""
	}
	return o.Claims[len(o.Claims)-1]
}

// CopyError means that a data directory is a copy, or was replaced by one. Two running copies would
// delete each other's nodes.
type CopyError struct {
	// Home is the rejected directory, Other the one that may run.
	Home, Other string
	reason      string
	// otherRuns is true if the other management cluster must be stopped first.
	otherRuns bool
}

func (e *CopyError) Error() string {
	other := ""
	if e.Other != e.Home && Exists(e.Other) {
		other = fmt.Sprintf("To use the other copy, add --home %s to the command. ", shell.Quote(e.Other))
	}
	takeOver := Dir(e.Home).Command("up --" + FlagTakeOver)
	if e.otherRuns {
		takeOver = Dir(e.Other).Command("down") + " && " + takeOver
	}
	return fmt.Sprintf("%s %s. Two running copies would delete each other's nodes, so nothing was started, stopped or changed. %sTo replace the other copy with this one: %s",
		e.Home, e.reason, other, takeOver)
}

// ReadOwner returns false if the directory was never claimed.
func (d Dir) ReadOwner() (Owner, bool, error) {
	var o Owner
	err := ReadJSON(d.Path(OwnerFile), &o)
	if errors.Is(err, fs.ErrNotExist) {
		return Owner{}, false, nil
	}
	if err == nil && (len(o.Claims) == 0 || o.Path == "") {
		err = fmt.Errorf("%s contains no owner", d.Path(OwnerFile))
	}
	if err != nil {
		return Owner{}, false, fmt.Errorf("%w: if you use no other copy of %s, delete the file and start again", err, string(d))
	}
	return o, true, nil
}

func (d Dir) writeOwner(o Owner) error {
	return ExplainWriteError(files.ReplaceJSON(d.Path(OwnerFile), o))
}

// CheckNotCopy returns a *CopyError if another copy may run. With takeOver it only does if the original
// is running.
func (d Dir) CheckNotCopy(takeOver bool) error {
	if other, running := d.findRunningOriginal(); running {
		return &CopyError{Home: string(d), Other: other, reason: fmt.Sprintf("is a copy of %s, whose management cluster runs", other), otherRuns: true}
	}
	err := d.checkOwner()
	if takeOver && errors.As(err, new(*CopyError)) {
		return nil
	}
	return err
}

func (d Dir) checkOwner() error {
	recorded, claimed, err := d.ReadOwner()
	if err != nil || !claimed {
		return err
	}
	current, err := d.location()
	if err != nil {
		return err
	}
	return compareLocations(recorded, current)
}

// compareLocations returns a *CopyError if the current location does not match the last start.
func compareLocations(recorded Owner, current location) error {
	copyError := func(format string, values ...any) error {
		return &CopyError{Home: current.Path, Other: recorded.Path, reason: fmt.Sprintf(format, values...)}
	}
	switch {
	case recorded.ContinuedBy != "":
		return &CopyError{Home: current.Path, Other: recorded.ContinuedBy, reason: "was replaced by its copy " + recorded.ContinuedBy}
	case !current.isSameMachine(recorded.location):
		return copyError("was last used as %s on another machine, %s", recorded.Path, recorded.Host)
	case current.isSameDirectory(recorded.location) && !recorded.isSnapshotAt(current):
		return nil
	case recorded.Path == current.Path:
		return copyError("is a copy, maybe from a backup: another directory was at this path when it was last used")
	case Exists(recorded.Path):
		return copyError("is a copy of %s, which still exists", recorded.Path)
	}
	return copyError("is a copy of %s, which no longer exists, but other copies may", recorded.Path)
}

// isSnapshotAt detects a mounted snapshot of the file system: its inodes and handles match, but the
// original directory still exists.
func (o Owner) isSnapshotAt(current location) bool {
	if o.Path == current.Path {
		return false
	}
	original, err := os.Stat(o.Path)
	if err != nil {
		return false
	}
	present, err := os.Stat(current.Path)
	if err != nil || os.SameFile(original, present) {
		return false
	}
	other, claimed, err := Dir(o.Path).ReadOwner()
	return err == nil && claimed && other.CurrentClaim() == o.CurrentClaim()
}

// Claim records this directory as the one that may run, or returns a *CopyError. The caller holds the
// lock. After a crash at any point, either the previous copy or none can start.
func (d Dir) Claim(ctx context.Context, takeOver bool, replacedClaims ...string) error {
	var copyErr *CopyError
	if err := d.checkOwner(); err != nil && (!errors.As(err, &copyErr) || !takeOver) {
		return err
	}
	recorded, claimed, err := d.ReadOwner()
	if err != nil {
		return err
	}
	current, err := d.location()
	if err != nil {
		return err
	}
	next := Owner{Claims: recorded.Claims, location: current}
	if copyErr != nil {
		earlier, err := d.MarkOtherReplaced(ctx, copyErr.Other, recorded)
		if err != nil {
			return err
		}
		replacedClaims = append(replacedClaims, earlier...)
	}
	for _, earlier := range replacedClaims {
		if !slices.Contains(next.Claims, earlier) {
			next.Claims, claimed = append(next.Claims, earlier), false
		}
	}
	if copyErr != nil || !claimed {
		next.Claims = append(next.Claims, rand.Text())
	} else if recorded.location == current {
		return nil
	}
	return d.writeOwner(next)
}

// MarkOtherReplaced marks the other copy as replaced if it is reachable. It returns the other's claims.
func (d Dir) MarkOtherReplaced(ctx context.Context, path string, recorded Owner) ([]string, error) {
	other, err := Open(path)
	if err != nil {
		return nil, err
	}
	otherOwner, claimed, err := other.ReadOwner()
	related := claimed && slices.ContainsFunc(otherOwner.Claims, func(c string) bool { return slices.Contains(recorded.Claims, c) })
	if other == d || err != nil || !related {
		return nil, nil // deleted, on another machine, or used for something else
	}
	lock, err := AcquireLock(ctx, other, LockTimeout)
	if errors.Is(err, ErrLocked) {
		return nil, fmt.Errorf("%s is a copy of %s, whose management cluster runs: stop that first with: %s", string(d), string(other), other.Command("down"))
	}
	if err != nil {
		return nil, err
	}
	defer lock.Release()
	otherOwner.ContinuedBy = string(d)
	return otherOwner.Claims, other.writeOwner(otherOwner)
}

// findRunningOriginal returns the directory of the process in the lock file, if that process runs and
// has locked another file. This directory was then copied while the original ran.
func (d Dir) findRunningOriginal() (string, bool) {
	holder, known := readLockHolder(d)
	if !known || !holder.IsAlive() || holder.HasOpen(d.LockPath()) {
		return "", false
	}
	for _, path := range process.OpenFiles(holder.PID) {
		if filepath.Base(path) == filepath.Base(d.LockPath()) {
			return filepath.Dir(path), true
		}
	}
	return "", false
}

// Claims returns the claims and the place for containers.Options; the default directory is DefaultHome.
func Claims(home string) (claims []string, place string, err error) {
	dir, err := Open(home)
	if err != nil {
		return nil, "", err
	}
	recorded, _, err := dir.ReadOwner()
	return recorded.Claims, recorded.Host + ":" + string(dir), err
}
