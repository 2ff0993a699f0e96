// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// play runs the controllers of the provider for hosts.
func play(sim *core.Simulation, seed uint64, start core.InitialCluster, steps []core.Step) {
	newDatacenter(sim, start).run(seed, steps)
}

// datacenter is a run with hosts, and the management clusters that all have Hosts for them.
type datacenter struct {
	// sim is that of the first site.
	sim     *core.Simulation
	sites   []*site
	servers []*server
	// forfeited are the claims that a user has taken from their machines: by a release, a new installation or an old backup.
	forfeited, bootstrapped map[claimKey]bool
	operations              int
}

// newDatacenter gives the first site the machines of start, and the second one worker.
func newDatacenter(sim *core.Simulation, start core.InitialCluster) *datacenter {
	d := &datacenter{sim: sim, forfeited: map[claimKey]bool{}, bootstrapped: map[claimKey]bool{}}
	for i := range core.ServerCount {
		d.servers = append(d.servers, &server{center: d, name: fmt.Sprint("h", i+1), address: fmt.Sprint("192.0.2.", i+1), troubles: map[trouble]int{}})
	}
	for i := range start.Sites {
		s := &site{Simulation: sim, center: d, name: string(rune('A' + i)), controlPlanes: start.ControlPlanes, workers: start.Workers, version: core.OldVersion}
		if i > 0 {
			s.Simulation, s.controlPlanes, s.workers = sim.Runner.NewSimulation(0), 0, 1
			s.Timeline = sim.Timeline
		}
		d.sites = append(d.sites, s)
		s.addHooks()
		s.useStore(nil)
		s.startWorkloadAPI()
		s.createCluster(fmt.Sprint("192.0.2.", 100+i))
		s.addHosts()
		s.StartProcess()
	}
	return d
}

func (d *datacenter) server(name string) *server {
	return d.servers[slices.IndexFunc(d.servers, func(one *server) bool { return one.name == name })]
}

// run plays the steps. Then the machines must come up, cause no more work, and leave clean hosts when they are deleted.
func (d *datacenter) run(seed uint64, steps []core.Step) {
	sim, end := d.sim, d.sim.Now
	for _, step := range steps {
		s := d.sites[step.Choice/100%len(d.sites)]
		if over := s.ScheduleSteps([]core.Step{step}); over.After(end) {
			end = over
		}
	}
	// The check plans with new inspections, so the identities of the hosts must match the statuses.
	if seed%10 == 0 && !slices.ContainsFunc(steps, func(step core.Step) bool { return step.Name == cloneStep }) {
		sim.CheckWakeups(seed, end)
	}
	sim.RunUntil(end)
	for _, s := range d.sites {
		s.rebootsInOperation = false
		for _, p := range s.Processes {
			p.WritesLeft = -1
		}
	}
	d.converge("after the last fault", 70*time.Second)
	requests, operations := sim.WriteRequests, d.operations
	sim.RunUntil(sim.Now.Add(2 * time.Minute))
	if sim.WriteRequests > requests || d.operations > operations {
		sim.ReportViolation(core.InvariantNoIdleWrites, "%d write requests and %d operations", sim.WriteRequests-requests, d.operations-operations)
	}
	if sim.Violation != nil {
		return
	}
	sim.Logf("* the users delete all Machines")
	for _, s := range d.sites {
		s.controlPlanes, s.workers = 0, 0
		s.scheduleMachines()
	}
	d.converge("after the deletion of all Machines", 0)
	for _, s := range d.sites[1:] { // the Runner checks the first
		s.CheckCachesUnmodified()
	}
}

// converge lets the users follow the messages until the goals have been met for some time.
func (d *datacenter) converge(when string, lasting time.Duration) {
	const timeout = 15 * time.Minute
	sim, end, since := d.sim, d.sim.Now.Add(timeout), d.sim.Now
	for sim.Violation == nil {
		for _, s := range d.sites {
			s.noticeSilentNodes()
		}
		sim.RunUntil(sim.Now.Add(10 * time.Second))
		unmet := d.unmetGoals()
		if len(unmet) == 0 {
			if sim.Now.Sub(since) >= lasting {
				return
			}
			continue
		}
		since = sim.Now.Add(10 * time.Second)
		messages := ""
		for _, s := range d.sites {
			if s.followMessages(); sim.Now.After(end) {
				messages += s.ConditionMessages()
			}
		}
		if sim.Now.After(end) {
			sim.ReportViolation(core.InvariantConvergence, "%s %s: %s%s", timeout, when, strings.Join(unmet, "; "), messages)
		}
	}
}

// unmetGoals compares the objects with the users' wishes and with the hosts.
func (d *datacenter) unmetGoals() (unmet []string) {
	add := func(format string, arguments ...any) { unmet = append(unmet, fmt.Sprintf(format, arguments...)) }
	for _, s := range d.sites {
		all, wanted := s.hostMachines(), s.controlPlanes+s.workers
		if owners := len(s.Store.All(core.MachineKind.GroupKind())); len(all) != wanted || owners != wanted || len(s.hosts()) != core.ServerCount {
			add("%s has %d Machines and %d HostMachines of %d, and %d Hosts", s.name, owners, len(all), wanted, len(s.hosts()))
		}
		for _, machine := range all {
			if !conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue) || d.nodeOf(machine) == nil {
				add("%s/%s is not Ready, or has no node", s.name, machine.Name)
			}
		}
		for _, node := range s.nodes() {
			// The Node of a Machine that a backup lacks stays until its host serves again.
			if d.server(node.Name).providerID != node.Spec.ProviderID && node.Annotations[clusterv1.MachineAnnotation] == "" {
				add("%s has the Node of %s", s.name, node.Spec.ProviderID)
			}
		}
		for _, host := range s.hosts() {
			one, want := d.server(host.Name), hostsv1.HostForeign
			if one.claim == "" {
				want = hostsv1.HostAvailable
			} else if strings.HasPrefix(one.owner, s.name) {
				want = hostsv1.HostClaimed
			}
			healthy := want == hostsv1.HostForeign || hosts.Errors(host.Status.Findings) == ""
			if host.Status.State != want || !healthy || host.DeletionTimestamp != nil {
				add("Host %s/%s is %s, want %s without errors", s.name, host.Name, host.Status.State, want)
			}
		}
	}
	for _, one := range d.servers {
		if one.claim != "" && d.living(one.name)[one.owner].id != one.claim || one.kubeletStopped {
			add("%s has the claim of %s without its machine, or a stopped kubelet", one.name, one.owner)
		}
	}
	return unmet
}
