// SPDX-License-Identifier: Apache-2.0

package core

import (
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// UnmetGoals lists the differences between the clusters and the requests of the user.
func (sim *Simulation) UnmetGoals() []string {
	cluster := sim.Find(ClusterKind, ClusterName)
	if cluster == nil {
		return sim.leftovers()
	}
	if cluster.GetDeletionTimestamp() != nil {
		return []string{"the Cluster is terminating"}
	}
	var problems []string
	add := func(format string, arguments ...any) { problems = append(problems, fmt.Sprintf(format, arguments...)) }
	if sim.Find(SecretKind, credentials.KubeconfigSecretName(ClusterName)) == nil {
		add("the kubeconfig is missing")
	}
	controlPlane, deployment := sim.Find(ControlPlaneKind, ControlPlaneName), sim.Find(DeploymentKind, WorkersName)
	if controlPlane == nil || deployment == nil {
		return []string{"the object of the control plane or of the workers is missing"}
	}
	for _, object := range []*unstructured.Unstructured{cluster, controlPlane, deployment} {
		if status, message := Condition(object, clusterv1.AvailableCondition); status != "True" {
			add("%s is not Available: %s", KindAndName(object), message)
		}
	}
	if sim.OfClass {
		problems = append(problems, sim.unmetClassGoals(cluster, deployment)...)
	}
	problems = append(problems, sim.unmetRotationGoals(cluster)...)
	for _, unmet := range sim.Hooks.UnmetGoals {
		problems = append(problems, unmet(cluster)...)
	}
	expected := int64(0)
	for _, set := range []struct {
		owner    *unstructured.Unstructured
		machines []*clusterv1.Machine
		version  []string
	}{
		{controlPlane, sim.Invariants.Machines(func(m *clusterv1.Machine) bool { return metav1.IsControlledBy(m, controlPlane) }), []string{"spec", "version"}},
		{deployment, sim.Invariants.machinesOfDeployment(deployment.GetUID()), []string{"spec", "template", "spec", "version"}},
	} {
		replicas, _, _ := unstructured.NestedInt64(set.owner.Object, "spec", "replicas")
		version, _, _ := unstructured.NestedString(set.owner.Object, set.version...)
		expected += replicas
		if int64(len(set.machines)) != replicas {
			add("%s has %d of %d Machines", KindAndName(set.owner), len(set.machines), replicas)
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
func (sim *Simulation) machineProblem(machine *clusterv1.Machine, version string) string {
	i := sim.InstanceOfMachine(machine.Name)
	switch {
	case machine.DeletionTimestamp != nil:
		return "it is terminating"
	case machine.Spec.Version != version:
		return fmt.Sprintf("its version is %s, want %s", machine.Spec.Version, version)
	case i == nil || !i.Running || !i.Registered:
		return "its host has not joined"
	case sim.Workload.Node(i) == nil || nodeReadyStatus(sim.Workload.Node(i)) != "True":
		return "its Node is not ready"
	case i.ControlPlane && !sim.Workload.hasVoter(i):
		return "it has no voting etcd member"
	}
	return ""
}

// countMismatches compares the number of objects of each kind with the number of Machines, of which
// pooled share the KubeadmConfig of their pool.
func (sim *Simulation) countMismatches(machines, pooled int) []string {
	var problems []string
	count := func(what string, have int) {
		if have != machines {
			problems = append(problems, fmt.Sprintf("%d %s for %d Machines", have, what, machines))
		}
	}
	count("Machines", len(sim.Store.All(MachineKind.GroupKind())))
	count("infrastructure machines", len(sim.Store.All(sim.infraMachineKind().GroupKind())))
	count("KubeadmConfigs", len(sim.Store.All(KubeadmConfigKind.GroupKind()))-len(sim.Store.All(poolKind.GroupKind()))+pooled)
	count("instances", len(sim.Cloud.RunningInstances(func(*Instance) bool { return true })))
	count("Nodes", len(sim.Workload.Store.All(NodeKind.GroupKind())))
	controlPlanes := len(sim.Cloud.RunningInstances(func(i *Instance) bool { return i.ControlPlane }))
	if len(sim.Workload.Etcd.Members) != controlPlanes {
		problems = append(problems, fmt.Sprintf("%d etcd members on %d hosts", len(sim.Workload.Etcd.Members), controlPlanes))
	}
	for _, secret := range sim.Workload.Store.All(SecretKind.GroupKind()) {
		if strings.HasPrefix(secret.GetName(), "bootstrap-token-") && !isPoolToken(secret) {
			problems = append(problems, "a bootstrap token remains")
		}
	}
	return problems
}

// leftovers lists everything that remains of a deleted Cluster.
func (sim *Simulation) leftovers() []string {
	var left []string
	for _, kind := range sim.Store.Kinds() {
		if !strings.HasSuffix(kind.Group, "cluster.x-k8s.io") || strings.HasSuffix(kind.Kind, "Template") || kind.Kind == clusterv1.ClusterClassKind ||
			kind.Kind == runtimev1.ExtensionConfigKind {
			continue
		}
		for _, object := range sim.Store.All(kind) {
			left = append(left, KindAndName(object)+" remains")
		}
	}
	for _, i := range sim.Cloud.RunningInstances(func(*Instance) bool { return true }) {
		left = append(left, "instance "+i.Name+" remains")
	}
	return left
}

const (
	// settledFor is how long the goals must be met before the clusters count as settled.
	settledFor = 2 * time.Minute
	// quietPeriod is how long a settled simulation is checked for writes.
	quietPeriod = 20 * time.Minute
)

// runUntilSettled runs until the goals have been met for settledFor. It returns false if that does not
// happen before end.
func (sim *Simulation) runUntilSettled(end time.Time) bool {
	since := time.Time{}
	for sim.Violation == nil && sim.Now.Before(end) {
		sim.RunUntil(sim.Now.Add(10 * time.Second))
		switch {
		case len(sim.UnmetGoals()) > 0:
			since = time.Time{}
		case since.IsZero():
			since = sim.Now
		case sim.Now.Sub(since) >= settledFor:
			return true
		}
	}
	return false
}

// checkSettles runs until the goals are met, and reports whether that was in time.
func (sim *Simulation) checkSettles(longest time.Duration) bool {
	if !sim.runUntilSettled(sim.Now.Add(longest)) {
		sim.ReportViolation(InvariantConvergence, "%s after the last fault: %s%s", longest, strings.Join(sim.UnmetGoals(), "; "), sim.ConditionMessages())
		return false
	}
	return true
}

// CheckConvergence ends a run: without further faults, the goals must be met, and then the controllers
// must stop writing.
func (sim *Simulation) CheckConvergence(longest time.Duration) {
	if !sim.checkSettles(longest) {
		return
	}
	before := map[string]int{}
	for kind, changes := range sim.History {
		before[kind.Kind] = len(changes)
	}
	writes, requests := sim.Writes, sim.WriteRequests
	sim.RunUntil(sim.Now.Add(quietPeriod))
	if sim.Writes == writes {
		if sim.WriteRequests > requests {
			sim.ReportViolation(InvariantNoIdleWrites, "%d write requests that change nothing", sim.WriteRequests-requests)
		}
		return
	}
	var what []string
	for kind, changes := range sim.History {
		for _, change := range changes[before[kind.Kind]:] {
			what = append(what, fmt.Sprintf("%s %s at %s", kind.Kind, change.key.Name, change.At.Sub(sim.startedAt).Truncate(time.Second)))
		}
	}
	slices.Sort(what)
	sim.ReportViolation(InvariantNoIdleWrites, "%d writes: %s", len(what), strings.Join(what[:min(len(what), 8)], "; "))
}

// ConditionMessages returns the messages of all conditions, to explain a run that does not converge.
func (sim *Simulation) ConditionMessages() string {
	var messages strings.Builder
	for _, kind := range sim.Store.Kinds() {
		for _, object := range sim.Store.All(kind) {
			if !strings.HasSuffix(kind.Group, "cluster.x-k8s.io") && kind.Group != hosts.HostKind.Group {
				continue
			}
			list, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
			for _, element := range list {
				fields, _ := element.(map[string]any)
				if message, _ := fields["message"].(string); message != "" {
					fmt.Fprintf(&messages, "\n    %s: %v=%v %v: %s", KindAndName(object), fields["type"], fields["status"], fields["reason"], message)
				}
			}
		}
	}
	return messages.String()
}
