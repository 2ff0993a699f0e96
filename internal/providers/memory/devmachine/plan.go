// SPDX-License-Identifier: Apache-2.0

package devmachine

import (
	"fmt"
	"hash/fnv"
	"slices"
	"strconv"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
	"github.com/slipway-project/slipway/internal/providers/memory/operations"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

const name = "devmachine"

var kind = infrav1.GroupVersion.WithKind(infrav1.DevMachineKind)

// Plan returns the plan for a DevMachine.
func Plan(s Snapshot) plan.Plan[infrav1.DevMachineStatus] {
	decision := decide(s)
	if delaysStatus(s, decision.Outcome) {
		// Short waits are not reported. Their status updates would be most of the cost of a machine.
		decision.Recheck = plan.Earliest(decision.Recheck, lifecycle.Created(s.DevMachine).Add(statusDelay))
		return plan.New(decision, s.DevMachine.Status)
	}
	return plan.New(decision, status(s, decision.Outcome))
}

// statusDelay is the age at which a machine starts to report missing prerequisites.
const statusDelay = 3 * time.Second

func delaysStatus(s Snapshot, outcome plan.Outcome) bool {
	return len(s.DevMachine.Status.Conditions) == 0 && outcome.Reason != clusterv1.PausedReason && s.LastFailure == nil &&
		s.DevMachine.DeletionTimestamp == nil && (outcome.Kind == plan.Acting || outcome.Kind == plan.Waiting) &&
		s.Now.Sub(lifecycle.Created(s.DevMachine).Time) < statusDelay
}

func decide(s Snapshot) plan.Decision {
	if paused, why := lifecycle.Paused(s.Cluster, s.DevMachine); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.DevMachine.DeletionTimestamp != nil {
		return planDeletion(s)
	}
	switch {
	case s.Machine == nil:
		return plan.Wait("WaitingForMachine", "no Machine owns this DevMachine "+lifecycle.Yet(s.DevMachine.Spec.ProviderID != ""))
	case s.Machine.DeletionTimestamp != nil:
		return plan.Wait(clusterv1.DeletingReason, fmt.Sprintf("waiting for Machine %s, which is being deleted, to drain its Node", s.Machine.Name))
	case s.Cluster == nil:
		return lifecycle.WaitForCluster("WaitingForCluster", s.Machine.Spec.ClusterName, s.Machine, clusterv1.MachineFinalizer)
	case !ptr.Deref(s.Cluster.Status.Initialization.InfrastructureProvisioned, false):
		return plan.Wait(clusterv1.WaitingForClusterInfrastructureReadyReason, fmt.Sprintf("waiting for the infrastructure of Cluster %s", s.Cluster.Name))
	case hosts.BootstrapSecret(s.Machine, s.DevMachine) == "":
		return plan.Wait(clusterv1.WaitingForBootstrapDataReason, fmt.Sprintf("waiting for the bootstrap data of Machine %s", s.Machine.Name))
	case !s.Open:
		return plan.Wait("WaitingForEndpoint", fmt.Sprintf("waiting for this process to open the endpoint of Cluster %s", s.Cluster.Name))
	}
	return startComponents(s)
}

// startComponents starts the components that are due.
func startComponents(s Snapshot) plan.Decision {
	due, next, problem := dueComponents(s)
	if problem != "" {
		return plan.Block("InvalidStartupJitter", problem)
	}
	machine := operations.NewMachine(s.DevMachine.Name, lifecycle.FirstUID(s.DevMachine), s.Machine.Spec.Version)
	var actions []plan.Action
	if len(due) > 0 || s.State.Exists {
		if !slices.Contains(s.DevMachine.Finalizers, infrav1.DevMachineFinalizer) || s.DevMachine.Spec.ProviderID != machine.ProviderID {
			intent := plan.IntentFor(kind, s.DevMachine)
			intent.SetFinalizers([]string{infrav1.DevMachineFinalizer})
			intent.Object["spec"] = map[string]any{"providerID": machine.ProviderID}
			actions = append(actions, plan.Apply{Object: intent, Reason: "reserve the machine until the DevMachine is deleted"})
		}
	}
	if len(due) > 0 {
		actions = append(actions, plan.Operate{System: operations.System, Reason: "the components are due", NoEvent: true, Operation: operations.StartComponents{
			On: plan.RefTo(kind, s.DevMachine), Cluster: clusterKey(s), Machine: machine, Components: due, BootstrapSecret: hosts.BootstrapSecret(s.Machine, s.DevMachine),
		}})
	}
	switch {
	case len(actions) > 0:
		return plan.Act("Starting", "", actions...)
	case !next.IsZero():
		return plan.Wait("Starting", "the machine is starting, which takes as long as spec.backend.inMemory specifies").RecheckAt(next)
	default:
		return plan.Converge(clusterv1.ProvisionedReason)
	}
}

// dueComponents returns the components to start now, in order, and the time of the next one. Each
// starts after the previous one is ready, the first once there is bootstrap data.
func dueComponents(s Snapshot) (due []clusters.Component, next time.Time, problem string) {
	start := bootstrapDataSince(s)
	for _, component := range operations.ComponentsOf(machines.IsControlPlane(s.Machine)) {
		if since := s.State.ReadySince[component]; !since.IsZero() {
			start = since
			continue
		}
		duration, err := startupDuration(s.DevMachine, component)
		if err != nil {
			return nil, time.Time{}, err.Error()
		}
		start = start.Add(duration)
		if start.After(s.Now) {
			return due, start, ""
		}
		due = append(due, component)
		if duration > 0 {
			start = s.Now // it is ready only then
		}
	}
	return due, time.Time{}, ""
}

// bootstrapDataSince returns since when there has been bootstrap data, or else the creation time.
func bootstrapDataSince(s Snapshot) time.Time {
	if condition := conditions.Find(s.Machine.Status.Conditions, clusterv1.BootstrapConfigReadyCondition); condition != nil && condition.Status == metav1.ConditionTrue {
		return condition.LastTransitionTime.Time
	}
	return lifecycle.Created(s.DevMachine).Time
}

// startupDuration returns how long a component of a machine takes to start.
func startupDuration(machine *infrav1.DevMachine, component clusters.Component) (time.Duration, error) {
	backend := machine.Spec.Backend.InMemory
	spec := map[clusters.Component]*infrav1.InMemoryComponentSpec{
		clusters.VM: backend.VM, clusters.Node: backend.Node, clusters.Etcd: backend.Etcd, clusters.APIServer: backend.APIServer,
	}[component]
	if spec == nil {
		return 0, nil
	}
	duration := spec.Provisioning.StartupDuration.Duration
	if spec.Provisioning.StartupJitter == "" {
		return duration, nil
	}
	jitter, err := strconv.ParseFloat(spec.Provisioning.StartupJitter, 64)
	if err != nil || jitter < 0 || jitter > 1000 {
		return 0, fmt.Errorf("spec.backend.inMemory.%s.provisioning.startupJitter %q is not a number of 0 or more, such as \"0.2\"", component, spec.Provisioning.StartupJitter)
	}
	return duration + time.Duration(float64(duration)*jitter*jitterFraction(lifecycle.FirstUID(machine), component)), nil
}

// jitterFraction returns a number between 0 and 1, always the same one for a component of a machine.
func jitterFraction(uid types.UID, component clusters.Component) float64 {
	sum := fnv.New32a()
	_, _ = sum.Write([]byte(string(uid) + string(component)))
	return float64(sum.Sum32()) / (1 << 32)
}

func clusterKey(s Snapshot) types.NamespacedName {
	return types.NamespacedName{Namespace: s.DevMachine.Namespace, Name: s.Machine.Spec.ClusterName}
}

func planDeletion(s Snapshot) plan.Decision {
	decision := lifecycle.Finish(kind, s.DevMachine, infrav1.DevMachineFinalizer, "the machine is stopped")
	uid := lifecycle.FirstUID(s.DevMachine)
	exists := s.State.Exists && s.State.UID == uid
	// If this process does not serve the cluster yet, the machine may exist.
	unknown := !s.Open && s.Machine != nil && s.Cluster != nil
	if decision.Outcome.Kind == plan.Acting && (exists || unknown) {
		decision.Actions = slices.Insert(decision.Actions, 0, plan.Action(plan.Operate{
			System: operations.System, Reason: "the DevMachine is being deleted",
			Operation: operations.StopMachine{On: plan.RefTo(kind, s.DevMachine), Cluster: clusterKey(s), Name: s.DevMachine.Name, UID: uid},
		}))
	}
	return decision
}
