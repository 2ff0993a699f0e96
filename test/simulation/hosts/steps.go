// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// siteStep is a stepType of the runs with hosts. Its drawSeed is the hash of its name.
type siteStep struct {
	weight      int
	maxDuration time.Duration
	// do is nil for a step that the runs in the cloud have too.
	do func(s *site, step core.Step)
}

const cloneStep = "a host has a cloned machine ID"

var siteSteps = map[string]siteStep{
	"the process dies during a write and restarts":               {weight: 5},
	"another process takes over while the old leader still runs": {weight: 5, maxDuration: time.Minute},
	"the caches are stale because all watches break":             {weight: 3, maxDuration: time.Minute},
	"requests time out, some after they were applied":            {weight: 4, maxDuration: time.Minute},
	"the API server returns conflicts and throttles":             {weight: 1, maxDuration: time.Minute},
	"the cache of Hosts or HostMachines is stale": {8, time.Minute, func(s *site, step core.Step) {
		kind := []schema.GroupVersionKind{hosts.HostKind, hosts.MachineKind}[step.Choice%2]
		if len(s.Processes) > 0 {
			s.Processes[0].StalledUntil[kind.GroupKind()] = s.Now.Add(step.Duration)
		}
	}},
	"writes time out and arrive late": {5, time.Minute, func(s *site, step core.Step) { s.APIFaults.LateWritesUntil = s.Now.Add(step.Duration) }},
	"connections to hosts drop before, during and after operations": {10, 2 * time.Minute, func(s *site, step core.Step) {
		s.During(step, func() { s.dropsConnections++ }, func() { s.dropsConnections-- })
	}},
	"commands time out and reach their hosts late": {6, time.Minute, func(s *site, step core.Step) { s.delaysCommandsUntil = s.Now.Add(step.Duration) }},
	"a host reboots in the middle of an operation": {4, 0, func(s *site, _ core.Step) { s.rebootsInOperation = true }},
	"a Machine is replaced while connections drop, and writes and commands arrive late": {8, time.Minute, func(s *site, step core.Step) {
		s.APIFaults.LateWritesUntil, s.delaysCommandsUntil = s.Now.Add(step.Duration), s.Now.Add(step.Duration)
		s.During(step, func() { s.dropsConnections++ }, func() { s.dropsConnections-- })
		deletes(core.MachineKind)(s, step)
	}},
	"a Machine is replaced while two leaders run, and one misses the provider ID": {5, time.Minute, func(s *site, step core.Step) {
		if len(s.Processes) > 0 {
			old := s.Processes[0]
			s.missProviderIDsUntil = s.Now.Add(step.Duration)
			s.During(step, func() { s.StartProcess() }, func() { old.Kill(": it finds that it lost the leadership") })
			deletes(core.MachineKind)(s, step)
		}
	}},
	"the bundles are missing": {1, time.Minute, func(s *site, step core.Step) {
		s.During(step, func() { s.lacksBundles++ }, func() { s.lacksBundles-- })
	}},
	"a host is off":                    {6, 4 * time.Minute, causes(switchedOff)},
	"a Machine fails with its host":    {4, 4 * time.Minute, (*site).failWithHost},
	"sudo wants a password":            {2, 3 * time.Minute, causes(sudoWantsPassword)},
	"a host's disk is full":            {2, 2 * time.Minute, causes(fullDisk)},
	"a host's clock is wrong":          {1, 2 * time.Minute, causes(wrongClock)},
	"a host has a firewall":            {1, 2 * time.Minute, causes(firewall)},
	"a free host gets another runtime": {2, 2 * time.Minute, causes(otherRuntime)},
	"a free host gets an old cluster":  {2, 2 * time.Minute, causes(oldCluster)},
	cloneStep:                          {1, 2 * time.Minute, causes(clonedMachineID)},
	"the clean-up of a host fails":     {4, 3 * time.Minute, causes(cleanupFails)},
	"the bootstrap on a host fails":    {1, time.Minute, causes(bootstrapFails)},
	"a host gets another key":          {2, 0, func(s *site, step core.Step) { s.chooseServer(step).installations++ }},
	"a host is installed again":        {3, 0, func(s *site, step core.Step) { s.chooseServer(step).reinstall(step.Choice%3 == 0) }},
	"the user stops a kubelet": {1, 0, func(s *site, step core.Step) {
		one := s.chooseServer(step)
		one.kubeletStopped = !one.nodeSince.IsZero()
	}},
	"the objects move":                  {5, time.Minute, (*site).move},
	"an earlier state is restored":      {5, 2 * time.Minute, (*site).restoreEarlierState},
	"the user deletes a Machine":        {12, 0, deletes(core.MachineKind)},
	"the user deletes a HostMachine":    {3, 0, deletes(hosts.MachineKind)},
	"the user deletes a Host":           {3, 0, deletes(hosts.HostKind)},
	"the user follows the messages":     {3, 0, func(s *site, _ core.Step) { s.followMessages() }},
	"the user releases a Host by force": {4, 0, onHost(func(s *site, host *hostsv1.Host, _ core.Step) { s.releaseHost(host) })},
	"the user replaces a Host without its claim": {4, 0, onHost(func(s *site, host *hostsv1.Host, _ core.Step) {
		s.Edit(hosts.HostKind, host.Name, func(object *unstructured.Unstructured) {
			unstructured.RemoveNestedField(object.Object, "spec", "claim")
			core.SetFinalizers(object.Object, nil)
		})
	})},
	"the user pauses a Host": {2, 2 * time.Minute, onHost(func(s *site, host *hostsv1.Host, step core.Step) {
		s.During(step, func() {
			s.SetField(hosts.HostKind, host.Name, "true", "metadata", "annotations", clusterv1.PausedAnnotation)
		}, s.unpause)
	})},
	"the user pauses the Cluster on hosts": {2, time.Minute, func(s *site, step core.Step) {
		s.During(step, func() { s.SetField(core.ClusterKind, core.ClusterName, true, "spec", "paused") }, s.unpause)
	}},
	"the user replaces a control plane by a newer one": {4, 0, func(s *site, _ core.Step) {
		s.version = core.NewVersion
		s.replaceMachine("m1")
	}},
}

// hostSteps returns the steps that only runs with hosts draw.
func hostSteps() map[string]core.StepType {
	types := map[string]core.StepType{}
	for name, one := range siteSteps {
		if one.do != nil {
			types[name] = core.StepType{MaxDuration: one.maxDuration, Do: func(sim *core.Simulation, step core.Step) { one.do(core.StateOf[site](sim), step) }}
		}
	}
	return types
}

// drawSteps draws steps in bursts, because a host's work takes seconds and faults matter most in the middle of it.
func drawSteps(seed uint64) (core.InitialCluster, []core.Step) {
	random := rand.New(rand.NewPCG(seed, 0x686f737473))
	start := onHosts(1+random.IntN(2), random.IntN(2), 1+random.IntN(2))
	names := map[string]string{}
	for name := range siteSteps {
		names[name] = name
	}
	var drawn []core.Step
	at := time.Duration(0)
	for i := range 4 + random.IntN(9) {
		name := core.PickName(seed, uint64(i), names, func(name string) (uint64, int) {
			hash := fnv.New64()
			_, _ = hash.Write([]byte(name))
			return hash.Sum64(), siteSteps[name].weight
		})
		duration := time.Duration(float64(siteSteps[name].maxDuration) * random.Float64())
		drawn = append(drawn, core.Step{At: at, Name: name, Choice: random.IntN(1000), Duration: duration})
		at += time.Duration(random.Int64N(int64([]time.Duration{time.Second, 3 * time.Second, 40 * time.Second}[random.IntN(3)])))
	}
	return start, drawn
}

// chooseServer mostly chooses a host with a claim.
func (s *site) chooseServer(step core.Step) *server {
	all := s.center.servers
	if claimed := slices.DeleteFunc(slices.Clone(all), func(one *server) bool { return one.claim == "" }); len(claimed) > 0 && step.Choice%5 > 0 {
		all = claimed
	}
	chosen := all[step.Choice/5%len(all)]
	s.Logf("  host: %s", chosen.name)
	return chosen
}

func causes(t trouble) func(*site, core.Step) {
	return func(s *site, step core.Step) {
		if t != otherRuntime && t != oldCluster {
			s.chooseServer(step).suffer(t, step)
			return
		}
		// Checks cannot detect software that is installed between an inspection and the next command.
		for i, one := range s.center.servers {
			if one.claim == "" && s.Interleaved == 0 && step.Choice>>i&3 > 0 {
				s.Logf("  host: %s", one.name)
				one.suffer(t, step)
			}
		}
	}
}

func (s *server) suffer(t trouble, step core.Step) {
	if t == switchedOff {
		s.interrupt()
		s.boots++
		s.kubeletStopped = false
	}
	s.center.sim.During(step, func() { s.troubles[t]++ }, func() {
		if s.troubles[t]--; t == switchedOff {
			s.registerNode()
		}
	})
}

// reinstall erases the disk. An image of the system may have the same host key.
func (s *server) reinstall(sameKey bool) {
	s.center.forfeited[claimKey{s.name, s.claim}] = true
	if s.disk = (disk{}); !sameKey {
		s.installations++
	}
}

func deletes(kind schema.GroupVersionKind) func(*site, core.Step) {
	return func(s *site, step core.Step) {
		if all := s.Store.All(kind.GroupKind()); len(all) > 0 && len(s.arriving) == 0 {
			chosen := all[step.Choice%len(all)]
			s.Logf("  %s: %s", s.name, core.KindAndName(chosen))
			s.DeleteObject(chosen)
		}
	}
}

func onHost(do func(*site, *hostsv1.Host, core.Step)) func(*site, core.Step) {
	return func(s *site, step core.Step) {
		if object := s.Find(hosts.HostKind, s.chooseServer(step).name); object != nil {
			do(s, s.Store.Typed(object).(*hostsv1.Host), step)
		}
	}
}
