// SPDX-License-Identifier: Apache-2.0

package supervisor

import (
	"context"
	"slices"
	"time"

	"github.com/go-logr/logr"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
)

// ProgramOptions describe a further child process.
type ProgramOptions struct {
	// Name is also the name of its log.
	Name, Path, Dir        string
	Arguments, Environment []string
}

// Program is a further child process. It is restarted until Stop, and ends with this process.
type Program struct {
	child *Child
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

// StartProgram starts a process with a log in the data directory.
func StartProgram(home datadir.Dir, options ProgramOptions, log logr.Logger) (*Program, error) {
	c, err := NewChild(options.Name, home, "", options.Arguments, log, func(datadir.ProcessRecord) {})
	if err != nil {
		return nil, err
	}
	c.path, c.environment, c.dir = options.Path, options.Environment, options.Dir
	go c.Run()
	return &Program{child: c, log: home.LogPath(options.Name)}, nil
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
func (p *Program) Stop(ctx context.Context) error { return p.child.Stop(ctx) }
