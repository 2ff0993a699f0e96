// SPDX-License-Identifier: Apache-2.0

// Package forecast runs the shipped controllers on a management cluster in memory. Infrastructure
// and workload clusters are simulated: they behave like healthy infrastructure and kubeadm, and use
// the provider contract instead of the types of a provider. RunForecast is behind "slipway plan".
//
// A simulation is deterministic. It uses neither random numbers nor the time of day, so the same
// objects lead to the same actions in the same order. Machines are named after the UIDs of their
// owners. Therefore the forecast has the final names, unless the owner itself is new
// (Action.ProvisionalName).
//
// The package makes no decisions about clusters, and writes only to its own memory.
package forecast
