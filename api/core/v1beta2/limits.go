// SPDX-License-Identifier: Apache-2.0

package v1beta2

// MaxReplicas is the maximum number of Machines of a MachineSet, MachineDeployment or MachinePool. The CRDs reject a
// higher spec.replicas. If an earlier version stored one, the controllers create no Machines.
const MaxReplicas = 10_000
