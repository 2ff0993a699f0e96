// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"time"
)

// scenario is a fixed list of steps. Random steps rarely produce such a combination or timing. All
// other randomness still depends on the seed.
type scenario struct {
	drawSeed uint64
	start    initialCluster
	steps    []Step
}

var (
	large    = initialCluster{controlPlanes: 3, workers: 2}
	small    = initialCluster{controlPlanes: 1, workers: 2}
	withPool = initialCluster{controlPlanes: 1, workers: 1, withPool: true}
	// ofClass is a cluster of a ClusterClass.
	ofClass = initialCluster{controlPlanes: 3, workers: 2, ofClass: true}
	// inFleet is one of six clusters of a class that changes two at a time.
	inFleet = initialCluster{controlPlanes: 1, workers: 1, ofClass: true, inFleet: true}
)

func at(seconds int, what string, lasts time.Duration, which int) Step {
	return Step{At: time.Duration(seconds) * time.Second, Name: what, Duration: lasts, Choice: which}
}

// scenarios have broken clusters, here or in other projects. Each comment describes the failure.
var scenarios = map[string]scenario{
	// A stale cache of MachineSets caused a new MachineSet in each reconcile.
	"stale MachineSet cache during a rollout": {drawSeed: 0x270a111cb758fc52, start: small, steps: []Step{
		at(9, "the caches are stale because all watches break", 20*time.Second, 0), at(10, "the user changes the template of the workers", 0, 1),
	}},
	// Machines with changed labels were no longer counted, and replacements were created without end.
	"changed Machine labels": {drawSeed: 0x8fb5154e168f060b, start: small, steps: []Step{
		at(10, "the user removes a label from a worker Machine", 0, 0), at(12, "the process dies during a write and restarts", 0, 0),
		at(14, "the user scales the workers", 0, 2),
	}},
	// After a restart, Machines were created for owners that were being deleted.
	"restarts during deletion": {drawSeed: 0xc681a50f7c370684, start: small, steps: []Step{
		at(10, "the user deletes the Cluster", 0, 0), at(11, "the process dies during a write and restarts", 0, 2),
		at(40, "the process dies during a write and restarts", 0, 3),
	}},
	// A Machine that was deleted during the creation of its host left the host behind.
	"scale-down during host creation": {drawSeed: 0xf685dd14f3142c49, start: small, steps: []Step{
		at(10, "the cloud creates instances but its responses are lost", time.Minute, 0), at(11, "the user scales the workers", 0, 3), at(16, "the user scales the workers", 0, 0),
	}},
	// A process that died after the removal of a member did not continue.
	"restart after an etcd member removal": {drawSeed: 0x4dd7781d30a5329a, start: large, steps: []Step{
		at(10, "the user scales the control plane", 0, 0), at(10, "the process dies during a write and restarts", 0, 3),
		at(60, "the process dies during a write and restarts", 0, 2),
	}},
	// Learners counted as voters, and an upgrade lost the quorum.
	"stalled learners during an upgrade": {drawSeed: 0x73f7cf68f38ce7ef, start: large, steps: []Step{
		at(10, "the user upgrades the control plane", 0, 0), at(11, "etcd learners do not catch up", 2*time.Minute, 0),
		at(20, "the user deletes a control plane Machine", 0, 1),
	}},
	// A dead worker should be deleted first in a rollout, because that costs no capacity.
	"dead worker during a rollout": {drawSeed: 0xfe41872d0f8ff838, start: large, steps: []Step{
		at(10, "the user upgrades everything at once", 0, 0), at(18, "an instance of a worker dies", 0, 1),
	}},
	// Healthy Machines were replaced while their Nodes were unreachable.
	"unreachable workload cluster": {drawSeed: 0x924e9b1a6d15a4be, start: large, steps: []Step{at(10, "the workload cluster is unreachable", 15*time.Minute, 0)}},
	// A Machine deleted while etcd was unreachable took the host of a member with it.
	"Machine deletion while unreachable": {drawSeed: 0xce6bafa32948efb6, start: large, steps: []Step{
		at(10, "the workload cluster is unreachable", 3*time.Minute, 0), at(30, "the user deletes a control plane Machine", 0, 0),
	}},
	// A voter was removed before its successor was promoted, and the quorum was lost permanently.
	"Machine deletion while a learner catches up": {drawSeed: 0x80be8e666b2d234b, start: large, steps: []Step{
		at(10, "the user upgrades the control plane", 0, 0), at(11, "etcd learners do not catch up", 4*time.Minute, 0),
		at(100, "the user deletes a control plane Machine", 0, 2),
	}},
	// The same, with a learner that was given up in the meantime and another member that was down.
	"failed learner while a member is down": {drawSeed: 0x20c1271665b2b2af, start: large, steps: []Step{
		at(10, "the user upgrades the control plane", 0, 0), at(11, "etcd learners do not catch up", 12*time.Minute, 0),
		at(360, "the user deletes a control plane Machine", 0, 2), at(385, "an instance of the control plane is stopped for a while", 5*time.Minute, 0),
	}},
	"scale-down to one while a member is down": {drawSeed: 0xbf8b5285468386e0, start: large, steps: []Step{
		at(10, "an instance of the control plane is stopped for a while", 5*time.Minute, 0), at(97, "the user deletes a control plane Machine", 0, 1),
		at(103, "the user scales the control plane", 0, 0),
	}},
	"scale-down while a host is stopped": {drawSeed: 0x7a33f0a8377aa220, start: large, steps: []Step{
		at(10, "an instance of the control plane is stopped for a while", 5*time.Minute, 0), at(60, "the user scales the control plane", 0, 0),
	}},
	"two deleted control plane Machines": {drawSeed: 0x360868afe5c081e9, start: large, steps: []Step{
		at(10, "the user deletes a control plane Machine", 0, 0), at(10, "the user deletes a control plane Machine", 0, 1),
	}},
	// A member that was added and never started blocked all other joins.
	"etcd member that never starts": {drawSeed: 0x2991d5e60311318e, start: large, steps: []Step{
		at(9, "new etcd members never start", 2*time.Minute, 0), at(10, "the user upgrades the control plane", 0, 0),
	}},
	// A control plane of two waited for a third machine that never joined, and was not repaired.
	"third control plane machine that never joins": {drawSeed: 0xe883e077658a20bf, start: initialCluster{controlPlanes: 3, workers: 1, createdInRun: true}, steps: []Step{
		at(50, "new instances never join", 4*time.Minute, 0),
	}},
	// The governor must not stop the replacement of machines that fail one after the other.
	"all new machines fail for a while": {drawSeed: 0x5b0176fc79f75c38, start: large, steps: []Step{
		at(9, "new instances never join", 40*time.Minute, 0), at(10, "the user upgrades everything at once", 0, 0),
	}},
	"control plane scale-up": {drawSeed: 0xef51f98865eb9b6f, start: small, steps: []Step{at(10, "the user scales the control plane", 0, 1)}},
	"cluster creation":       {drawSeed: 0x26393aa723a7f047, start: initialCluster{controlPlanes: 3, workers: 1, createdInRun: true}, steps: nil},
	// With a single control plane machine, its host has the only copy of the data.
	"remediation of the only control plane Machine": {drawSeed: 0xe6a58c4232586363, start: small, steps: []Step{at(10, "the user requests the remediation of a Machine", 2*time.Minute, 0)}},
	"deletion of the only control plane Machine":    {drawSeed: 0x0cbeae16c94a89b6, start: small, steps: []Step{at(10, "the user deletes a control plane Machine", 0, 0)}},
	// As kubectl delete -f does. The control plane was deleted first, and no Node could be drained.
	"deletion of all manifests at once": {drawSeed: 0x1b7739b5450e2fdf, start: small, steps: []Step{at(10, "the user deletes all manifests at once", 0, 0)}},
	// A lost certificate authority was replaced by a new one, which no Node trusted.
	"lost certificate authority": {drawSeed: 0x7dd822fee13430e1, start: small, steps: []Step{
		at(10, "the user deletes a certificate authority and restores it", 2*time.Minute, 0), at(20, "the user scales the workers", 0, 2),
	}},
	"upgrade of control plane and workers at once": {drawSeed: 0x9bea2d5d926b1942, start: small, steps: []Step{at(10, "the user upgrades everything at once", 0, 0)}},
	"scale-up while paused": {drawSeed: 0x3a8fae4051af977e, start: small, steps: []Step{
		at(10, "the user pauses the Cluster", 2*time.Minute, 0), at(15, "the user scales the workers", 0, 3),
	}},
	"deletion of a cordoned worker": {drawSeed: 0x26da1ab450a14644, start: small, steps: []Step{at(10, "the user cordons a worker and deletes its Machine", 0, 0)}},
	"Machine deletion blocked by a finalizer": {drawSeed: 0xd8c14af446fc0c19, start: small, steps: []Step{
		at(10, "the user adds a finalizer to a worker Machine", 2*time.Minute, 0), at(15, "the user deletes a worker Machine", 0, 0),
	}},
	"dead worker": {drawSeed: 0x36e0091e2c6471a9, start: small, steps: []Step{at(10, "an instance of a worker dies", 0, 0)}},
	// A delayed delete request deleted the next object of the same name.
	"delayed delete requests": {drawSeed: 0xeeaf43fe5f2479c3, start: small, steps: []Step{
		at(10, "the user changes the template of the workers", 0, 1), at(11, "delete requests time out and arrive late", 5*time.Minute, 0),
		at(60, "the user changes the template of the workers", 0, 0), at(110, "the user changes the template of the workers", 0, 1),
		at(160, "the user changes the template of the workers", 0, 0), at(210, "the user changes the template of the workers", 0, 1),
	}},
	// A plan that failed half-way was forgotten, and objects it had created remained.
	"failing requests during worker creation": {drawSeed: 0x1e6a60f19779e8fe, start: small, steps: []Step{
		at(5, "the API server returns conflicts and throttles", 7*time.Minute, 0), at(6, "requests time out, some after they were applied", 7*time.Minute, 0),
		at(10, "the user scales the workers", 0, 3), at(60, "the user changes the template of the workers", 0, 1),
		at(150, "the user changes the template of the workers", 0, 0), at(240, "the user changes the template of the workers", 0, 1),
		at(330, "the user changes the template of the workers", 0, 0),
	}},
	// Replicas were distributed among MachineSets whose newest Machines were missing in the cache.
	"stale Machine cache during a scale-up": {drawSeed: 0x71acc568913b909b, start: small, steps: []Step{
		at(9, "the cache of one kind is stale because its watch breaks", 40*time.Second, 0), at(10, "the user scales the workers", 0, 3),
		at(15, "the user changes the template of the workers", 0, 1),
	}},
	// Replicas were distributed among MachineSets that had not observed their last change yet.
	"slow MachineSets during rollouts": {drawSeed: 0x77ca3cb2e614b56d, start: small, steps: []Step{
		at(8, "the user scales the workers", 0, 3), at(60, "the API server returns conflicts and throttles", 10*time.Minute, 0),
		at(61, "the user changes the template of the workers", 0, 1), at(75, "the user scales the workers", 0, 1), at(77, "the user scales the workers", 0, 3),
		at(100, "the user changes the template of the workers", 0, 0), at(101, "the user scales the workers", 0, 2), at(140, "the user changes the template of the workers", 0, 1),
		at(141, "the user scales the workers", 0, 3), at(200, "the user changes the template of the workers", 0, 0), at(203, "the user scales the workers", 0, 1),
	}},
	// Orphaned objects were deleted, because one cache showed the end of the orphaning and another did
	// not.
	"orphaned and readopted objects": {drawSeed: 0xad6c9a216112fe2e, start: large, steps: []Step{
		at(10, "the user deletes the workers with --cascade=orphan and applies them again", 30*time.Second, 0),
		at(80, "the user deletes the control plane with --cascade=orphan and applies it again", 30*time.Second, 0),
		at(150, "the user deletes the Cluster with --cascade=orphan and applies it again", 30*time.Second, 0),
		at(220, "the user deletes the workers with --cascade=orphan and applies them again", 30*time.Second, 0),
		at(290, "the user deletes the workers with --cascade=orphan and applies them again", 30*time.Second, 0),
	}},
	// While the control plane was missing, workers got a newer version than its machines.
	"orphaned control plane Machines during an upgrade": {drawSeed: 0x5c1e0d7a42b9f836, start: large, steps: []Step{
		at(10, "the user upgrades everything at once", 0, 0),
		at(60, "the user deletes the control plane with --cascade=orphan and applies it again", 30*time.Second, 0),
	}},
	// Machines that no control plane had adopted yet kept their hosts forever.
	"Cluster deletion before the control plane adopts its Machines": {drawSeed: 0x9d6196ee5d5ab589, start: large, steps: []Step{
		at(10, "the user deletes the control plane with --cascade=orphan and applies it again", 30*time.Second+985*time.Millisecond, 0),
		at(41, "the user deletes the Cluster with --cascade=foreground", 0, 0),
	}},
	"Cluster deletion without its control plane": {drawSeed: 0x01a437fbb51842b1, start: large, steps: []Step{
		at(10, "the user deletes the control plane with --cascade=orphan and applies it again", 3*time.Minute, 0),
		at(40, "the user deletes the Cluster", 0, 0),
	}},
	"deletion of all manifests in the foreground": {drawSeed: 0xf394c2d37b41fd5f, start: large, steps: []Step{
		at(10, "the user deletes all manifests with --cascade=foreground", 0, 0),
	}},
	// Daily operation of workers.
	"worker lifecycle": {drawSeed: 0xc808594380546d5b, start: small, steps: []Step{
		at(5, "the user deletes the kubeconfig", 0, 0), at(10, "the user scales the workers", 0, 3), at(100, "the user deletes a worker Machine", 0, 1),
		at(200, "the user annotates a worker for deletion and scales down", 0, 2), at(260, "the user changes the template of the workers", 0, 1),
	}},
	// Each object of a class is applied on its own, and a process can die between two of them.
	"restarts during an upgrade by class": {drawSeed: 0x3ad1c86f5e0972b4, start: ofClass, steps: []Step{
		at(10, "the user upgrades the topology", 0, 0), at(11, "the process dies during a write and restarts", 0, 1),
		at(15, "the process dies during a write and restarts", 0, 2), at(60, "the process dies during a write and restarts", 0, 1),
	}},
	// With a stale cache, an earlier template could be applied again.
	"stale caches during changes of a class": {drawSeed: 0x81f06b2dc4e97a35, start: ofClass, steps: []Step{
		at(9, "the caches are stale because all watches break", 40*time.Second, 0), at(10, "the user changes a variable of the topology", 0, 1),
		at(40, "the user changes a variable of the topology", 0, 0), at(80, "another process takes over while the old leader still runs", time.Minute, 0),
		at(90, "the user changes a variable of the topology", 0, 1),
	}},
	// Changed labels replace no machine, and an earlier class can be restored.
	"a class that is edited, deleted and restored": {drawSeed: 0x5e29d7b3086fa14c, start: ofClass, steps: []Step{
		at(5, "the user changes labels in the class", 3*time.Minute, 0), at(20, "the process dies during a write and restarts", 0, 1),
		at(200, "the user deletes a template of the class and creates it again", time.Minute, 0), at(210, "the user upgrades the topology", 0, 0),
		at(230, "another manager changes the workers beside the class", 0, 0),
	}},
	// An upgrade continues when its class is valid again.
	"mistakes in a class during an upgrade": {drawSeed: 0x7c41e9a05d3b68f2, start: ofClass, steps: []Step{
		at(5, "the user upgrades the topology", 0, 0), at(20, "the user deletes the class by force and restores it", 40*time.Second, 0),
		at(70, "the user deletes the variables of the class and restores them", 30*time.Second, 0), at(110, "the user edits a template of the class", 0, 0),
		at(120, "the user sets an invalid variable and removes it", time.Minute, 0), at(150, "the user deletes the templates that the class created", 0, 0),
	}},
	"mistakes in a secret variable": {drawSeed: 0x3e7a5c19d08b64f1, start: ofClass, steps: []Step{
		at(5, "the user sets a secret variable and removes it", 20*time.Second, 0), at(30, "the user sets a secret variable and removes it", 20*time.Second, 1),
		at(55, "the user sets a secret variable and removes it", 20*time.Second, 2), at(80, "the user sets a secret variable and removes it", 3*time.Minute, 3),
	}},
	// Nothing ever referred to the first template, so it was never deleted.
	"a crash between two templates": {drawSeed: 0xe6093fb8a27c514d, start: ofClass, steps: []Step{
		at(10, "the process dies between two templates, and the user takes the change back", 0, 0),
	}},
	// Clusters that returned to their last complete revision left their wave at once. A lost record of revisions changed all clusters.
	"waves with restarts, taken back": {drawSeed: 0x4b8d27c1f39e60a5, start: inFleet, steps: []Step{
		at(5, "the user changes the control planes of the class", 0, 1), at(5, "the process dies during a write and restarts", 0, 4),
		at(30, "the user replaces the class without its recorded revisions", 0, 0), at(50, "the caches are stale because all watches break", 20*time.Second, 0),
		at(170, "the user takes the change of the class back", 0, 0),
	}},
	"a patch that fails for one cluster of many": {drawSeed: 0x92f5c03e6ab1d748, start: inFleet, steps: []Step{
		at(5, "the user breaks a patch for one cluster and takes it back", 6*time.Minute, 0), at(40, "the process dies during a write and restarts", 0, 1),
	}},
	"creation of a cluster by class": {drawSeed: 0xc7b418e62f5da093, start: initialCluster{controlPlanes: 3, workers: 1, createdInRun: true, ofClass: true}, steps: []Step{
		at(1, "the process dies during a write and restarts", 0, 1), at(20, "the process dies during a write and restarts", 0, 3),
	}},
	"creation of a cluster with a pool": {drawSeed: 0x6b1f93d2a47c08e5, start: initialCluster{controlPlanes: 1, workers: 1, createdInRun: true, withPool: true}, steps: []Step{
		at(1, "the process dies during a write and restarts", 0, 1), at(5, "requests time out, some after they were applied", 3*time.Minute, 0),
	}},
	// Two controllers share the hosts of a pool, and each can see the other's writes late.
	"stale caches during a rollout of a pool": {drawSeed: 0xd2470ac95e31b86f, start: withPool, steps: []Step{
		at(10, "the user changes the image of the pool", 0, 1), at(11, "the caches are stale because all watches break", 40*time.Second, 0),
		at(60, "the user scales the pool", 0, 3), at(61, "the process dies during a write and restarts", 0, 2), at(200, "the user scales the pool", 0, 1),
	}},
	"dead machine of a pool during an upgrade": {drawSeed: 0x39c8e57b10fa64d3, start: withPool, steps: []Step{
		at(10, "the user upgrades everything at once", 0, 0), at(12, "an instance of a worker dies", 0, 0), at(13, "an instance of a worker dies", 0, 1),
	}},
	// Without a rollout, only the health check gets the host replaced.
	"dead machine of a pool": {drawSeed: 0xa35c7e90d1b4628f, start: withPool, steps: []Step{
		at(10, "an instance of a worker dies", 0, 0), at(11, "an instance of a worker dies", 0, 1),
	}},
	// The rotation replaces the Machines of a pool itself, and relies on the owners of all others.
	"rotation of the authorities with a pool": {drawSeed: 0x1f84d6b2793ce05a, start: withPool, steps: []Step{
		at(5, "the user rotates the authorities", 0, 0), at(100, "the process dies during a write and restarts", 0, 2),
	}},
	"a pool that is orphaned, restored and deleted": {drawSeed: 0x8e05b6f1c3d9274a, start: withPool, steps: []Step{
		at(10, "the user deletes the pool with --cascade=orphan and applies it again", 30*time.Second, 0),
		at(120, "the user scales the pool", 0, 4), at(121, "the user deletes the pool", 0, 0), at(122, "the process dies during a write and restarts", 0, 1),
	}},
	"deletion of a cluster with a pool": {drawSeed: 0x47ad20e8965cf1b3, start: withPool, steps: []Step{
		at(10, "the user scales the pool", 0, 4), at(11, "the user deletes the Cluster", 0, 0), at(12, "the process dies during a write and restarts", 0, 1),
	}},
	"deletion of a cluster by class": {drawSeed: 0x20e5f97c6b8a31d4, start: ofClass, steps: []Step{
		at(10, "the user upgrades the topology", 0, 0), at(30, "the user deletes the Cluster", 0, 0), at(31, "the process dies during a write and restarts", 0, 1),
	}},
}
