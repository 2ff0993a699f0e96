// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"errors"
	"fmt"
	"time"

	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// server is a simulated host. Its methods follow the scripts of package operations and the agent's jobs.
type server struct {
	center        *datacenter
	name, address string
	// installations counts how often its system was installed. Each has another host key.
	installations int
	// troubles counts the steps that currently cause each trouble.
	troubles map[trouble]int
	// boots and restarts count the starts of the system, and the restarts of its services.
	boots, restarts int
	disk
}

// trouble is a state of a host that lasts as long as its step.
type trouble int

const (
	switchedOff trouble = iota
	sudoWantsPassword
	fullDisk
	wrongClock
	firewall
	otherRuntime
	oldCluster
	clonedMachineID
	cleanupFails
	bootstrapFails
)

// disk is everything of a claim on a host. A clean host has the zero value.
type disk struct {
	// claim is the id in the claim file, and owner the machine that created it.
	claim, owner string
	releasing    bool
	received     map[string]int64
	settings     *operations.Settings
	done         map[string]bool
	// job finishes the agent's job that runs without a connection; nil if there is none.
	job        *func()
	bootstrap  cloudconfig.Phase
	providerID string
	// nodeSince is the start of the bootstrap; zero when the node neither runs nor starts with the next boot.
	nodeSince      time.Time
	kubeletStopped bool
}

// scriptError is an error with a reason for conditions.
type scriptError struct{ reason, message string }

func (e scriptError) Error() string         { return e.message }
func (e scriptError) FailureReason() string { return e.reason }

var (
	errNotOurs  = scriptError{"HostLost", "the host is not assigned to this machine"}
	errDiskFull = errors.New("the host's disk is full; free some space in /var/lib and /opt")
)

func (s *server) has(t trouble) bool { return s.troubles[t] > 0 }

func (s *server) hostKey() string {
	return fmt.Sprintf("ssh-ed25519 AAAA%s%d", s.name, s.installations)
}

// perform runs an operation for a machine or Host. If cut is true, the connection drops in the middle.
func (s *server) perform(operation operations.Operation, by string, cut bool) error {
	id := operation.Common().ClaimID
	switch operation.(type) {
	case operations.Claim:
		return s.createClaim(id, by)
	case operations.Stop:
		return s.release(id, "stop", cut)
	case operations.Clean:
		return s.release(id, "clean", cut)
	}
	if s.claim != id || s.releasing {
		return errNotOurs
	}
	s.center.checkOwner(s, by)
	if s.has(fullDisk) {
		return errDiskFull
	}
	switch operation := operation.(type) {
	case operations.Upload:
		return s.upload(operation, cut)
	case operations.Install:
		if !s.done["install"] && s.job == nil {
			if err := s.verify(operation.Agent); err != nil {
				return err
			}
			s.settings = &operation.Settings
		}
		return s.runImport("install", operation.Settings.Archive, cut)
	case operations.ImportImages:
		return s.runImport("images-"+operation.Version, operation.Archive, cut)
	case operations.RestartServices:
		s.restarts++
		s.kubeletStopped = false
	case operations.HandOver:
		s.runJob("handover", cut, func() {})
	case operations.StartBootstrap:
		if !s.done["install"] {
			return errors.New("the agent is missing")
		}
		s.startBootstrap(operation.ProviderID)
	}
	return nil
}

func (s *server) createClaim(id, by string) error {
	if s.claim == "" {
		if s.has(fullDisk) {
			return errDiskFull
		}
		s.disk = disk{claim: id, owner: by, received: map[string]int64{}, done: map[string]bool{}}
	}
	if s.claim != id || s.releasing {
		return errNotOurs
	}
	s.center.checkOwner(s, by)
	return nil
}

func (s *server) upload(operation operations.Upload, cut bool) error {
	file := operation.File
	if s.received[file.SHA256] < operation.Offset {
		return errors.New("the beginning of the upload is gone")
	}
	end := file.Size
	if sim := s.center.sim; cut || sim.Chance(0.1) {
		end = operation.Offset + sim.Random.Int64N(file.Size-operation.Offset)
	}
	s.received[file.SHA256] = max(s.received[file.SHA256], end)
	return nil
}

// verify deletes an upload that is incomplete.
func (s *server) verify(hash string) error {
	if s.received[hash] < bundleFileSize {
		delete(s.received, hash)
		return errors.New("a file was damaged on its way, and is sent again")
	}
	return nil
}

// runImport runs a job that consumes an upload.
func (s *server) runImport(marker, hash string, cut bool) error {
	if s.awaitJob(); s.done[marker] {
		return nil
	}
	if err := s.verify(hash); err != nil {
		return err
	}
	s.runJob(marker, cut, func() { delete(s.received, hash) })
	return nil
}

// runJob runs a job unless its marker exists. It outlives a connection that is cut.
func (s *server) runJob(marker string, cut bool, work func()) {
	if s.awaitJob(); s.done[marker] {
		return
	}
	job := func() { work(); s.done[marker] = true }
	if s.job = &job; !cut {
		s.awaitJob()
		return
	}
	s.center.sim.After(s.center.sim.RandomDuration(time.Second, 20*time.Second), func() {
		if s.job == &job {
			s.awaitJob()
		}
	})
}

func (s *server) awaitJob() {
	if job := s.job; job != nil {
		s.job = nil
		(*job)()
	}
}

func (s *server) startBootstrap(providerID string) {
	if s.bootstrap != "" {
		return
	}
	sim := s.center.sim
	s.center.checkBootstrap(s)
	s.bootstrap, s.providerID, s.nodeSince = cloudconfig.Running, providerID, sim.Now
	started := sim.Now
	sim.After(sim.RandomDuration(2*time.Second, 15*time.Second), func() {
		if s.bootstrap != cloudconfig.Running || !s.nodeSince.Equal(started) {
			return
		}
		if s.bootstrap = cloudconfig.Succeeded; s.has(bootstrapFails) {
			s.bootstrap = cloudconfig.Failed
		}
		sim.Logf("%s: bootstrap: %s", s.name, s.bootstrap)
		s.registerNode()
		for _, site := range s.center.sites {
			site.scheduleMachines()
		}
	})
}

// interrupt ends the agent's job and the bootstrap.
func (s *server) interrupt() {
	if s.job = nil; s.bootstrap == cloudconfig.Running {
		s.bootstrap = cloudconfig.Failed
	}
}

func (s *server) release(id, job string, cut bool) error {
	if s.claim != id {
		return nil
	}
	s.center.checkRelease(s)
	if !s.releasing {
		s.releasing, s.job = true, nil
	}
	if s.settings != nil {
		clear(s.received)
		if job == "clean" && s.has(cleanupFails) {
			return scriptError{"CleanupFailed", "a mount below /var/lib/kubelet is busy"}
		}
		s.runJob(job, cut, func() { s.interrupt(); s.nodeSince = time.Time{} })
		if s.job != nil {
			return nil
		}
	}
	switch {
	case job == "stop":
		s.done["stop"] = true
	case cut:
		s.disk = disk{claim: id, owner: s.owner, releasing: true, received: map[string]int64{}, done: map[string]bool{}}
	default:
		s.disk = disk{}
	}
	return nil
}
