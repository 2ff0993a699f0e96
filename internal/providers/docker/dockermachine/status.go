// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"fmt"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// status returns the DockerMachine's status.
func status(s state, outcome plan.Outcome) infrav1.DockerMachineStatus {
	next := infrav1.DockerMachineStatus{
		Initialization: s.DockerMachine.Status.Initialization, Addresses: s.DockerMachine.Status.Addresses, FailureDomain: s.DockerMachine.Status.FailureDomain,
		// kubeadm succeeds only if the API answers at the endpoint, which is the load balancer's.
		LoadBalancerConfigured: s.DockerMachine.Status.LoadBalancerConfigured || (s.Machine != nil && machines.IsControlPlane(s.Machine) && bootstrapSucceeded(s)),
	}
	if s.Machine != nil && hosts.FailureDomain(s.Machine, s.DockerMachine) != "" {
		next.FailureDomain = hosts.FailureDomain(s.Machine, s.DockerMachine)
	}
	if s.running && s.container.Address.IsValid() {
		next.Addresses = addresses(s.container)
	}
	if s.DockerMachine.Spec.ProviderID != "" && bootstrapStarted(s) {
		next.Initialization.Provisioned = ptr.To(true)
	}
	next.Conditions = updateConditions(s, outcome)
	return next
}

func addresses(container containers.Machine) []clusterv1.MachineAddress {
	all := []clusterv1.MachineAddress{{Type: clusterv1.MachineHostName, Address: container.Name}}
	for _, address := range container.NodeAddresses() {
		all = append(all, clusterv1.MachineAddress{Type: clusterv1.MachineInternalIP, Address: address})
	}
	return append(all, []clusterv1.MachineAddress{
		{Type: clusterv1.MachineExternalIP, Address: container.Address.String()},
		{Type: clusterv1.MachineInternalDNS, Address: container.Name},
		{Type: clusterv1.MachineExternalDNS, Address: container.Name},
	}...)
}

func updateConditions(s state, outcome plan.Outcome) []metav1.Condition {
	container, bootstrap := containerProvisionedCondition(s, outcome), bootstrapCompletedCondition(s, outcome)
	deleting := lifecycle.DeletingCondition(s.DockerMachine, clusterv1.DeletingReason, outcome.Message, s.LastFailure)
	parts := []conditions.Part{
		{Type: container.Type, Condition: &container},
		{Type: bootstrap.Type, Condition: &bootstrap},
		{Type: deleting.Type, Condition: &deleting, Negative: true},
	}
	next := []metav1.Condition{container, bootstrap, deleting, lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, s.DockerMachine))}
	if len(s.DockerMachine.Spec.PreLoadImages) > 0 {
		images := imagesReadyCondition(s, outcome)
		parts, next = append(parts, conditions.Part{Type: images.Type, Condition: &images}), append(next, images)
	}
	ready := conditions.Summary(clusterv1.ReadyCondition,
		conditions.Reasons{True: clusterv1.ReadyReason, False: clusterv1.NotReadyReason, Unknown: clusterv1.ReadyUnknownReason}, parts...)
	if s.Gone && container.Status == metav1.ConditionFalse && (outcome.Reason == containerDeletedReason || s.Machine != nil && machines.Deleting(s.Machine)) {
		next = append(next, machines.Gone.Condition(facts.Subject{}, "")) // also a drain needs the proof
	}
	return conditions.Update(s.DockerMachine.Status.Conditions, s.DockerMachine.Generation, s.Now,
		append(machines.WithIgnoredFields(ready, bootstrap.Message), next...)...)
}

func bootstrapSucceeded(s state) bool { return s.bootstrapped || s.phase == cloudconfig.Succeeded }

func bootstrapStarted(s state) bool {
	return s.bootstrapped || s.phase != "" && s.phase != cloudconfig.NotStarted
}

func containerProvisionedCondition(s state, outcome plan.Outcome) metav1.Condition {
	const conditionType = infrav1.ContainerProvisionedCondition
	switch {
	case s.LastFailure != nil && !s.running && !s.Gone: // a restart fails if the container stopped for its removal
		return conditions.False(conditionType, s.LastFailure.Reason, s.LastFailure.Message)
	case !s.Container.OK():
		return conditions.Unknown(conditionType, "ContainerEngineUnavailable", s.Container.Err)
	case s.Gone && s.Machine != nil && machines.Deleting(s.Machine):
		return conditions.False(conditionType, outcome.Reason, "its container was deleted"+goneClause)
	case !s.running:
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	}
	message := "" // no other condition shows these two problems of a joined node
	if s.LastFailure != nil && s.AddonSource != nil {
		message = s.LastFailure.Message
	} else if outcome.Kind == plan.Blocked && s.Machine != nil && machines.Deleting(s.Machine) {
		message = outcome.Message
	}
	return conditions.True(conditionType, clusterv1.ProvisionedReason, message)
}

func imagesReadyCondition(s state, outcome plan.Outcome) metav1.Condition {
	const conditionType = infrav1.PreLoadedImagesReadyCondition
	switch {
	case bootstrapStarted(s) || (s.LoadedImages.OK() && s.Boot.Value.Ready && len(missingImages(s)) == 0):
		return conditions.True(conditionType, clusterv1.ReadyReason, "")
	case s.LastFailure != nil && s.Boot.Value.Ready:
		return conditions.False(conditionType, s.LastFailure.Reason, s.LastFailure.Message)
	default:
		return conditions.False(conditionType, infrav1.WaitingForPreloadedImagesReason, outcome.Message)
	}
}

func bootstrapCompletedCondition(s state, outcome plan.Outcome) metav1.Condition {
	const conditionType = infrav1.BootstrapCompletedCondition
	switch {
	case bootstrapSucceeded(s):
		return conditions.True(conditionType, infrav1.CompletedReason, skippedSummary(s))
	case !s.running:
		return conditions.False(conditionType, infrav1.WaitingForContainerReason, "")
	case s.phase == cloudconfig.Failed:
		return conditions.False(conditionType, infrav1.FailedReason, strings.TrimSpace(outcome.Message+"\n"+s.Bootstrap.Value.Output))
	case bootstrapNeverStarts(s):
		return conditions.False(conditionType, infrav1.FailedReason, fmt.Sprintf("Machine %s was deleted before its bootstrap started", s.Machine.Name))
	case s.LastFailure != nil && s.DockerMachine.DeletionTimestamp == nil:
		return conditions.False(conditionType, s.LastFailure.Reason, s.LastFailure.Message)
	default:
		return conditions.False(conditionType, outcome.Reason, outcome.Message)
	}
}

// bootstrapNeverStarts reports whether the bootstrap of a running container will never start because the Machine is
// terminating. Controllers that wait for a possible node can then continue. A node whose systemd has never answered
// counts as not started.
func bootstrapNeverStarts(s state) bool {
	if s.Machine == nil || !machines.Deleting(s.Machine) {
		return false
	}
	neverBooted := s.Boot.OK() && !s.Boot.At.IsZero() && s.Boot.Value == (containers.BootState{}) &&
		!ptr.Deref(s.DockerMachine.Status.Initialization.Provisioned, false)
	return neverBooted || s.phase == cloudconfig.NotStarted
}

// skippedSummary names the skipped parts of the bootstrap data. They are read once and then kept in the condition.
func skippedSummary(s state) string {
	completed := conditions.Find(s.DockerMachine.Status.Conditions, infrav1.BootstrapCompletedCondition)
	if completed != nil && completed.Status == metav1.ConditionTrue {
		return completed.Message
	}
	return s.Bootstrap.Value.SkippedSummary()
}
