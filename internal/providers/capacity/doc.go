// SPDX-License-Identifier: Apache-2.0

// Package capacity writes the status of DockerMachineTemplates and DevMachineTemplates. The cluster autoscaler reads it to
// scale a group that has no Node.
package capacity
