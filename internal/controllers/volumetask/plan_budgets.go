// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// handOverTimeout is how long an operator may take to react to a cordon.
const handOverTimeout = 90 * time.Second

// covered returns the Pods that a budget protects, and whether it would refuse their stop even if all its Pods were healthy.
func (s *state) covered(budget policyv1.PodDisruptionBudget) (pods []*corev1.Pod, never bool) {
	pods = where(s.users, func(pod *corev1.Pod) bool { return serves(pod) && selects(budget.Spec.Selector, pod) })
	return pods, len(pods) > 0 && int(budget.Status.ExpectedPods-budget.Status.DesiredHealthy) < len(pods) && int(budget.Status.DisruptionsAllowed) < len(pods)
}

// mayYield is true for a budget with an owner. Operators of databases give their primary one without room, and hand its role over when its
// Node is cordoned.
func (s *state) mayYield(budget policyv1.PodDisruptionBudget) bool {
	_, never := s.covered(budget)
	return never && len(budget.OwnerReferences) > 0 && s.spec.Action == storagev1.Move &&
		(s.record.Step == volumetasks.Checking || s.record.Step == volumetasks.Copying && s.age() < handOverTimeout)
}

// awaitHandOver returns nil when the source has its own cordon again, and a pass would not be in vain.
func (s *state) awaitHandOver() *plan.Decision {
	if s.spec.Action != storagev1.Move {
		return nil
	}
	for _, budget := range s.live.Budgets {
		if s.mayYield(budget) && !s.Job.Closing {
			return cmp.Or(s.cordon(), s.wait("waiting until the owner of PodDisruptionBudget %s reacts to the cordon of Node %s", budget.Name, s.record.Source.Node))
		}
	}
	if refused := s.checkBudgets(); refused != nil && refused.Outcome.Kind == plan.Blocked && s.Job.Verb != volumetasks.FirstPass {
		return s.fail("%s", refused.Outcome.Message)
	}
	return s.returnCordon()
}

// checkBudgets returns nil if all Pods may stop together, and notes in the record whether that breaks a budget.
func (s *state) checkBudgets() *plan.Decision {
	s.record.Forced = s.isRestore()
	if s.isRestore() || !s.stopsPods() {
		return nil
	}
	byPolicy := s.isBackup() || s.Task.Labels[volumetasks.CreatorLabel] == volumetasks.ByPolicy
	for _, budget := range s.live.Budgets {
		pods, never := s.covered(budget)
		switch status, current := budget.Status, budget.Status.ObservedGeneration >= budget.Generation; {
		case len(pods) == 0, current && int(status.DisruptionsAllowed) >= len(pods), s.mayYield(budget):
		case !current || !never || status.CurrentHealthy < status.ExpectedPods:
			if s.Now.Sub(cmp.Or(s.record.Since, lifecycle.Created(s.Task).Time)) > startTimeout+s.Job.Took {
				return s.block("PodDisruptionBudget %s does not allow the stop of Pod %s; repair its other Pods, or relax it", budget.Name, pods[0].Name)
			}
			return s.wait("waiting until PodDisruptionBudget %s allows the stop of Pod %s", budget.Name, pods[0].Name)
		case s.spec.AllowOutage || byPolicy && s.Policy != nil && s.Policy.Spec.AllowOutage:
			s.record.Forced = true
		default:
			return s.block("PodDisruptionBudget %s never allows the stop of Pod %s; accept a short outage with --allow-outage, "+
				"or for rollouts and backups with allowOutage in the VolumePolicy%s", budget.Name, pods[0].Name, s.orFreeze())
		}
	}
	return nil
}
