// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// A stop makes a Job fail, so tasks wait for its end. But a schedule must keep saving, and nobody watches it. A scheduled backup therefore
// waits only for a while, and then freezes the Pods, which the Job survives. It stops the Job only if that has failed twice.

// jobTimeout is how long a task waits for a Job before it asks for a person.
const jobTimeout = time.Hour

// maxFreezes allows for a cause that passes, such as a lost connection.
const maxFreezes = 2

// isBatch is true for a Pod that runs to its end, and whose owner counts a stop as a failure.
func isBatch(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner != nil && (owner.Kind == "Job" || cmp.Or(pod.Spec.RestartPolicy, corev1.RestartPolicyAlways) != corev1.RestartPolicyAlways)
}

// runningJob returns nil unless such a Pod is at work. In a restore, one that has not started may be waiting for the data.
func (s *state) runningJob() *corev1.Pod {
	for _, pod := range s.users {
		onReadyNode := isPlaced(pod) && pod.DeletionTimestamp == nil && s.isReady(pod.Spec.NodeName)
		mayAwaitData := s.isRestore() && !hasBegun(pod)
		if isBatch(pod) && onReadyNode && !mayAwaitData {
			return pod
		}
	}
	return nil
}

func hasBegun(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodRunning || slices.ContainsFunc(pod.Status.InitContainerStatuses, func(status corev1.ContainerStatus) bool {
		return status.State.Running != nil || status.State.Terminated != nil
	})
}

func ownerOf(pod *corev1.Pod) string {
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner.Kind + " " + owner.Name
}

// waited leaves out the time of the task's own work.
func (s *state) waited() time.Duration {
	return s.Now.Sub(cmp.Or(s.record.Since, lifecycle.Created(s.Task).Time)) - s.Job.Took
}

func (s *state) awaitJobs() *plan.Decision {
	switch pod := s.runningJob(); {
	case pod == nil, !s.stopsPods(), s.record.FreezeProblem != "": // awaitLastResort has waited
		return nil
	case s.waited() > jobTimeout:
		return s.block("%s still uses the claim, and a stop would make it fail; let it end, or delete it%s", ownerOf(pod), s.orFreeze())
	default:
		return s.wait("waiting for the end of %s, which uses the claim", ownerOf(pod))
	}
}

// allowedDelay is how late a scheduled backup can be without meeting the next one; 0 for other tasks.
func (s *state) allowedDelay() time.Duration {
	if !s.isBackup() || s.Task.Labels[volumetasks.CreatorLabel] != volumetasks.ByPolicy || s.Policy == nil || s.Policy.Spec.Backups == nil {
		return 0
	}
	return volumetasks.Interval(s.Policy.Spec.Backups.Schedule) / 2
}

// patience is how long a scheduled backup waits for a Job before each freeze, at least; 0 for other tasks.
func (s *state) patience() time.Duration { return min(jobTimeout, s.allowedDelay()) }

// freezeBesideJob changes the consistency in the record of a scheduled backup that has waited long enough for a Job.
func (s *state) freezeBesideJob() {
	pod := s.runningJob()
	mayFreeze := s.record.Consistency == storagev1.ConsistencyStop && s.record.FreezeProblem == ""
	if pod != nil && mayFreeze && s.patience() > 0 && s.waited() > s.patience() {
		s.record.Consistency, s.record.Job = storagev1.ConsistencyFreeze, ownerOf(pod)
	}
}

// returnToStop returns nil unless that freeze has failed, as it does without room for a local copy.
func (s *state) returnToStop() *plan.Decision {
	replacesStop := s.record.Job != "" && s.record.Consistency == storagev1.ConsistencyFreeze
	if !replacesStop || s.Job.Verb != volumetasks.LastPass || s.Job.Running || s.Job.Err == "" {
		return nil
	}
	s.record.Consistency, s.record.Job, s.record.FreezeProblem = storagev1.ConsistencyStop, "", s.Job.Err
	s.record.FailedFreezes++
	return s.advance(volumetasks.Copying)
}

// awaitLastResort gives the Job all the time that the schedule can spare, reports what follows, and then tries the freeze again.
func (s *state) awaitLastResort() *plan.Decision {
	pod := s.runningJob()
	// A task that is late already must still leave time for its warning.
	deadline := slices.MaxFunc([]time.Time{lifecycle.Created(s.Task).Add(s.allowedDelay()), s.record.Since.Add(s.patience())}, time.Time.Compare)
	switch {
	case pod == nil || s.record.FreezeProblem == "":
		return nil
	case s.allowedDelay() == 0:
		return s.fail("%s", volumetasks.NoBackups(s.spec.ClusterName))
	case s.record.FailedFreezes >= maxFreezes:
		s.record.Job = ownerOf(pod)
		return nil
	case s.Now.Before(deadline):
		return s.block("%s still uses the claim, and is stopped at %s unless it ends before or a second freeze succeeds; the first has failed: %s",
			ownerOf(pod), deadline.UTC().Format(time.RFC3339), s.record.FreezeProblem)
	}
	s.record.Consistency, s.record.Job = storagev1.ConsistencyFreeze, ownerOf(pod)
	return s.advance(volumetasks.Finishing)
}

// jobProblem is empty unless a backup was made in spite of a Job.
func (s *state) jobProblem() string {
	switch {
	case s.record.Job == "":
		return ""
	case s.record.Consistency == storagev1.ConsistencyFreeze:
		return fmt.Sprintf("the Pods were frozen instead of stopped, because %s did not end; schedule the two apart, or choose the consistency Freeze", s.record.Job)
	}
	return records.Short(fmt.Sprintf("%s was stopped, because it did not end, and a freeze has failed: %s", s.record.Job, s.record.FreezeProblem))
}
