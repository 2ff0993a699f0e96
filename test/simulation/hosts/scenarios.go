// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"time"

	"github.com/slipway-project/slipway/test/simulation/core"
)

func onHosts(controlPlanes, workers, sites int) core.InitialCluster {
	return core.InitialCluster{ControlPlanes: controlPlanes, Workers: workers, Sites: sites, CreatedInRun: true}
}

// scenarios are situations that random steps rarely reach. Each comment describes the failure.
var scenarios = map[string]core.Scenario{
	// The former leader took the new node for an old cluster, and had the host cleaned.
	"former leader in the middle of a claim": {DrawSeed: 0x5c1f0e7a92d4b368, Start: onHosts(0, 1, 1), Steps: []core.Step{
		core.At(30, "a Machine is replaced while two leaders run, and one misses the provider ID", time.Minute, 0),
	}},
	// The restored machine and its Host looked healthy, although the node was stopped.
	"restore to before a quarantine": {DrawSeed: 0xa3876b10c5e9f24d, Start: onHosts(0, 1, 1), Steps: []core.Step{
		core.At(30, "an earlier state is restored", 20*time.Second, 0), core.At(31, "the clean-up of a host fails", 15*time.Second, 1),
		core.At(32, "the user deletes a Machine", 0, 0),
	}},
	// The restored machine made a claim with the id, and so the provider ID, of one that it had made after the backup.
	"restore to before a claim": {DrawSeed: 0x1e94d7c2608b53af, Start: onHosts(0, 1, 1), Steps: []core.Step{
		core.At(0, "a free host gets an old cluster", 10*time.Second, 1), core.At(0, "a free host gets another runtime", 3*time.Minute, 12),
		core.At(20, "an earlier state is restored", 80*time.Second, 0), core.At(90, "the user deletes a Machine", 0, 0),
	}},
	// A machine can choose the Host that a deleted one has just claimed.
	"stale cache of Hosts with one free host": {DrawSeed: 0x7b20f5e8d13c9a46, Start: onHosts(0, 3, 1), Steps: []core.Step{
		core.At(30, "the cache of Hosts or HostMachines is stale", 30*time.Second, 0), core.At(31, "the user deletes a Machine", 0, 0),
		core.At(40, "the user deletes a Machine", 0, 3),
	}},
	// Both have a machine of the same name, and each sees the other's hosts as free for a minute.
	"two management clusters want the last host": {DrawSeed: 0xc64a29b1fe70853d, Start: onHosts(1, 2, 2)},
	// Other providers return such a host to the pool, where it keeps running its node.
	"deletion while the host is off": {DrawSeed: 0x38d5ac647b1e02f9, Start: onHosts(1, 0, 1), Steps: []core.Step{
		core.At(30, "a host is off", 3*time.Minute, 1), core.At(31, "the user deletes a Machine", 0, 0),
	}},
	// The old kubelet registered its Node again, and the next Machine on that host never got one.
	"a host returns and is the only free one": {DrawSeed: 0x4d81f6a30c7e95b2, Start: onHosts(0, 4, 1), Steps: []core.Step{
		core.At(50, "a host is off", 3*time.Minute, 1), core.At(51, "the user deletes a Machine", 0, 0), core.At(51, "the user deletes a Machine", 0, 1),
		core.At(51, "the user deletes a Machine", 0, 2), core.At(51, "the user deletes a Machine", 0, 3),
		core.At(250, "the user follows the messages", 0, 0), core.At(300, "the user follows the messages", 0, 0),
	}},
	// For a while, each claim seems to have no machine.
	"Hosts move before their machines": {
		DrawSeed: 0xe90b7d3354a6c812, Start: onHosts(1, 1, 1), Steps: []core.Step{core.At(30, "the objects move", time.Minute, 1)},
	},
	// The Hosts are still Available when the successor chooses one.
	"old cluster since the last check": {DrawSeed: 0x6f72c18e0ad95b34, Start: onHosts(0, 1, 1), Steps: []core.Step{
		core.At(30, "a free host gets an old cluster", time.Minute, 15), core.At(31, "the user deletes a Machine", 0, 0),
	}},
}
