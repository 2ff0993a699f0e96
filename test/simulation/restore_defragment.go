// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/etcd"
	"github.com/slipway-project/slipway/internal/model/etcdcare"
)

// withSize adds the size of the database to the answer of a member.
func (r *recovery) withSize(status etcd.MemberStatus) etcd.MemberStatus {
	h := r.host(r.sim.workload.memberInstances[status.ID].providerID)
	status.Size, status.SizeInUse = 100<<20, 100<<20
	switch {
	case h.defragmenting:
		return etcd.MemberStatus{Err: "the member does not answer in time"}
	case h.fragmented:
		status.Size = 600 << 20
	}
	return status
}

// defragment checks the members again, as package workload does. Half of the defragmentations outlast their request.
func (r *recovery) defragment(operation etcdcare.Defragment) error {
	sim, c := r.sim, r.sim.workload
	if refusal := operation.Refusal(c.etcdView(operation.Nodes)); refusal != "" {
		return errors.New(refusal)
	}
	sim.logf("%s: %s", sim.actor, operation)
	r.checkDefragmentation(operation.Member)
	h := r.host(c.memberInstances[operation.Member.ID].providerID)
	if sim.chance(0.5) {
		h.fragmented = false
		return nil
	}
	h.defragmenting = true
	sim.after(sim.randomDuration(10*time.Second, 4*time.Minute), func() { h.fragmented, h.defragmenting = false, false })
	return errTimeout
}

func (r *recovery) checkDefragmentation(chosen etcd.Member) {
	sim, version := r.sim, oldVersion
	if seen := sim.observedByActor(controlPlaneKind.GroupKind(), sim.actor.key); seen != nil {
		version, _, _ = unstructured.NestedString(seen.Object, "spec", "version")
	}
	for _, m := range sim.workload.members() {
		var problem string
		switch h := r.host(m.instance.providerID); {
		case h.defragmenting || !m.Running:
			problem = "does not serve"
		case m.Learner || m.instance.version != version:
			problem = "is part of a rollout"
		case h.fragmented && m.ID != chosen.ID && chosen.ID == sim.workload.etcd.Leader:
			problem = "is a follower and has not had its turn"
		default:
			continue
		}
		sim.reportViolation(invariantDefragmentation, "member %s is defragmented while %s %s", chosen.Name, m.instance.name, problem)
	}
}
