// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/process"
)

// State describes the management cluster of a data directory.
type State struct {
	Home string `json:"home"`
	// Running is true if a process runs the cluster, Ready if it has started everything, Healthy if the
	// API server responds now.
	Running bool `json:"running"`
	Ready   bool `json:"ready"`
	Healthy bool `json:"healthy"`
	// Suspended is true if a signal has stopped one of the processes. The cluster is then not ready.
	Suspended bool `json:"suspended,omitempty"`
	// Message describes the problem, or explains why nothing runs; empty if the cluster is healthy.
	Message string `json:"message,omitempty"`
	// CopyOf is the path of the data directory that may run instead of this copy.
	CopyOf              string    `json:"copyOf,omitempty"`
	PID                 int       `json:"pid,omitempty"`
	Since               time.Time `json:"since,omitzero"`
	Detached            bool      `json:"detached,omitempty"`
	URL                 string    `json:"url,omitempty"`
	Kubeconfig          string    `json:"kubeconfig,omitempty"`
	ManagementClusterID string    `json:"managementClusterID,omitempty"`
	KubernetesVersion   string    `json:"kubernetesVersion,omitempty"`
	EtcdVersion         string    `json:"etcdVersion,omitempty"`
	Phases              []Phase   `json:"phases,omitempty"`
	Processes           []Process `json:"processes,omitempty"`
	Database            *Database `json:"database,omitempty"`
	// Disabled is the recorded value of Options.Disabled.
	Disabled []string `json:"disabled,omitempty"`
	// AuditLog is nil if the audit log is off.
	AuditLog *AuditLogState `json:"auditLog,omitempty"`
	// NoControllers is Options.NoControllers.
	NoControllers bool `json:"noControllers,omitempty"`
	// Service is the systemd unit that runs the cluster, if any.
	Service       string `json:"service,omitempty"`
	ListenAddress string `json:"listenAddress,omitempty"`
	APIServerPort int    `json:"apiServerPort,omitempty"`
	EtcdPort      int    `json:"etcdPort,omitempty"`
	// Arguments are the command line of the process.
	Arguments []string `json:"-"`
}

type AuditLogState struct {
	Path string `json:"path"`
	// Problem is the reason why the last write failed; empty if it succeeded.
	Problem string `json:"problem,omitempty"`
}

type Process struct {
	Name  string    `json:"name"`
	PID   int       `json:"pid,omitempty"`
	Since time.Time `json:"since,omitzero"`
	// Running is false between an unexpected exit and the restart.
	Running   bool `json:"running"`
	Suspended bool `json:"suspended,omitempty"`
	Restarts  int  `json:"restarts"`
	// LastExit describes the last unexpected exit, if any.
	LastExit string `json:"lastEnd,omitempty"`
	// ResidentBytes is the memory in RAM; 0 if it is unknown.
	ResidentBytes int64 `json:"residentBytes,omitempty"`
}

// statusTimeout limits each request of Status to the running cluster.
const statusTimeout = 3 * time.Second

// Status returns the state of a data directory; the default is DefaultHome. A stopped or unhealthy
// cluster is not an error.
func Status(ctx context.Context, home string) (State, error) {
	dir, err := openDataDir(home)
	if err != nil {
		return State{}, err
	}
	if _, err := dir.format(); err != nil {
		return State{}, err
	}
	state := State{Home: string(dir)}
	// The external resources of a stopped cluster still have this ID.
	if recorded, err := dir.readSettings(); err == nil {
		state.ManagementClusterID = recorded.ManagementClusterID
	}
	holder, running := findRunningCluster(dir)
	var record runState
	err = readJSON(dir.statePath(), &record)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return state, err
	}
	if !running {
		state.Message = notRunningMessage(dir, holder, record)
		var copyErr *CopyError
		if message := dir.restoreMessage(); message != "" {
			state.Message = "not running: " + message
		} else if errors.As(dir.checkNotCopy(false), &copyErr) {
			state.Message, state.CopyOf = "not running: "+copyErr.Error(), copyErr.Other
		} else if err := dir.checkNotDeletedWhileRunning(); err != nil {
			state.Message = err.Error()
		}
		return state, nil
	}
	state.Running, state.PID, state.Since, state.Arguments = true, holder.PID, holder.Since, process.CommandLine(holder.PID)
	if record.Identity == holder.Identity { // else it has just started and not yet written its state
		state.addRecord(dir, holder, record)
	}
	if err := checkNotSuspended(dir, holder.Identity); err != nil {
		state.Ready, state.Suspended, state.Message = false, true, err.Error()
		return state, nil
	}
	if state.URL == "" {
		state.Message = "starting"
		return state, nil
	}
	err = state.checkHealth(ctx, dir)
	return state, err
}

// AwaitStart is Status, but waits for the end of a start that is in progress. It calls waiting before each pause.
func AwaitStart(ctx context.Context, home string, waiting func()) (State, error) {
	for {
		state, err := Status(ctx, home)
		if err != nil || !state.Running || state.Ready || state.Suspended {
			return state, err
		}
		waiting()
		if err := sleep(ctx, 250*time.Millisecond); err != nil {
			return state, err
		}
	}
}

// addRecord adds the facts that the running process has written.
func (s *State) addRecord(dir dataDir, holder lockHolder, record runState) {
	s.Ready, s.Detached, s.Service, s.NoControllers, s.Phases = record.Ready, record.Detached, record.Service, record.NoControllers, record.Phases
	s.URL, s.AuditLog, s.Disabled = record.URL, record.AuditLog, record.Settings.Disabled
	s.ListenAddress, s.APIServerPort, s.EtcdPort = record.Settings.ListenAddress, record.Settings.APIServerPort, record.Settings.EtcdPort
	s.ManagementClusterID = cmp.Or(record.ID, s.ManagementClusterID)
	s.KubernetesVersion, s.EtcdVersion = record.Settings.KubernetesVersion, record.Settings.EtcdVersion
	s.Processes = describeProcesses(holder, record.Processes)
	if s.URL != "" {
		s.Kubeconfig = dir.kubeconfigPath()
	}
}

// checkHealth sends requests to the API server and to etcd.
func (s *State) checkHealth(ctx context.Context, dir dataDir) error {
	probe, err := newReadinessProbe(dir, s.URL)
	if err != nil {
		return err
	}
	probeCtx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if err := probe.checkHealthy(probeCtx); err != nil {
		s.Message = fmt.Sprintf("kube-apiserver is not ready: %v; see %s", err, dir.logPath(apiServerName))
	}
	if s.Database, err = readDatabase(ctx, dir, s.EtcdPort); err != nil {
		s.Message = fmt.Sprintf("etcd is not ready: %v; see %s", err, dir.logPath(etcdName))
	}
	s.Message = cmp.Or(unhealthyMessage(dir, s.Processes), s.Message)
	s.Healthy = s.Message == ""
	return nil
}

func notRunningMessage(dir dataDir, holder lockHolder, record runState) string {
	switch {
	case record.Service != "" && record.Error == "":
		return fmt.Sprintf("not running: the service %[1]s ended without a clean stop; no data is lost; see whether systemd starts it again with: systemctl status %[1]s", record.Service)
	case record.Error != "":
		return "not running: the last start failed: " + record.Error
	case holder.PID != 0 && record.PID != 0:
		return fmt.Sprintf("not running: process %d ended without a clean stop (log: %s); no data is lost; start again with: %s", holder.PID, dir.logPath(slipwayLogName), dir.command("up"))
	case dir.hasData():
		return "not running; start it with: " + dir.command("up")
	}
	return fmt.Sprintf("not running: %s contains no management cluster yet; create one with: %s", string(dir), dir.command("up"))
}

// unhealthyMessage reports a full disk or a restart of a process. On a full disk, the running process
// cannot write its state, so this checks the disk itself.
func unhealthyMessage(dir dataDir, processes []Process) string {
	const least = 16 << 20
	if free, err := dir.freeSpace(); err == nil && free < least {
		return fmt.Sprintf("the disk of %s is full: free some space; the management cluster then continues, and no data is lost", string(dir))
	}
	for _, process := range processes {
		if !process.Running {
			return fmt.Sprintf("%s ended (%s) and is being restarted; see %s", process.Name, process.LastExit, dir.logPath(process.Name))
		}
	}
	return ""
}

func describeProcesses(holder lockHolder, records []processRecord) []Process {
	own := Process{Name: "slipway", PID: holder.PID, Since: holder.Since, Running: true, Suspended: holder.IsSuspended()}
	own.ResidentBytes, _ = process.ResidentBytes(holder.PID)
	processes := []Process{own}
	for _, record := range records {
		p := Process{Name: record.Name, PID: record.PID, Since: record.Since, Restarts: record.Restarts, LastExit: record.LastExit, Running: record.IsAlive(), Suspended: record.IsSuspended()}
		if p.Running {
			p.ResidentBytes, _ = process.ResidentBytes(record.PID)
		}
		processes = append(processes, p)
	}
	return processes
}

func readDatabase(ctx context.Context, dir dataDir, port int) (*Database, error) {
	c, err := newEtcdClient(dir, port)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	_, db, err := c.readStatus(ctx)
	if err != nil {
		return nil, err
	}
	return &db, nil
}
