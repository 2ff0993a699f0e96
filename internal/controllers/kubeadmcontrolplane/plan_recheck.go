// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

const (
	// recheckHealthy is the interval at which the Pods and Secrets of a healthy control plane are read, because no event
	// reports their changes. It grows to recheckSettled while nothing changes, since most of many clusters are settled.
	recheckHealthy = 10 * time.Second
	recheckSettled = 5 * time.Minute
	// recheckStarting is the first interval while Pods start, or while Secrets of an earlier cluster with the same name are
	// deleted. It grows to recheckHealthy.
	recheckStarting = time.Second
	// recheckInitializing is the first interval at which a workload cluster that answers is checked for its initialization.
	// It grows to recheckHealthy. Every Machine of a new cluster waits for this.
	recheckInitializing = 300 * time.Millisecond
	// contactGracePeriod is how long the last observation of a workload cluster counts after it stops answering.
	contactGracePeriod = 50 * time.Second
)

// nextRecheck returns the time of the next reconcile for changes of Pods and Secrets, which cause no event. Without a
// connection to the workload cluster only Secrets can be read, and the last observation expires; a new connection sends an
// event.
func nextRecheck(s *state) time.Time {
	switch {
	case len(s.active) == 0:
		return time.Time{}
	case s.Cluster != nil && len(lifecycle.SecretMissing.In(s.Cluster.Status.Conditions)) > 0: // a second loss causes no event while the first is shown
		return s.Now.Add(recheckHealthy)
	case s.Connecting:
		next := s.Now.Add(settledInterval(s.Snapshot))
		if end := s.LastContact.Add(contactGracePeriod); end.After(s.Now) && end.Before(next) {
			return end
		}
		return next
	case !s.initialized && s.Workload.OK():
		return s.Now.Add(startingInterval(s.Snapshot, recheckInitializing, recheckHealthy))
	case allComponentsHealthy(s) && s.Workload.OK() && (s.Etcd.OK() || !s.stackedEtcd):
		return s.Now.Add(settledInterval(s.Snapshot))
	default: // includes a failed read while the last observation still counts
		return s.Now.Add(startingInterval(s.Snapshot, recheckStarting, recheckHealthy))
	}
}

// startingInterval returns a hundredth of the time since the last change: recent changes may soon be followed by others.
func startingInterval(s Snapshot, least, most time.Duration) time.Duration {
	return min(max(sinceLastChange(s)/100, least), most)
}

// settledInterval returns the interval for a control plane that waits for nothing.
func settledInterval(s Snapshot) time.Duration {
	return min(max(3*sinceLastChange(s).Truncate(time.Second), recheckHealthy), recheckSettled)
}

// sinceLastChange returns the time since a condition changed, or a Machine was created or deleted; 0 when that is unknown.
func sinceLastChange(s Snapshot) time.Duration {
	var last time.Time
	add := func(changed metav1.Time) {
		if changed.After(last) {
			last = changed.Time
		}
	}
	for _, condition := range s.ControlPlane.Status.Conditions {
		add(condition.LastTransitionTime)
	}
	for _, machine := range s.Machines {
		add(lifecycle.Created(machine))
		if machine.DeletionTimestamp != nil {
			add(*machine.DeletionTimestamp)
		}
		for _, condition := range machine.Status.Conditions {
			add(condition.LastTransitionTime)
		}
	}
	if last.IsZero() {
		return 0
	}
	return s.Now.Sub(last)
}
