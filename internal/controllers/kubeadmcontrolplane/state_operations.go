// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"slices"

	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// running returns the operations of the Cluster and of the control plane, except those on etcd's files.
func running(s *state) precedence.Set {
	return precedence.Running(s.Cluster, s.Machines...).
		With(precedence.Repair, s.remediating).
		With(precedence.Rollout, len(s.outdated) > 0 || len(s.active) != s.replicas)
}

// nextOperation returns the reason for which the control plane would create, delete or update a Machine now.
func nextOperation(s *state) precedence.Operation {
	switch {
	case s.remediating && len(s.active) < s.replicas:
		return precedence.Repair
	case slices.ContainsFunc(s.staying, func(machine *machineState) bool { return machine.update.Damaged && !machine.givenUp }):
		return precedence.Correction
	case len(s.staying) > 0:
		return precedence.Update
	}
	return precedence.Rollout
}
