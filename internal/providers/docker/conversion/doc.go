// SPDX-License-Identifier: Apache-2.0

// Package conversion lets the Docker controllers also reconcile DevClusters and DevMachines with backend.docker,
// which have the same fields as DockerClusters and DockerMachines in other places.
//
// The controllers use only DockerCluster and DockerMachine. Kinds.Reader converts objects when they are read, and
// controllers convert their status back. DevClusters and DevMachines with backend.inMemory belong to the in-memory
// provider.
package conversion
