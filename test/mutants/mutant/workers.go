// SPDX-License-Identifier: Apache-2.0

package mutant

var workerMutants = []Mutant{
	{
		Name: "rollout-surge", Invariant: "no more Machines than replicas and surge", Step: "changes the template of the workers", Scenario: "worker lifecycle",
		Description: "a rollout of workers creates one Machine more than maxSurge permits",
		File:        "internal/model/machines/rollout.go",
		Old:         "return s.Replicas + s.MaxSurge\n",
		New:         "return s.Replicas + s.MaxSurge + 1\n",
	},
	{
		Name: "rollout-unavailable", Invariant: "enough Machines stay available", Step: "changes the template of the workers", Scenario: "worker lifecycle",
		Description: "a rollout of workers deletes one available Machine more than maxUnavailable permits",
		File:        "internal/model/machines/rollout.go",
		Old:         "return max(s.Replicas-s.MaxUnavailable, 0) }",
		New:         "return max(s.Replicas-s.MaxUnavailable-1, 0) }",
	},
	{
		Name: "rollout-does-not-wait", Seed: 81, Invariant: "plans follow the plan rules",
		Step: "changes the template of the workers", Scenario: "slow MachineSets during rollouts",
		Description: "a rollout continues before a MachineSet has observed its replicas",
		File:        "internal/model/machines/rollout.go",
		Old:         "return s.StaleStatus })",
		New:         "return s.StaleStatus && s.Machines < 0 })",
	},
	{
		Name: "one-too-many", Invariant: "plans follow the plan rules", Step: "scales the workers", Scenario: "worker lifecycle",
		Description: "a MachineSet creates one Machine too many",
		File:        "internal/controllers/machineset/plan.go",
		Old:         "creates, err := machineCreates(s, min(want-have, maxActions))",
		New:         "creates, err := machineCreates(s, min(want-have, maxActions)+1)",
	},
	{
		Name: "terminating-machine-replaced", Invariant: "plans follow the plan rules", Step: "deletes a worker Machine", Scenario: "worker lifecycle",
		Description: "a terminating Machine is replaced before it is gone",
		File:        "internal/controllers/machineset/plan.go",
		Old:         "have, want := len(s.owned), s.replicas",
		New:         "have, want := len(s.active), s.replicas",
	},
	{
		Name: "counts-by-labels", Invariant: "no more Machines than replicas and surge", Step: "removes a label", Scenario: "changed Machine labels",
		Description: "a MachineSet counts Machines by labels instead of controller references",
		File:        "internal/controllers/machineset/state.go",
		Old:         "machines.ControlledBy(snapshot.Machines, snapshot.MachineSet.UID)",
		New: "slices.DeleteFunc(machines.ControlledBy(snapshot.Machines, snapshot.MachineSet.UID), func(m *clusterv1.Machine) bool {\n" +
			"\t\t\treturn !matchesSelector(snapshot.MachineSet, m.Labels)\n\t\t})",
	},
	{
		Name: "creates-while-terminating", Invariant: "the clusters converge", Step: "deletes the Cluster", Scenario: "restarts during deletion",
		Description: "a terminating MachineSet replaces deleted Machines",
		File:        "internal/controllers/machineset/plan.go",
		Old:         "if s.MachineSet.DeletionTimestamp != nil {",
		New:         "if s.MachineSet.DeletionTimestamp != nil && len(s.owned) >= s.replicas {",
	},
	{
		Name: "no-preflight", Invariant: "versions stay within the supported skew", Step: "upgrades everything at once", Scenario: "upgrade of control plane and workers at once",
		Description: "workers are created without checking the version of the control plane",
		File:        "internal/controllers/machineset/plan.go",
		Old:         "if problem := preflight(s.Snapshot); problem != nil {",
		New:         "if problem := preflight(s.Snapshot); problem != nil && have > want {",
	},
	{
		Name: "delete-annotation-ignored", Invariant: "Machines with the delete annotation are deleted first", Step: "annotates a worker", Scenario: "worker lifecycle",
		Description: "the delete annotation of Machines is ignored",
		File:        "internal/model/machines/deletion_order.go",
		Old:         "return priority + annotated",
		New:         "return priority",
	},
	{
		Name: "machineset-without-owner", Invariant: "created objects have an owner", Step: "changes the template of the workers", Scenario: "worker lifecycle",
		Description: "a new MachineSet has no owner reference",
		File:        "internal/controllers/machinedeployment/plan_set.go",
		Old:         "OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Deployment, true)},",
		New:         "",
	},
	{
		Name: "machineset-finalizer-kept", Invariant: "the clusters converge", Step: "deletes the Cluster", Scenario: "restarts during deletion",
		Description: "a terminating MachineSet keeps its finalizer",
		File:        "internal/controllers/machineset/plan.go",
		Old:         "lifecycle.DeleteDependents(kind, s.MachineSet, clusterv1.MachineSetFinalizer,",
		New:         "lifecycle.DeleteDependents(kind, s.MachineSet, clusterv1.MachineFinalizer,",
	},
	{
		Name: "health-check-while-unreachable", Invariant: "no remediation while the cluster is unreachable", Step: "is unreachable", Scenario: "unreachable workload cluster",
		Description: "health checks use the last known state of an unreachable workload cluster",
		File:        "internal/controllers/machinehealthcheck/plan_precondition.go",
		Old:         "settled := s.Connection.ReachableSince.Add(reachableAfter)\n",
		New:         "settled := s.Connection.ReachableSince.Add(reachableAfter)\n\tif !s.Connection.LastSuccess.IsZero() {\n\t\treturn precondition{ok: true}\n\t}\n",
	},
	{
		Name: "no-remediation", Invariant: "the clusters converge", Step: "an instance of a worker dies", Scenario: "dead worker",
		Description: "unhealthy Machines are not marked for remediation",
		File:        "internal/controllers/machinehealthcheck/plan_conditions.go",
		Old:         "if !s.trigger.allowed {",
		New:         "if s.trigger.allowed {",
	},
}
