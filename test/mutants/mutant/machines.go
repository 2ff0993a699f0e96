// SPDX-License-Identifier: Apache-2.0

package mutant

// Machines and their bootstrap data.
var machineMutants = []Mutant{
	{
		Name: "no-drain", Invariant: "Pods are evicted before their host is deleted", Step: "deletes a worker Machine", Scenario: "worker lifecycle",
		Description: "the host of a Machine is deleted without a drain",
		File:        "internal/controllers/machine/plan_deletion.go",
		Old:         "waitForPreDrainHooks, drainNode, waitForVolumeDetach,",
		New:         "waitForPreDrainHooks,",
	},
	{
		Name: "no-cordon", Invariant: "the clusters converge", Step: "deletes a worker Machine", Scenario: "worker lifecycle",
		Description: "Pods are evicted from a Node that is not cordoned",
		File:        "internal/controllers/machine/plan_drain.go",
		Old:         "case !node.Spec.Unschedulable:",
		New:         "case !node.Spec.Unschedulable && node.Name == \"\":",
	},
	{
		Name: "hooks-ignored", Invariant: "an etcd member is removed before its host", Step: "deletes a control plane Machine", Scenario: "two deleted control plane Machines",
		Description: "the host of a Machine is deleted in spite of pre-terminate hooks",
		File:        "internal/controllers/machine/plan_deletion.go",
		Old:         "waitForVolumeDetach, removeControlPlaneHook, waitForPreTerminateHooks,",
		New:         "waitForVolumeDetach, removeControlPlaneHook,",
	},
	{
		Name: "host-not-deleted", Invariant: "plans follow the plan rules", Step: "deletes a worker Machine", Scenario: "worker lifecycle",
		Description: "a deleted Machine leaves its host",
		File:        "internal/controllers/machine/plan_deletion.go",
		Old:         "deleteInfrastructure, deleteBootstrapConfig, deleteNode,",
		New:         "deleteBootstrapConfig, deleteNode,",
	},
	{
		Name: "node-not-deleted", Invariant: "a deleted Machine leaves nothing behind", Step: "deletes a worker Machine", Scenario: "worker lifecycle",
		Description: "a deleted Machine leaves its Node",
		File:        "internal/controllers/machine/plan_deletion.go",
		Old:         "deleteBootstrapConfig, deleteNode,\n",
		New:         "deleteBootstrapConfig,\n",
	},
	{
		Name: "machine-finalizer-kept", Invariant: "the clusters converge", Step: "deletes a worker Machine", Scenario: "worker lifecycle",
		Description: "a Machine whose host is gone keeps its finalizer",
		File:        "internal/controllers/machine/plan_deletion.go",
		Old:         "lifecycle.Finish(kind, s.Machine, clusterv1.MachineFinalizer,",
		New:         "lifecycle.Finish(kind, s.Machine, \"mutant\",",
	},
	{
		Name: "drain-without-start", Seed: 54, Invariant: "no controller panics", Step: "cordons a worker", Scenario: "deletion of a cordoned worker",
		Description: "a drain reads its start time before it is recorded",
		File:        "internal/controllers/machine/state.go",
		Old:         "if machine.Status.Deletion != nil {",
		New:         "if machine.Status.Deletion != nil || snapshot.Drain.Value != nil && len(snapshot.Drain.Value.Pods) > 0 {",
	},
	{
		Name: "token-not-deleted", Invariant: "the clusters converge", Step: "scales the workers", Scenario: "worker lifecycle",
		Description: "the bootstrap token of a joined Machine is not deleted",
		File:        "internal/controllers/kubeadmconfig/plan.go",
		Old:         "return removeToken(s, plan.Converge(\"NodeJoined\"))",
		New:         "return plan.Converge(\"NodeJoined\")",
	},
	{
		Name: "token-exposed", Invariant: "no secret is exposed", Step: "scales the workers", Scenario: "worker lifecycle",
		Description: "the reason of an action, which becomes an event, contains the bootstrap token",
		File:        "internal/controllers/kubeadmconfig/plan_data.go",
		Old:         "Reason: ownerName(s) + \" boots from it\"})",
		New:         "Reason: ownerName(s) + \" joins with \" + token.Value()})",
	},
	{
		Name: "bootstrap-data-exposed", Invariant: "no secret is exposed", Step: "scales the workers", Scenario: "worker lifecycle",
		Description: "the message of the status contains the bootstrap data",
		File:        "internal/controllers/kubeadmconfig/plan_data.go",
		Old:         "return plan.Act(\"CreatingDataSecret\", \"\",",
		New:         "return plan.Act(\"CreatingDataSecret\", string(rendered.Data),",
	},
}
