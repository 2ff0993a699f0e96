// SPDX-License-Identifier: Apache-2.0

package simulation

// These seeds have found defects. Each comment describes the failure.

var mainRegressions = []uint64{
	65,   // an invariant blamed a leader for reverting writes of another one
	437,  // a former leader kept writing about deleted Machines
	438,  // a KubeadmConfig that waited for its Machine missed the return of its Secret
	463,  // two leaders replaced one Machine, because the next name was recorded before both saw the new Machine
	624,  // a KubeadmConfig whose host had read its data depended on the owner of the Secret
	719,  // a KubeadmConfig that waited for a connection missed a change of the authority
	777,  // a Node that could not be read once was never read again
	1476, // a delayed request deleted a MachineSet that was in use again
	2694, // a deleted Machine whose cloud never responded left its Node
	3107, // new Machines without a host counted as possibly available
	3513, // a new Machine was created before the surplus ones were gone
	5253, // a control plane of one got a third Machine while a failed one still existed
	6527, // two members joined at once, because the timeout of one started long before its turn
}

var hostRegressions = []uint64{
	877, // a command that arrived after a release created the claim file again
}

var moveRegressions = []uint64{
	171, // an invariant counted paused clusters as changing
	962, // the topology controller created an object again after the move had deleted it
}

var restoreRegressions = []uint64{
	27, // the user scales the workers down during the restore, and their MachineDeployment must act first
}

var updateRegressions = []uint64{
	13,  // an update began while its rollout ended
	27,  // a process with a stale cache lifted the cordon after the drain
	181, // the simulated disruption budget ignored a change while the API was down
	231, // a worker that an extension had failed to update was replaced, and still ran
	391, // a replacement deleted a Machine whose conditions still showed its canceled update
	867, // a worker without a status was deleted without a drain while the cluster was unreachable
}

var mixedRegressions = []uint64{
	34, // the only control plane was deleted without an API, and no advice led to its data
	39, // a snapshot went to programs that did not start
}
