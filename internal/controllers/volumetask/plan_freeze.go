// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

const defaultFreezeSeconds = 30

// freezeLimit returns the longest pause that restarts no container, and the setting that it follows from.
func (s *state) freezeLimit() (limit time.Duration, cause string) {
	seconds := int32(defaultFreezeSeconds)
	if s.Policy != nil && s.Policy.Spec.Backups != nil {
		seconds = cmp.Or(volumetasks.RuleFor(s.Policy.Spec.Backups, s.spec.Claim).MaxFreezeSeconds, seconds)
	}
	limit, cause = time.Duration(seconds)*time.Second, "maxFreezeSeconds in the VolumePolicy"
	for _, pod := range s.users {
		for _, container := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
			if allowed := allowedBy(container.LivenessProbe); allowed < limit {
				limit, cause = allowed, fmt.Sprintf("the liveness probe of container %s in Pod %s", container.Name, pod.Name)
			}
			if allowed := allowedBy(container.StartupProbe); allowed < limit { // a container can restart at any time
				limit, cause = allowed, fmt.Sprintf("the startup probe of container %s in Pod %s", container.Name, pod.Name)
			}
		}
	}
	return limit, cause
}

// allowedBy assumes that the first attempt of a probe, which may be nil, meets the start of the pause. A quarter is left for the application
// to answer the last one.
func allowedBy(probe *corev1.Probe) time.Duration {
	if probe == nil {
		return 24 * time.Hour
	}
	seconds := int64(cmp.Or(probe.FailureThreshold, 3)-1)*int64(cmp.Or(probe.PeriodSeconds, 10)) + int64(cmp.Or(probe.TimeoutSeconds, 1))
	return time.Duration(min(seconds, 1<<20)) * time.Second * 3 / 4
}

// limitFreeze starts a running job again if a new Pod allows only a shorter pause.
func (s *state) limitFreeze(run *volumetasks.Run) {
	run.FreezeFor, run.FreezeLimit = s.freezeLimit()
	run.Inputs = run.FreezeFor.String()
	if begun, err := time.ParseDuration(s.Job.Inputs); err == nil && s.Job.Verb == run.Verb && (begun <= run.FreezeFor || !s.Job.Running) {
		run.Inputs = s.Job.Inputs
	}
}
