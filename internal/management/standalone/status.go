// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/process"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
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
	CopyOf              string              `json:"copyOf,omitempty"`
	PID                 int                 `json:"pid,omitempty"`
	Since               time.Time           `json:"since,omitzero"`
	Detached            bool                `json:"detached,omitempty"`
	URL                 string              `json:"url,omitempty"`
	Kubeconfig          string              `json:"kubeconfig,omitempty"`
	ManagementClusterID string              `json:"managementClusterID,omitempty"`
	KubernetesVersion   string              `json:"kubernetesVersion,omitempty"`
	EtcdVersion         string              `json:"etcdVersion,omitempty"`
	Phases              []datadir.Phase     `json:"phases,omitempty"`
	Processes           []Process           `json:"processes,omitempty"`
	Database            *localetcd.Database `json:"database,omitempty"`
	// Disabled is the recorded value of Options.Disabled.
	Disabled []string `json:"disabled,omitempty"`
	// AuditLog is nil if the audit log is off.
	AuditLog *datadir.AuditLogState `json:"auditLog,omitempty"`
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
	dir, err := datadir.Open(home)
	if err != nil {
		return State{}, err
	}
	if _, err := dir.Format(); err != nil {
		return State{}, err
	}
	state := State{Home: string(dir)}
	// The external resources of a stopped cluster still have this ID.
	if recorded, err := dir.ReadSettings(); err == nil {
		state.ManagementClusterID = recorded.ManagementClusterID
	}
	holder, running := datadir.FindRunningCluster(dir)
	var record datadir.RunState
	err = datadir.ReadJSON(dir.StatePath(), &record)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return state, err
	}
	if !running {
		state.Message = notRunningMessage(dir, holder, record)
		var copyErr *datadir.CopyError
		if message := dir.RestoreMessage(); message != "" {
			state.Message = "not running: " + message
		} else if errors.As(dir.CheckNotCopy(false), &copyErr) {
			state.Message, state.CopyOf = "not running: "+copyErr.Error(), copyErr.Other
		} else if err := dir.CheckNotDeletedWhileRunning(); err != nil {
			state.Message = err.Error()
		}
		return state, nil
	}
	state.Running, state.PID, state.Since, state.Arguments = true, holder.PID, holder.Since, process.CommandLine(holder.PID)
	if record.Identity == holder.Identity { // else it has just started and not yet written its state
		state.addRecord(dir, holder, record)
	}
	if err := datadir.CheckNotSuspended(dir, holder.Identity); err != nil {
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
		if err := process.Sleep(ctx, 250*time.Millisecond); err != nil {
			return state, err
		}
	}
}

// addRecord adds the facts that the running process has written.
func (s *State) addRecord(dir datadir.Dir, holder datadir.LockHolder, record datadir.RunState) {
	s.Ready, s.Detached, s.Service, s.NoControllers, s.Phases = record.Ready, record.Detached, record.Service, record.NoControllers, record.Phases
	s.URL, s.AuditLog, s.Disabled = record.URL, record.AuditLog, record.Settings.Disabled
	s.ListenAddress, s.APIServerPort, s.EtcdPort = record.Settings.ListenAddress, record.Settings.APIServerPort, record.Settings.EtcdPort
	s.ManagementClusterID = cmp.Or(record.ID, s.ManagementClusterID)
	s.KubernetesVersion, s.EtcdVersion = record.Settings.KubernetesVersion, record.Settings.EtcdVersion
	s.Processes = describeProcesses(holder, record.Processes)
	if s.URL != "" {
		s.Kubeconfig = dir.KubeconfigPath()
	}
}

// checkHealth sends requests to the API server and to etcd.
func (s *State) checkHealth(ctx context.Context, dir datadir.Dir) error {
	probe, err := newReadinessProbe(dir, s.URL)
	if err != nil {
		return err
	}
	probeCtx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	if err := probe.checkHealthy(probeCtx); err != nil {
		s.Message = fmt.Sprintf("kube-apiserver is not ready: %v; see %s", err, dir.LogPath(supervisor.APIServerName))
	}
	if s.Database, err = readDatabase(ctx, dir, s.EtcdPort); err != nil {
		s.Message = fmt.Sprintf("etcd is not ready: %v; see %s", err, dir.LogPath(supervisor.EtcdName))
	}
	s.Message = cmp.Or(unhealthyMessage(dir, s.Processes), s.Message)
	s.Healthy = s.Message == ""
	return nil
}

func notRunningMessage(dir datadir.Dir, holder datadir.LockHolder, record datadir.RunState) string {
	switch {
	case record.Service != "" && record.Error == "":
		return fmt.Sprintf("not running: the service %[1]s ended without a clean stop; no data is lost; see whether systemd starts it again with: systemctl status %[1]s", record.Service)
	case record.Error != "":
		return "not running: the last start failed: " + record.Error
	case holder.PID != 0 && record.PID != 0:
		return fmt.Sprintf("not running: process %d ended without a clean stop (log: %s); no data is lost; start again with: %s",
			holder.PID, dir.LogPath(slipwayLogName), dir.Command("up"))
	case dir.HasData():
		return "not running; start it with: " + dir.Command("up")
	}
	return fmt.Sprintf("not running: %s contains no management cluster yet; create one with: %s", string(dir), dir.Command("up"))
}

// unhealthyMessage reports a full disk or a restart of a process. On a full disk, the running process
// cannot write its state, so this checks the disk itself.
func unhealthyMessage(dir datadir.Dir, processes []Process) string {
	const least = 16 << 20
	if free, err := dir.FreeSpace(); err == nil && free < least {
		return fmt.Sprintf("the disk of %s is full: free some space; the management cluster then continues, and no data is lost", string(dir))
	}
	for _, process := range processes {
		if !process.Running {
			return fmt.Sprintf("%s ended (%s) and is being restarted; see %s", process.Name, process.LastExit, dir.LogPath(process.Name))
		}
	}
	return ""
}

func describeProcesses(holder datadir.LockHolder, records []datadir.ProcessRecord) []Process {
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

func readDatabase(ctx context.Context, dir datadir.Dir, port int) (*localetcd.Database, error) {
	c, err := localetcd.NewClient(dir, port)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	_, db, err := c.ReadStatus(ctx)
	if err != nil {
		return nil, err
	}
	return &db, nil
}

// ImageStorePath is that of the ManagementCluster.
func (s State) ImageStorePath() string { return datadir.Dir(s.Home).Path(datadir.ImagesFolder) }
