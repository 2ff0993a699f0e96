// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"net"
	"slices"
	"time"
)

// providersFolder has the programs of providers. Backups do not contain it.
const providersFolder = "providers"

// ProvidersDir returns the folder for the programs of providers in a data directory.
func ProvidersDir(home string) (string, error) {
	dir, err := openDataDir(home)
	return dir.path(providersFolder), err
}

// FreePort returns a port for a program beside the management cluster in a data directory: the wanted one if it is free,
// else one that is neither in use nor taken.
func FreePort(home string, wanted int, taken ...int) (int, error) {
	dir, err := openDataDir(home)
	if err != nil {
		return 0, err
	}
	// Providers listen on all addresses.
	if wanted != 0 && !slices.Contains(taken, wanted) && tryListen(net.IPv4zero, wanted) == nil {
		return wanted, nil
	}
	return choosePort(net.IPv4zero, dir, taken...)
}

// ProgramOptions describe a further child process.
type ProgramOptions struct {
	// Name is also the name of its log.
	Name, Path, Dir        string
	Arguments, Environment []string
}

// Program is a further child process. It is restarted until Stop, and ends with this process.
type Program struct {
	child *child
	log   string
}

// ProgramState describes a Program.
type ProgramState struct {
	Running bool
	// Since is the time of the last start.
	Since    time.Time
	Restarts int
	// LastExit and LastLines describe the last exit, if any.
	LastExit  string
	LastLines []string
	// Log is the path of its output.
	Log string
}

// StartProgram starts a process. The caller stops it before the management cluster.
func (m *ManagementCluster) StartProgram(options ProgramOptions) (*Program, error) {
	c, err := newChild(options.Name, m.home, "", options.Arguments, m.options.Log, func(processRecord) {})
	if err != nil {
		return nil, err
	}
	c.path, c.environment, c.dir = options.Path, options.Environment, options.Dir
	go c.run()
	return &Program{child: c, log: m.home.logPath(options.Name)}, nil
}

// State returns the current state.
func (p *Program) State() ProgramState {
	c := p.child
	c.mu.Lock()
	defer c.mu.Unlock()
	return ProgramState{Running: c.process != nil, Since: c.since, Restarts: c.restarts, LastExit: c.lastExit, LastLines: slices.Clone(c.lastLines), Log: p.log}
}

// Kill ends the current process, which is then restarted.
func (p *Program) Kill() {
	p.child.mu.Lock()
	defer p.child.mu.Unlock()
	if p.child.process != nil {
		_ = p.child.process.Kill() // it may have ended
	}
}

// Stop returns when the process has ended.
func (p *Program) Stop(ctx context.Context) error { return p.child.stop(ctx) }
