// SPDX-License-Identifier: Apache-2.0

// Package dockermachine reconciles DockerMachines. Each one is a container that runs a Kubernetes node.
//
// The container is created and booted as soon as the cluster's infrastructure is ready, in parallel with the creation
// of its bootstrap data. The bootstrap starts when both are ready. The package does not access the workload cluster.
//
// Containers without a DockerMachine are never deleted: the object may be missing because the management cluster was
// restored to an earlier state, and the deletion would destroy a node. In one case this leaves a container behind:
// this process is killed while the engine creates the container, and the DockerMachine is deleted before the engine
// has finished. That container has never run. "slipway status" lists it as an orphan with the command that removes
// it, and a later DockerMachine of the same name reports it instead of adopting it.
package dockermachine
