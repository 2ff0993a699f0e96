// SPDX-License-Identifier: Apache-2.0

package datadir

import (
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

type Phase struct {
	Name   string    `json:"name"`
	Done   bool      `json:"done"`
	Detail string    `json:"detail,omitempty"`
	Began  time.Time `json:"began"`
	Ended  time.Time `json:"ended,omitzero"`
}

// RunState is the content of state.json, for other processes.
type RunState struct {
	process.Identity
	Since         time.Time       `json:"since"`
	Detached      bool            `json:"detached"`
	Ready         bool            `json:"ready"`
	Error         string          `json:"error,omitempty"`
	ID            string          `json:"managementClusterID,omitempty"`
	URL           string          `json:"url,omitempty"`
	Settings      Settings        `json:"settings"`
	Phases        []Phase         `json:"phases"`
	Processes     []ProcessRecord `json:"processes"`
	AuditLog      *AuditLogState  `json:"auditLog,omitempty"`
	Service       string          `json:"service,omitempty"`
	NoControllers bool            `json:"noControllers,omitempty"`
}

// StateReporter writes state.json and reports the progress. The caller holds the lock.
type StateReporter struct {
	mu       sync.Mutex
	home     Dir
	record   RunState
	progress func(string, bool, string)
	closed   bool
	// retry is set after a failed write.
	retry *time.Timer
}

const stateRetryInterval = 2 * time.Second

func NewStateReporter(home Dir, progress func(string, bool, string)) (*StateReporter, error) {
	self, err := process.Identify(os.Getpid())
	if err != nil {
		return nil, err
	}
	r := &StateReporter{home: home, progress: progress, record: RunState{
		Identity: self, Since: time.Now().UTC().Truncate(time.Second), Detached: os.Getenv(DetachedVariable) != "",
		Service: ServiceName(), Phases: []Phase{}, Processes: []ProcessRecord{},
	}}
	if err := r.update(func(*RunState) {}); err != nil {
		r.Close()
		return nil, err
	}
	return r, nil
}

func (r *StateReporter) update(change func(*RunState)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.record)
	return r.write()
}

// write retries failed writes: after a full disk, an outdated state could otherwise stay forever. The
// caller holds the mutex.
func (r *StateReporter) write() error {
	if r.closed {
		return nil
	}
	err := WriteJSON(r.home.StatePath(), r.record)
	if err != nil && r.retry == nil {
		r.retry = time.AfterFunc(stateRetryInterval, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.retry = nil
			_ = r.write()
		})
	}
	return err
}

func (r *StateReporter) SetPhase(name string, done bool, detail string) error {
	err := r.update(func(record *RunState) {
		now := time.Now().UTC()
		at := slices.IndexFunc(record.Phases, func(p Phase) bool { return p.Name == name })
		if at < 0 {
			record.Phases = append(record.Phases, Phase{Name: name, Began: now})
			at = len(record.Phases) - 1
		}
		p := &record.Phases[at]
		p.Done, p.Detail = done, detail
		if done {
			p.Ended = now
		}
	})
	if r.progress != nil {
		r.progress(name, done, detail)
	}
	return err
}

func (r *StateReporter) SetReady(noControllers bool) error {
	return r.update(func(record *RunState) { record.Ready, record.NoControllers = true, noControllers })
}

// The following methods ignore errors, because a full disk must not stop a running cluster. The write
// is retried.

func (r *StateReporter) SetError(err error) {
	_ = r.update(func(record *RunState) { record.Error = err.Error() })
}

func (r *StateReporter) SetCluster(id, url string, s Settings) {
	_ = r.update(func(record *RunState) { record.ID, record.URL, record.Settings = id, url, s })
}

func (r *StateReporter) SetAuditLog(state AuditLogState) {
	_ = r.update(func(record *RunState) { record.AuditLog = &state })
}

func (r *StateReporter) SetProcess(changed ProcessRecord) {
	_ = r.update(func(record *RunState) {
		at := slices.IndexFunc(record.Processes, func(p ProcessRecord) bool { return p.Name == changed.Name })
		if at < 0 {
			record.Processes = append(record.Processes, changed)
			return
		}
		record.Processes[at] = changed
	})
}

// Close prevents further writes. Call it before releasing the lock, because the file then belongs to
// the next process.
func (r *StateReporter) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	if r.retry != nil {
		r.retry.Stop()
	}
}

// Remove deletes the state after a clean stop.
func (r *StateReporter) Remove() {
	r.Close()
	_ = os.Remove(r.home.StatePath())
}

// ProcessRecord is the entry of a child process in state.json.
type ProcessRecord struct {
	Name string `json:"name"`
	process.Identity
	Since    time.Time `json:"since"`
	Restarts int       `json:"restarts"`
	LastExit string    `json:"lastEnd,omitempty"`
}

// DetachedVariable is set for the background process.
const DetachedVariable = "SLIPWAY_DETACHED"

// serviceVariable has the name of the systemd unit that runs this process. The unit of the packages sets it.
const serviceVariable = "SLIPWAY_SERVICE"

// ServiceName returns the systemd unit that runs this process, such as slipway@alice; empty for other processes.
func ServiceName() string { return strings.TrimSuffix(os.Getenv(serviceVariable), ".service") }

type AuditLogState struct {
	Path string `json:"path"`
	// Problem is the reason why the last write failed; empty if it succeeded.
	Problem string `json:"problem,omitempty"`
}
