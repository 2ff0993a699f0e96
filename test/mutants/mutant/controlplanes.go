// SPDX-License-Identifier: Apache-2.0

package mutant

// Control planes and their etcd members.
var controlPlaneMutants = []Mutant{
	{
		Name: "first-machine-replaced", Invariant: "kubeadm init runs once", Scenario: "upgrade of the first Machine before its cluster answers",
		Description: "the first Machine counts as empty until its cluster answers",
		File:        "internal/controllers/kubeadmcontrolplane/state.go",
		Old:         "slices.ContainsFunc(s.all, s.mayInitialize)",
		New:         "false",
	},
	{
		Name: "abandoned-cluster-recorded", Invariant: "an etcd member is removed before its host",
		Scenario:    "deletion of a first Machine that the cloud has not reported",
		Description: "the initialization on a host that is being deleted is recorded",
		File:        "internal/controllers/kubeadmcontrolplane/observe_workload.go",
		Old:         "!isAbandoned(*s)",
		New:         "true",
	},
	{
		Name: "unreachable-etcd-ignored", Invariant: "an etcd member is removed before its host", Step: "deletes a control plane Machine", Scenario: "Machine deletion while unreachable",
		Description: "while etcd is unreachable, Machines count as having no member",
		File:        "internal/controllers/kubeadmcontrolplane/state.go",
		Old:         "case !s.Etcd.OK():\n\t\tmachine.noMember = false\n",
		New:         "case !s.Etcd.OK():\n\t\tmachine.noMember = true\n",
	},
	{
		Name: "host-deleted-before-member", Invariant: "plans follow the plan rules", Step: "deletes a control plane Machine", Scenario: "two deleted control plane Machines",
		Description: "the host of a terminating Machine is deleted while it is an etcd member",
		File:        "internal/controllers/kubeadmcontrolplane/plan_hooks.go",
		Old:         "keep its quorum even with another unhealthy voter\"\n\tdefault:\n\t\treturn \"\"",
		New:         "keep its quorum even with another unhealthy voter\"\n\tdefault:\n\t\treturn \"it is being deleted\"",
	},
	{
		Name: "leader-removed", Invariant: "the etcd leader hands over before its removal", Step: "upgrades the control plane", Scenario: "etcd member that never starts",
		Description: "the etcd leader is removed without handing over",
		File:        "internal/controllers/kubeadmcontrolplane/plan_hooks.go",
		Old:         "if !known || leader.ID != member.ID ||",
		New:         "if !known || leader.ID != 0 ||",
	},
	{
		Name: "member-removed-too-early", Invariant: "one etcd membership change at a time", Step: "upgrades", Scenario: "Machine deletion while a learner catches up",
		Description: "a member is removed before its successor is promoted",
		File:        "internal/controllers/kubeadmcontrolplane/plan_hooks.go",
		Old:         "pending := pendingJoins(s); len(pending) > 0 {",
		New:         "pending := pendingJoins(s); len(pending) > 1000 {",
	},
	{
		Name: "parallel-joins", Invariant: "one etcd membership change at a time", Step: "scales the control plane", Scenario: "control plane scale-up",
		Description: "all new Machines of a control plane join at the same time",
		File:        "internal/controllers/kubeadmcontrolplane/plan_machines.go",
		Old:         "if joins {\n\t\tannotations = withAnnotation(annotations, bootstrapv1.HoldJoinAnnotation, \"\")\n\t}",
		New:         "",
	},
	{
		Name: "joining-member-removed", Invariant: "a joining etcd member is kept", Step: "scales the control plane", Scenario: "control plane scale-up",
		Description: "members without a Node are removed although they may be joining",
		File:        "internal/controllers/kubeadmcontrolplane/plan_etcd.go",
		Old:         "belongs || machine.mayStillJoin && mayBelongTo(s, machine, member) {",
		New:         "belongs {",
	},
	{
		Name: "control-plane-surge", Invariant: "plans follow the plan rules", Step: "upgrades", Scenario: "two deleted control plane Machines",
		Description: "a control plane rollout creates one Machine more than maxSurge permits",
		File:        "internal/controllers/kubeadmcontrolplane/plan_scale.go",
		Old:         "room := creatableMachines(s)\n",
		New:         "room := creatableMachines(s) + 1\n",
	},
	{
		Name: "parallel-first-machines", Invariant: "plans follow the plan rules", Scenario: "cluster creation",
		Description: "several Machines are created before the control plane is initialized",
		File:        "internal/controllers/kubeadmcontrolplane/plan_scale.go",
		Old:         "return new(createMachines(s, 1))",
		New:         "return new(createMachines(s, s.replicas))",
	},
	{
		Name: "scales-down-while-unhealthy", Invariant: "plans follow the plan rules", Step: "upgrades", Scenario: "scale-down while a host is stopped",
		Description: "a control plane scales down although other Machines are unhealthy",
		File:        "internal/controllers/kubeadmcontrolplane/plan_scale.go",
		Old:         "if problems := removalBlockers(s, machine); len(problems) > 0 {",
		New:         "if problems := removalBlockers(s, machine); len(problems) > 1000 {",
	},
	{
		Name: "unsafe-remediation", Invariant: "plans follow the plan rules", Step: "requests the remediation", Scenario: "remediation of the only control plane Machine",
		Description: "a failed Machine is replaced regardless of the quorum and of other changes in progress",
		File:        "internal/controllers/kubeadmcontrolplane/plan_remediation.go",
		Old:         "checks := remediationChecks\n",
		New:         "checks := remediationChecks[:checksBeforeInitialized]\n",
	},
	{
		Name: "control-plane-before-workers", Invariant: "plans follow the plan rules", Step: "deletes all manifests", Scenario: "deletion of all manifests at once",
		Description: "a terminating control plane does not wait for the workers",
		File:        "internal/controllers/kubeadmcontrolplane/plan.go",
		Old:         "if len(s.Workers) > 0 {",
		New:         "if len(s.Workers) > 1000 {",
	},
	{
		Name: "authority-replaced", Seed: 9, Invariant: "certificate authorities are kept", Step: "deletes a certificate authority", Scenario: "lost certificate authority",
		Description: "the key pair of a running cluster is overwritten",
		File:        "internal/controllers/kubeadmcontrolplane/plan_credentials.go",
		Old:         "return len(s.Machines) == 0 && len(s.Orphans) == 0 && !recordedInitialized(s) && !hasJoinedMachines(s)",
		New:         "return true",
	},
	{
		Name: "no-control-plane-rollout", Invariant: "a run without faults needs no action", Step: "upgrades the control plane",
		Scenario:    "upgrade of control plane and workers at once",
		Description: "a complete control plane does not replace outdated Machines",
		File:        "internal/controllers/kubeadmcontrolplane/plan_scale.go",
		Old:         "rollout := missing == 0 && s.maxSurge > 0 && len(s.outdated) > 0",
		New:         "rollout := missing == 0 && s.maxSurge > 1 && len(s.outdated) > 0",
	},
}
