// SPDX-License-Identifier: Apache-2.0

// Package machineset maintains the desired number of Machines of a MachineSet.
//
// It creates Machines with their bootstrap and infrastructure objects, deletes surplus ones, and replaces the ones whose
// health check requests remediation. Preflight checks can delay new Machines, for example while the control plane is being
// upgraded. Labels, annotations, readiness gates, deletion timeouts, minReadySeconds and taints are updated in existing
// Machines, labels and annotations also in their objects. It changes no other fields, and deletes only Machines.
//
// A Machine is created before the objects that it refers to. If the process crashes in between, the next plan creates them
// for the Machine, and no object is ever without an owner.
//
// A MachineSet without a MachineDeployment is owned by the Cluster. If no client sets its spec.replicas, the limits of the
// autoscaler apply, see machines.AutoscalerReplicas.
package machineset
