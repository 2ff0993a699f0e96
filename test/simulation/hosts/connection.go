// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/test/simulation/core"
)

const bundleFileSize = 1000

var errDropped = &hosts.Problem{Reason: hostsv1.HostUnreachableReason, Message: "the connection was lost", Remedy: "check the host and its network"}

// connect returns the host at an address, if commands can run on it. Other events may run first.
func (s *site) connect(spec hostsv1.SSHServer) (*server, error) {
	// The check of wakeups reads without a process, and must not influence the run.
	if p := s.Actor.Process; p != nil {
		p.Yield()
		if s.dropsConnections > 0 && s.Chance(0.15) {
			return nil, errDropped
		}
	}
	at := slices.IndexFunc(s.center.servers, func(one *server) bool { return one.address == spec.Address && !one.has(switchedOff) })
	if at < 0 {
		return nil, &hosts.Problem{Reason: hostsv1.HostUnreachableReason, Message: "the host does not answer", Remedy: "switch it on"}
	}
	found := s.center.servers[at]
	switch {
	case found.hostKey() != spec.HostKey:
		return nil, &hosts.Problem{Reason: hostsv1.HostKeyChangedReason, Message: "the host has another key", Remedy: "accept it"}
	case found.has(sudoWantsPassword):
		return nil, &hosts.Problem{Reason: hostsv1.SudoFailedReason, Message: "sudo wants a password", Remedy: "correct its rules"}
	}
	return found, nil
}

// Operate implements engine.Operator.
func (s *site) Operate(_ context.Context, planned plan.Operation) (err error) {
	if reboot, ok := planned.(hostcare.Reboot); ok {
		return s.reboot(reboot)
	}
	operation, sender := planned.(operations.Operation), s.Actor
	defer func() { s.Logf("%s %s: %s: %v", sender.Process.Name, sender, operation, cmp.Or[any](err, "done")) }()
	s.center.operations++
	target, err := s.connect(operation.Common().Server)
	if err != nil {
		return err
	}
	s.checkNotPaused()
	if _, claims := operation.(operations.Claim); claims && s.missProviderIDsUntil.After(s.Now) {
		for _, p := range s.Processes {
			if p != sender.Process {
				p.CatchUp(hosts.MachineKind.GroupKind())
				p.StalledUntil[hosts.MachineKind.GroupKind()] = s.missProviderIDsUntil
			}
		}
		s.missProviderIDsUntil = time.Time{}
	}
	by := s.name + "/" + sender.Key.Name
	switch {
	case s.delaysCommandsUntil.After(s.Now) && s.Chance(0.3):
		installations := target.installations
		s.After(s.RandomDuration(0, s.delaysCommandsUntil.Sub(s.Now)), func() {
			if !target.has(switchedOff) && target.installations == installations {
				s.Logf("%s: arrives late: %s: %v", target.name, operation, cmp.Or[any](target.perform(operation, by, false), "done"))
			}
		})
		return errDropped
	case s.dropsConnections > 0 && s.Chance(0.4):
		_ = target.perform(operation, by, s.Chance(0.5))
		return errDropped
	case s.rebootsInOperation && s.Chance(0.2):
		_ = target.perform(operation, by, true)
		s.rebootsInOperation = false
		target.suffer(switchedOff, core.Step{Name: "the reboot of " + target.name, Duration: s.RandomDuration(5*time.Second, 80*time.Second)})
		return errDropped
	}
	return target.perform(operation, by, false)
}

// reboot always loses its answer, so the request is repeated.
func (s *site) reboot(operation hostcare.Reboot) error {
	s.checkNotPaused()
	for _, one := range s.center.servers {
		if one.owner == s.name+"/"+operation.Machine.Name && !one.releasing && fmt.Sprint(one.boots) == operation.BootID {
			one.suffer(switchedOff, core.Step{Name: "the reboot of " + one.name, Duration: 90 * time.Second})
		}
	}
	return errDropped
}

// Inspect implements operations.Reader.
func (s *site) Inspect(_ context.Context, host *hostsv1.Host) (hosts.Facts, error) {
	found, err := s.connect(host.Spec.SSHServer)
	if err != nil {
		return hosts.Facts{}, err
	}
	facts := hosts.Facts{
		System: hostsv1.HostSystem{
			Hostname: found.name, Kernel: "6.1.0", Architecture: "amd64", MachineID: "id-" + found.name, CPUs: 4,
			Memory: *resource.NewQuantity(8<<30, resource.BinarySI), NodeAddress: found.address + "/24", MACAddress: "mac-" + found.name, MTU: 1500,
		},
		ClaimID: found.claim, ClaimOwner: found.owner, FreeBytes: 50 << 30, FreePercent: 50, Installed: found.done["install"], Stopped: found.done["stop"],
	}
	if found.has(clonedMachineID) {
		facts.System.MachineID = "id-" + s.center.servers[0].name
	}
	if found.has(fullDisk) {
		facts.FreeBytes, facts.FreePercent = 0, 0
	}
	if found.has(wrongClock) {
		facts.ClockOffset = -time.Hour
	}
	if found.has(firewall) {
		facts.Firewalls = []string{"firewalld"}
	}
	if found.has(otherRuntime) || found.done["install"] && !found.done["clean"] {
		facts.Runtimes = []string{"containerd"}
	}
	if found.has(oldCluster) || found.bootstrap != "" {
		facts.Leftovers = []string{"/etc/kubernetes/pki"}
	}
	if facts.Installed && !facts.Stopped && (found.kubeletStopped || found.done["clean"]) {
		facts.StoppedServices = []string{"kubelet"}
	}
	return facts, nil
}

// Progress implements operations.Reader.
func (s *site) Progress(_ context.Context, host *hostsv1.Host) (operations.Progress, error) {
	found, err := s.connect(host.Spec.SSHServer)
	if err != nil {
		return operations.Progress{}, err
	}
	progress := operations.Progress{ClaimID: found.claim, Received: maps.Clone(found.received), Installed: found.done["install"]}
	progress.BootID = fmt.Sprint(found.boots)
	for _, marker := range slices.Sorted(maps.Keys(found.done)) {
		if version, ok := strings.CutPrefix(marker, "images-"); ok {
			progress.Imported = append(progress.Imported, version)
		}
	}
	if progress.Installed {
		progress.Settings, progress.Bootstrap.Phase = *found.settings, cmp.Or(found.bootstrap, cloudconfig.NotStarted)
	}
	return progress, nil
}

// WaitForBootstrap implements operations.Reader. A Stepper starts no waits, so the machines depend on their rechecks.
func (s *site) WaitForBootstrap(context.Context, *hostsv1.Host) error { return nil }

// Bundle implements operations.Reader.
func (s *site) Bundle(version, _ string) (operations.Bundle, error) {
	if s.lacksBundles > 0 {
		return operations.Bundle{}, fmt.Errorf("bundle of %s: %w", version, fs.ErrNotExist)
	}
	file := func(name string) operations.File {
		return operations.File{Name: name, SHA256: name + version, Size: bundleFileSize}
	}
	return operations.Bundle{Agent: file("the agent"), Node: file("the programs"), Addons: file("the add-on images")}, nil
}
