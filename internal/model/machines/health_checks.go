// SPDX-License-Identifier: Apache-2.0

package machines

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
)

// HealthCheck is a MachineHealthCheck with its parsed selector.
type HealthCheck struct {
	*clusterv1.MachineHealthCheck
	selector labels.Selector
}

// HealthChecks are the MachineHealthChecks of a cluster.
type HealthChecks []HealthCheck

// ParseHealthChecks parses the selectors of MachineHealthChecks and keeps their order.
func ParseHealthChecks(list ...*clusterv1.MachineHealthCheck) HealthChecks {
	checks := make(HealthChecks, 0, len(list))
	for _, healthCheck := range list {
		selector, err := metav1.LabelSelectorAsSelector(&healthCheck.Spec.Selector)
		if err != nil || selector.Empty() {
			// The API rejects an empty selector.
			selector = labels.Nothing()
		}
		checks = append(checks, HealthCheck{healthCheck, selector})
	}
	return checks
}

// Selects reports whether the selector matches a Machine.
func (c HealthCheck) Selects(machine *clusterv1.Machine) bool {
	return c.selector.Matches(labels.Set(machine.Labels))
}

// IsDefault reports whether a MachineHealthCheck leaves Machines to all others that select them.
func IsDefault(healthCheck *clusterv1.MachineHealthCheck) bool {
	_, isDefault := healthCheck.Annotations[clusterv1.DefaultHealthCheckAnnotation]
	return isDefault
}

// ResponsibleFor returns the oldest MachineHealthCheck that selects a Machine; nil if there is none. Defaults come last.
func (c HealthChecks) ResponsibleFor(machine *clusterv1.Machine) *clusterv1.MachineHealthCheck {
	var responsible *clusterv1.MachineHealthCheck
	for _, candidate := range c {
		if candidate.DeletionTimestamp != nil || !candidate.Selects(machine) {
			continue
		}
		if responsible == nil || comesBefore(candidate.MachineHealthCheck, responsible) {
			responsible = candidate.MachineHealthCheck
		}
	}
	return responsible
}

func comesBefore(a, b *clusterv1.MachineHealthCheck) bool {
	if IsDefault(a) != IsDefault(b) {
		return IsDefault(b)
	}
	return cmp.Or(lifecycle.CompareCreated(a, b), strings.Compare(a.Name, b.Name)) < 0
}

// SkipsHealthChecks reports whether an annotation excludes a Machine from health checks.
func SkipsHealthChecks(machine *clusterv1.Machine) bool {
	_, paused := machine.Annotations[clusterv1.PausedAnnotation]
	_, skipped := machine.Annotations[clusterv1.MachineSkipRemediationAnnotation]
	return paused || skipped
}

// JoinAllowedSince returns since when a Machine may join or initialize its control plane. That is when its bootstrap data was
// created, for which it may have to wait. Other Machines may always join.
func JoinAllowedSince(machine *clusterv1.Machine) (since time.Time, allowed bool) {
	if !IsControlPlane(machine) || machine.Status.NodeRef.IsDefined() {
		return time.Time{}, true
	}
	ready := conditions.Find(machine.Status.Conditions, clusterv1.BootstrapConfigReadyCondition)
	if !ptr.Deref(machine.Status.Initialization.BootstrapDataSecretCreated, false) || ready == nil {
		return time.Time{}, false
	}
	return ready.LastTransitionTime.Time, true
}

// NodeStartupConditions are the conditions of a Cluster without which no Node can start.
var NodeStartupConditions = []string{clusterv1.InfrastructureReadyCondition, clusterv1.ControlPlaneInitializedCondition}

// NodeStartupSince returns since when a Machine without a Node could have started one; allowed is false while it waits for its
// bootstrap data.
func NodeStartupSince(cluster *clusterv1.Cluster, machine *clusterv1.Machine) (since time.Time, allowed bool) {
	joinAllowed, allowed := JoinAllowedSince(machine)
	required := []time.Time{lifecycle.Created(machine).Time, joinAllowed}
	for _, conditionType := range NodeStartupConditions {
		if condition := conditions.Find(cluster.Status.Conditions, conditionType); condition != nil && condition.Status == metav1.ConditionTrue {
			required = append(required, condition.LastTransitionTime.Time)
		}
	}
	return slices.MaxFunc(required, time.Time.Compare), allowed
}

// NodeStartupTimeout returns how long a MachineHealthCheck waits for the Node of a Machine; 0 for no limit.
func NodeStartupTimeout(healthCheck *clusterv1.MachineHealthCheck) time.Duration {
	return time.Duration(ptr.Deref(healthCheck.Spec.Checks.NodeStartupTimeoutSeconds, 600)) * time.Second
}
