// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"os"
	"slices"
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

// runState is the content of state.json, for other processes.
type runState struct {
	process.Identity
	Since         time.Time       `json:"since"`
	Detached      bool            `json:"detached"`
	Ready         bool            `json:"ready"`
	Error         string          `json:"error,omitempty"`
	ID            string          `json:"managementClusterID,omitempty"`
	URL           string          `json:"url,omitempty"`
	Settings      settings        `json:"settings"`
	Phases        []Phase         `json:"phases"`
	Processes     []processRecord `json:"processes"`
	AuditLog      *AuditLogState  `json:"auditLog,omitempty"`
	Service       string          `json:"service,omitempty"`
	NoControllers bool            `json:"noControllers,omitempty"`
}

// stateReporter writes state.json and reports the progress. The caller holds the lock.
type stateReporter struct {
	mu       sync.Mutex
	home     dataDir
	record   runState
	progress func(string, bool, string)
	closed   bool
	// retry is set after a failed write.
	retry *time.Timer
}

const stateRetryInterval = 2 * time.Second

func newStateReporter(home dataDir, progress func(string, bool, string)) (*stateReporter, error) {
	self, err := process.Identify(os.Getpid())
	if err != nil {
		return nil, err
	}
	r := &stateReporter{home: home, progress: progress, record: runState{
		Identity: self, Since: time.Now().UTC().Truncate(time.Second), Detached: os.Getenv(detachedVariable) != "",
		Service: ServiceName(), Phases: []Phase{}, Processes: []processRecord{},
	}}
	if err := r.update(func(*runState) {}); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *stateReporter) update(change func(*runState)) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	change(&r.record)
	return r.write()
}

// write retries failed writes: after a full disk, an outdated state could otherwise stay forever. The
// caller holds the mutex.
func (r *stateReporter) write() error {
	if r.closed {
		return nil
	}
	err := writeJSON(r.home.statePath(), r.record)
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

func (r *stateReporter) setPhase(name string, done bool, detail string) error {
	err := r.update(func(record *runState) {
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

func (r *stateReporter) setReady(noControllers bool) error {
	return r.update(func(record *runState) { record.Ready, record.NoControllers = true, noControllers })
}

// The following methods ignore errors, because a full disk must not stop a running cluster. The write
// is retried.

func (r *stateReporter) setError(err error) {
	_ = r.update(func(record *runState) { record.Error = err.Error() })
}

func (r *stateReporter) setCluster(id, url string, s settings) {
	_ = r.update(func(record *runState) { record.ID, record.URL, record.Settings = id, url, s })
}

func (r *stateReporter) setAuditLog(state AuditLogState) {
	_ = r.update(func(record *runState) { record.AuditLog = &state })
}

func (r *stateReporter) setProcess(changed processRecord) {
	_ = r.update(func(record *runState) {
		at := slices.IndexFunc(record.Processes, func(p processRecord) bool { return p.Name == changed.Name })
		if at < 0 {
			record.Processes = append(record.Processes, changed)
			return
		}
		record.Processes[at] = changed
	})
}

// close prevents further writes. Call it before releasing the lock, because the file then belongs to
// the next process.
func (r *stateReporter) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.closed = true
	if r.retry != nil {
		r.retry.Stop()
	}
}

// remove deletes the state after a clean stop.
func (r *stateReporter) remove() {
	r.close()
	_ = os.Remove(r.home.statePath())
}
