// SPDX-License-Identifier: Apache-2.0

package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// unmetGoals lists the differences between the clusters and the requests of the user.
func (sim *simulation) unmetGoals() []string {
	cluster := sim.find(clusterKind, clusterName)
	if cluster == nil {
		return sim.leftovers()
	}
	if cluster.GetDeletionTimestamp() != nil {
		return []string{"the Cluster is terminating"}
	}
	var problems []string
	add := func(format string, arguments ...any) { problems = append(problems, fmt.Sprintf(format, arguments...)) }
	if sim.find(secretKind, credentials.KubeconfigSecretName(clusterName)) == nil {
		add("the kubeconfig is missing")
	}
	controlPlane, deployment := sim.find(controlPlaneKind, controlPlaneName), sim.find(deploymentKind, workersName)
	if controlPlane == nil || deployment == nil {
		return []string{"the object of the control plane or of the workers is missing"}
	}
	for _, object := range []*unstructured.Unstructured{cluster, controlPlane, deployment} {
		if status, message := condition(object, clusterv1.AvailableCondition); status != "True" {
			add("%s is not Available: %s", kindAndName(object), message)
		}
	}
	if sim.ofClass {
		problems = append(problems, sim.unmetClassGoals(cluster, deployment)...)
	}
	problems = append(problems, sim.unmetRotationGoals(cluster)...)
	problems = append(problems, sim.recovery.unmetGoals(cluster)...)
	problems = append(problems, sim.updates.unmetGoals()...)
	problems = append(problems, sim.mixed.unmetGoals(cluster)...)
	problems = append(problems, sim.disks.unmetGoals()...)
	expected := int64(0)
	for _, set := range []struct {
		owner    *unstructured.Unstructured
		machines []*clusterv1.Machine
		version  []string
	}{
		{controlPlane, sim.invariants.machines(func(m *clusterv1.Machine) bool { return metav1.IsControlledBy(m, controlPlane) }), []string{"spec", "version"}},
		{deployment, sim.invariants.machinesOfDeployment(deployment.GetUID()), []string{"spec", "template", "spec", "version"}},
	} {
		replicas, _, _ := unstructured.NestedInt64(set.owner.Object, "spec", "replicas")
		version, _, _ := unstructured.NestedString(set.owner.Object, set.version...)
		expected += replicas
		if int64(len(set.machines)) != replicas {
			add("%s has %d of %d Machines", kindAndName(set.owner), len(set.machines), replicas)
		}
		for _, machine := range set.machines {
			if why := sim.machineProblem(machine, version); why != "" {
				add("Machine %s: %s", machine.Name, why)
			}
		}
	}
	pooled, poolProblems := sim.unmetPoolGoals()
	return slices.Concat(problems, poolProblems, sim.countMismatches(int(expected)+pooled, pooled))
}

// machineProblem describes why a Machine is not ready, or returns "".
func (sim *simulation) machineProblem(machine *clusterv1.Machine, version string) string {
	i := sim.instanceOfMachine(machine.Name)
	switch {
	case machine.DeletionTimestamp != nil:
		return "it is terminating"
	case machine.Spec.Version != version:
		return fmt.Sprintf("its version is %s, want %s", machine.Spec.Version, version)
	case i == nil || !i.running || !i.registered:
		return "its host has not joined"
	case sim.workload.node(i) == nil || nodeReadyStatus(sim.workload.node(i)) != "True":
		return "its Node is not ready"
	case i.controlPlane && !sim.workload.hasVoter(i):
		return "it has no voting etcd member"
	}
	return ""
}

// countMismatches compares the number of objects of each kind with the number of Machines, of which
// pooled share the KubeadmConfig of their pool.
func (sim *simulation) countMismatches(machines, pooled int) []string {
	var problems []string
	count := func(what string, have int) {
		if have != machines {
			problems = append(problems, fmt.Sprintf("%d %s for %d Machines", have, what, machines))
		}
	}
	count("Machines", len(sim.store.All(machineKind.GroupKind())))
	count("infrastructure machines", len(sim.store.All(infraMachineKind.GroupKind())))
	count("KubeadmConfigs", len(sim.store.All(kubeadmConfigKind.GroupKind()))-len(sim.store.All(poolKind.GroupKind()))+pooled)
	count("instances", len(sim.cloud.runningInstances(func(*instance) bool { return true })))
	count("Nodes", len(sim.workload.store.All(nodeKind.GroupKind())))
	controlPlanes := len(sim.cloud.runningInstances(func(i *instance) bool { return i.controlPlane }))
	if len(sim.workload.etcd.Members) != controlPlanes {
		problems = append(problems, fmt.Sprintf("%d etcd members on %d hosts", len(sim.workload.etcd.Members), controlPlanes))
	}
	for _, secret := range sim.workload.store.All(secretKind.GroupKind()) {
		if strings.HasPrefix(secret.GetName(), "bootstrap-token-") && !isPoolToken(secret) {
			problems = append(problems, "a bootstrap token remains")
		}
	}
	return problems
}

// leftovers lists everything that remains of a deleted Cluster.
func (sim *simulation) leftovers() []string {
	var left []string
	for _, kind := range sim.store.Kinds() {
		if !strings.HasSuffix(kind.Group, "cluster.x-k8s.io") || strings.HasSuffix(kind.Kind, "Template") || kind.Kind == clusterv1.ClusterClassKind ||
			kind == extensionKind.GroupKind() {
			continue
		}
		for _, object := range sim.store.All(kind) {
			left = append(left, kindAndName(object)+" remains")
		}
	}
	for _, i := range sim.cloud.runningInstances(func(*instance) bool { return true }) {
		left = append(left, "instance "+i.name+" remains")
	}
	return left
}

// condition returns the status and the message of a condition.
func condition(object *unstructured.Unstructured, which string) (status, message string) {
	fields := conditionFields(object, which)
	if fields == nil {
		return "", "the condition is missing"
	}
	status, _ = fields["status"].(string)
	message, _ = fields["message"].(string)
	return status, message
}

func conditionFields(object *unstructured.Unstructured, which string) map[string]any {
	list, _ := statusOf(object)["conditions"].([]any)
	for _, element := range list {
		if fields, _ := element.(map[string]any); fields["type"] == which {
			return fields
		}
	}
	return nil
}

const (
	// settledFor is how long the goals must be met before the clusters count as settled.
	settledFor = 2 * time.Minute
	// quietPeriod is how long a settled simulation is checked for writes.
	quietPeriod = 20 * time.Minute
)

// runUntilSettled runs until the goals have been met for settledFor. It returns false if that does not
// happen before end.
func (sim *simulation) runUntilSettled(end time.Time) bool {
	since := time.Time{}
	for sim.violation == nil && sim.now.Before(end) {
		sim.runUntil(sim.now.Add(10 * time.Second))
		switch {
		case len(sim.unmetGoals()) > 0:
			since = time.Time{}
		case since.IsZero():
			since = sim.now
		case sim.now.Sub(since) >= settledFor:
			return true
		}
	}
	return false
}

// checkConvergence ends a run: without further faults, the goals must be met, and then the controllers
// must stop writing.
func (sim *simulation) checkConvergence(longest time.Duration) {
	if !sim.runUntilSettled(sim.now.Add(longest)) {
		sim.reportViolation(invariantConvergence, "%s after the last fault: %s%s", longest, strings.Join(sim.unmetGoals(), "; "), sim.conditionMessages())
		return
	}
	before := map[string]int{}
	for kind, changes := range sim.history {
		before[kind.Kind] = len(changes)
	}
	writes, requests := sim.writes, sim.writeRequests
	sim.runUntil(sim.now.Add(quietPeriod))
	if sim.writes == writes {
		if sim.writeRequests > requests {
			sim.reportViolation(invariantNoIdleWrites, "%d write requests that change nothing", sim.writeRequests-requests)
		}
		return
	}
	var what []string
	for kind, changes := range sim.history {
		for _, change := range changes[before[kind.Kind]:] {
			what = append(what, fmt.Sprintf("%s %s at %s", kind.Kind, change.key.Name, change.at.Sub(sim.startedAt).Truncate(time.Second)))
		}
	}
	slices.Sort(what)
	sim.reportViolation(invariantNoIdleWrites, "%d writes: %s", len(what), strings.Join(what[:min(len(what), 8)], "; "))
}

// conditionMessages returns the messages of all conditions, to explain a run that does not converge.
func (sim *simulation) conditionMessages() string {
	var messages strings.Builder
	for _, kind := range sim.store.Kinds() {
		for _, object := range sim.store.All(kind) {
			if !strings.HasSuffix(kind.Group, "cluster.x-k8s.io") && kind.Group != hosts.HostKind.Group {
				continue
			}
			list, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
			for _, element := range list {
				fields, _ := element.(map[string]any)
				if message, _ := fields["message"].(string); message != "" {
					fmt.Fprintf(&messages, "\n    %s: %v=%v %v: %s", kindAndName(object), fields["type"], fields["status"], fields["reason"], message)
				}
			}
		}
	}
	return messages.String()
}
