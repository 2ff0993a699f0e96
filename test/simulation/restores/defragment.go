// SPDX-License-Identifier: Apache-2.0

package restores

import (
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/test/simulation/core"
)

// WithSize adds the size of the database to the answer of a member.
func (r *Run) WithSize(status etcd.MemberStatus) etcd.MemberStatus {
	h := r.Host(r.Sim.Workload.MemberInstances[status.ID].ProviderID)
	status.Size, status.SizeInUse = 100<<20, 100<<20
	switch {
	case h.defragmenting:
		return etcd.MemberStatus{Err: "the member does not answer in time"}
	case h.fragmented:
		status.Size = 600 << 20
	}
	return status
}

// Defragment checks the members again, as package workload does. Half of the defragmentations outlast their request.
func (r *Run) Defragment(operation etcdcare.Defragment) error {
	sim, c := r.Sim, r.Sim.Workload
	if refusal := operation.Refusal(c.EtcdView(operation.Nodes)); refusal != "" {
		return errors.New(refusal)
	}
	sim.Logf("%s: %s", sim.Actor, operation)
	r.checkDefragmentation(operation.Member)
	h := r.Host(c.MemberInstances[operation.Member.ID].ProviderID)
	if sim.Chance(0.5) {
		h.fragmented = false
		return nil
	}
	h.defragmenting = true
	sim.After(sim.RandomDuration(10*time.Second, 4*time.Minute), func() { h.fragmented, h.defragmenting = false, false })
	return core.ErrTimeout
}

func (r *Run) checkDefragmentation(chosen etcd.Member) {
	sim, version := r.Sim, core.OldVersion
	if seen := sim.ObservedByActor(core.ControlPlaneKind.GroupKind(), sim.Actor.Key); seen != nil {
		version, _, _ = unstructured.NestedString(seen.Object, "spec", "version")
	}
	for _, m := range sim.Workload.Members() {
		var problem string
		switch h := r.Host(m.Instance.ProviderID); {
		case h.defragmenting || !m.Running:
			problem = "does not serve"
		case m.Learner || m.Instance.Version != version:
			problem = "is part of a rollout"
		case h.fragmented && m.ID != chosen.ID && chosen.ID == sim.Workload.Etcd.Leader:
			problem = "is a follower and has not had its turn"
		default:
			continue
		}
		sim.ReportViolation(invariantDefragmentation, "member %s is defragmented while %s %s", chosen.Name, m.Instance.Name, problem)
	}
}
