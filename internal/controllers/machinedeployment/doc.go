// SPDX-License-Identifier: Apache-2.0

// Package machinedeployment rolls out changes of a MachineDeployment to its Machines, as the Deployment controller does for
// Pods. Each template gets a MachineSet, and machines.NextRolloutStep decides how many replicas each MachineSet has.
//
// The controller writes MachineSets only; the machineset controller creates and deletes the Machines. Old MachineSets create
// no Machines, and are deleted when they are empty. Changes that need no new Machines are passed on to all MachineSets.
//
// A MachineSet is outdated if fields of its template differ, or if it was created before spec.rollout.after. Its name
// depends on the template and the owner's UID, so that a stale cache leads to the existing MachineSet and not to a second
// one. Machines are counted by their owner, not by their labels.
//
// If no client sets spec.replicas, the limits of the autoscaler apply, see machines.AutoscalerReplicas.
package machinedeployment
