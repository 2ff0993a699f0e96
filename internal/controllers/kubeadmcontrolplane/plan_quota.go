// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"fmt"
	"math"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// quotaSetting names the place where the user sets the quota of etcd.
func quotaSetting(s *state) string {
	if s.Cluster != nil && builtin.IsCurrent(s.Cluster) {
		return "the variable etcdQuota"
	}
	return "quota-backend-bytes in spec.kubeadmConfigSpec.clusterConfiguration.etcd.local.extraArgs"
}

// quotaProblem stops a lower quota before the first member gets it: one member at its quota ends the writes of all.
func quotaProblem(s *state) error {
	if !s.initialized || !s.stackedEtcd || !s.Etcd.OK() {
		return nil
	}
	space, known := etcdcare.Fullest(s.Etcd.Value, math.MaxInt64) // before etcd 3.6, members report no quota
	quota := configuredQuota(s.ControlPlane)
	// With an unchanged flag, the members have their quota from elsewhere, such as a patch.
	changes := slices.ContainsFunc(s.Machines, func(machine *clusterv1.Machine) bool {
		config := s.Objects[machine.Name].Config
		return config != nil && quotaIn(config.Spec) != quota
	})
	if !known || !changes || !space.IsCrampedBy(quota) {
		return nil
	}
	return fmt.Errorf("the database of etcd would fill over %d%% of its new quota, at which it refuses writes: raise %s, "+
		"or delete objects in the workload cluster and wait for the defragmentation", etcdcare.RoomPercent, quotaSetting(s))
}
