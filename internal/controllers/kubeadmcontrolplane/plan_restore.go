// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
)

// namesBeforeRestore must not be used again. A restore removes the hooks itself, so these Machines may be gone before their ordinal is recorded.
func namesBeforeRestore(s Snapshot) []string {
	if record, _ := restore.RecordOf(s.Cluster); record != nil {
		return slices.Concat(record.Survivors, record.Lost)
	}
	return nil
}

// holdForRestore changes no Machine while etcd is restored. It only creates one for the data, if none has survived.
func holdForRestore(s *state) *plan.Decision {
	hold := precedence.Hold(precedence.Rollout, s.Cluster)
	if hold == nil {
		return nil
	}
	record, _ := restore.RecordOf(s.Cluster)
	switch {
	case record == nil || lacksCertificates(s):
		return hold
	case record.Target != "" || slices.ContainsFunc(s.active, func(machine *machineState) bool { return record.IsTarget(machine.Machine) }):
		return cmp.Or(completeMachines(s), hold)
	case len(s.all) >= s.replicas+s.maxSurge && len(s.all) > len(record.Survivors):
		return hold // until the restore has deleted a lost Machine
	}
	created := createMachines(s, 1)
	for _, action := range created.Actions {
		machine := action.(plan.Create).Object
		machine.SetAnnotations(withAnnotation(machine.GetAnnotations(), clusterv1.RestoredEtcdAnnotation, fmt.Sprint(record.ID)))
	}
	return &created
}
