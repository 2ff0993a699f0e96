// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/go-logr/logr"

	"github.com/slipway-project/slipway/internal/system/platform"
)

// slotBytes is the room for one entry. It divides a page, so that a killed process leaves no entry half written.
const slotBytes = 1024

// CrashRecord is a file that names the reconciles in progress. After a crash, the next process learns from it which
// object may be the cause (ADR 37). Only the process must die: the file is never synced.
type CrashRecord struct {
	program string
	log     logr.Logger
	now     func() time.Time
	opened  time.Time
	// afterCrash is true if the file had suspects. Otherwise it does not record phases.
	afterCrash bool

	mu sync.Mutex
	// file is nil after Close.
	file    *os.File
	entries map[reconcileID]*crashEntry
	// free are the unused ones of slots.
	free  []int
	slots int
	// trials are the suspects in their first reconcile of this process.
	trials map[reconcileID]*crashEntry
	failed bool
}

type reconcileID struct{ Controller, Namespace, Name string }

// crashEntry is a reconcile in progress, a suspect, or both.
type crashEntry struct {
	reconcileID
	Phase   phase      `json:",omitempty"`
	Suspect *suspicion `json:",omitempty"`
	slot    int
	began   time.Time
}

type phase string

const (
	phaseIdle phase = ""
	// phaseWorking observes or applies, and can wait for other systems; phasePlanning only computes.
	phaseWorking  phase = "working"
	phasePlanning phase = "planning"
)

// OpenCrashRecord reads the record of the last process, and continues it. Objects that another version of the program has
// set aside are tried again.
func OpenCrashRecord(path, program string, log logr.Logger) (*CrashRecord, error) {
	return openCrashRecord(path, program, log, time.Now)
}

// lockFreeFile opens a file, or a numbered one if other processes on this host use it.
func lockFreeFile(path string) (*os.File, error) {
	for name, next := path, 2; ; name, next = fmt.Sprint(path, ".", next), next+1 {
		file, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|platform.NoFollow, 0o600)
		if err != nil {
			return nil, err
		}
		// The directory may be open to all users.
		info, err := file.Stat()
		if err == nil && platform.InodeOf(info).User != os.Geteuid() {
			err = errors.New("it belongs to another user")
		}
		if err == nil {
			if err = platform.TryLock(file); err == nil {
				return file, nil
			}
		}
		if closeErr := file.Close(); closeErr != nil || !errors.Is(err, syscall.EWOULDBLOCK) {
			return nil, fmt.Errorf("use %s: %w", name, errors.Join(err, closeErr))
		}
	}
}

func openCrashRecord(path, program string, log logr.Logger, now func() time.Time) (*CrashRecord, error) {
	file, err := lockFreeFile(path)
	if err != nil {
		return nil, err
	}
	content, err := io.ReadAll(io.LimitReader(file, 100_000*slotBytes))
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	c := &CrashRecord{
		program: program, log: log, now: now, opened: now(), file: file, entries: map[reconcileID]*crashEntry{}, trials: map[reconcileID]*crashEntry{},
	}
	var found []*crashEntry
	for slot := range slices.Chunk(content, slotBytes) {
		line, _, _ := bytes.Cut(slot, []byte("\n"))
		if entry := new(crashEntry); json.Unmarshal(line, entry) == nil { // others are free, or damaged by a power failure
			found = append(found, entry)
		}
	}
	for _, suspect := range suspectsAfter(found, c.opened, log) {
		if c.entries[suspect.reconcileID] == nil { // a kill during this loop leaves duplicates
			c.add(suspect)
			c.write(suspect)
		}
	}
	c.afterCrash = len(c.entries) > 0
	if err := file.Truncate(int64(c.slots) * slotBytes); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return c, nil
}

// Close records a clean stop, also for reconciles that have not ended. It removes a file without suspects.
func (c *CrashRecord) Close() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	needed := false
	for _, entry := range c.entries {
		entry.Phase, needed = phaseIdle, needed || entry.Suspect != nil && !entry.Suspect.Survived
		c.write(entry)
	}
	file := c.file
	c.file = nil
	if !needed {
		err = os.Remove(file.Name())
	}
	return errors.Join(err, file.Close())
}

func (c *CrashRecord) add(entry *crashEntry) {
	if last := len(c.free) - 1; last >= 0 {
		entry.slot, c.free = c.free[last], c.free[:last]
	} else {
		entry.slot = c.slots
		c.slots++
	}
	c.entries[entry.reconcileID] = entry
}

func (c *CrashRecord) remove(entry *crashEntry) {
	delete(c.entries, entry.reconcileID)
	c.free = append(c.free, entry.slot)
	c.writeLine(entry.slot, nil)
}

func (c *CrashRecord) write(entry *crashEntry) {
	// Names of Kubernetes always fit.
	if line, err := json.Marshal(entry); err == nil && len(line) < slotBytes {
		c.writeLine(entry.slot, line)
	}
}

// writeLine only logs an error: a full disk must not stop the controllers.
func (c *CrashRecord) writeLine(slot int, line []byte) {
	if c.file == nil {
		return
	}
	if _, err := c.file.WriteAt(append(line, '\n'), int64(slot)*slotBytes); err != nil && !c.failed {
		c.failed = true
		c.log.Error(err, "cannot record reconciles; an object that crashes the process may not be set aside")
	}
}
