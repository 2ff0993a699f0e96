// SPDX-License-Identifier: Apache-2.0

// Package jobs has the commands of slipway-host. Each job is idempotent, also after a kill or a reboot, and ends by writing a marker or
// an error for the controllers.
package jobs

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"syscall"

	"github.com/slipway-project/slipway/internal/nodeagent/endpoint"
	"github.com/slipway-project/slipway/internal/nodeagent/undo"
)

const (
	stateFolder  = "/var/lib/slipway/host"
	settingsFile = stateFolder + "/settings.json"
	recordFile   = stateFolder + "/record.json"
	copiesFolder = stateFolder + "/copies"
	errorFile    = stateFolder + "/error"
	retiredFile  = stateFolder + "/retired"
	doneFolder   = stateFolder + "/done"
	uploadFolder = stateFolder + "/incoming"

	programFolder = "/opt/slipway-host"
	binFolder     = programFolder + "/bin"
	storeFolder   = "/var/lib/containerd"
)

// Host is the machine on which the jobs work.
type Host struct {
	tree   undo.Tree
	system system
}

// Local returns this machine.
func Local() *Host { return &Host{system: linux{}} }

// settings come from the controllers. Unknown fields are allowed, because the controllers may be newer than the agent.
type settings struct {
	Archive       string     `json:"archive"`
	NodeAddress   netip.Addr `json:"nodeAddress"`
	Container     bool       `json:"container"`
	AllowCgroupV1 bool       `json:"allowCgroupV1"`
	Endpoint      *struct {
		Address netip.Addr `json:"address"`
		Port    uint16     `json:"port"`
	} `json:"endpoint"`
}

func (h *Host) settings() (settings, error) {
	var s settings
	content, err := os.ReadFile(h.tree.At(settingsFile))
	if err == nil {
		err = json.Unmarshal(content, &s)
	}
	if err != nil {
		return s, fmt.Errorf("read %s: %w", settingsFile, err)
	}
	if e := s.Endpoint; e != nil {
		usableIPv4 := e.Address.Is4() && e.Address.IsGlobalUnicast() && e.Address != s.NodeAddress
		if !usableIPv4 || e.Port == 0 {
			return s, advice{fmt.Errorf("the host %s cannot hold the endpoint %s port %d", s.NodeAddress, e.Address, e.Port),
				"Choose a free IPv4 address in the hosts' network as the endpoint."}
		}
	}
	return s, nil
}

// endpoint returns nil if this host holds no virtual IP.
func (s settings) endpoint() *endpoint.Config {
	if s.Endpoint == nil {
		return nil
	}
	return &endpoint.Config{Node: s.NodeAddress, Address: s.Endpoint.Address, Port: s.Endpoint.Port}
}

// advice is an error with the next step for the user.
type advice struct {
	error
	next string
}

func (a advice) Unwrap() error { return a.error }

// explain returns the first cause of an error and the next step.
func explain(job string, err error) string {
	next := `See "journalctl -u slipway-host-job" on the host, and remove the cause.`
	var known advice
	if errors.As(err, &known) {
		next = known.next
	} else if diskFull(err) {
		next = "Free disk space on the host."
	}
	cause, _, _ := strings.Cut(err.Error(), "\n")
	return fmt.Sprintf("The job %s failed: %s. %s\n", job, strings.TrimSuffix(cause, "."), next)
}

func diskFull(err error) bool {
	return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)
}

// locked runs work while no other command of the agent changes the host.
func (h *Host) locked(work func() error) error {
	if err := os.MkdirAll(h.tree.At(stateFolder), 0o700); err != nil {
		return err
	}
	folder, err := os.Open(h.tree.At(stateFolder))
	if err != nil {
		return err
	}
	defer folder.Close()
	if err := syscall.Flock(int(folder.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", stateFolder, err)
	}
	return work()
}

// job runs work, and writes the marker or the error.
func (h *Host) job(name, marker string, work func() error) error {
	return h.locked(func() error {
		err := h.tree.Remove(errorFile)
		if err == nil {
			err = work()
		}
		if err == nil {
			err = h.markDone(marker)
		}
		if err == nil {
			return nil
		}
		report := func() error { return h.tree.Commit(errorFile, strings.NewReader(explain(name, err))) }
		reportErr := report()
		if diskFull(reportErr) { // the controllers can upload again, but they must learn the cause
			reportErr = errors.Join(h.tree.RemoveAll(uploadFolder, nil), report())
		}
		return errors.Join(err, reportErr)
	})
}

func (h *Host) markDone(marker string) error {
	return h.tree.Commit(doneFolder+"/"+marker, strings.NewReader(""))
}

func (h *Host) isDone(marker string) bool { return h.tree.Exists(doneFolder + "/" + marker) }

// inOrder runs steps until one fails.
func inOrder(steps ...func() error) error {
	for _, step := range steps {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}
