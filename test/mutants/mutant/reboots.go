// SPDX-License-Identifier: Apache-2.0

package mutant

// rebootMutants are defects of the reboots and the maintenance of hosts.
var rebootMutants = []Mutant{
	{
		Name: "care-of-two-control-planes", Invariant: "one control plane is out of service at a time", Scenario: "maintenance of two control planes",
		Description: "a control plane that may be switched off counts while it still votes",
		File:        "internal/controllers/kubeadmcontrolplane/plan_hostcare.go",
		Old:         "problems := careBlockers(s, machine, record)",
		New:         "problems := quorumBlockers(s, machine)",
	},
	{
		Name: "care-without-quorum", Invariant: "etcd keeps its quorum", Scenario: "maintenance beside a stopped control plane",
		Description: "a host may stop while another member is down",
		File:        "internal/controllers/kubeadmcontrolplane/plan_hostcare.go",
		Old:         "return quorumBlockers(s, machine)",
		New:         "return nil",
	},
	{
		Name: "care-of-leader", Invariant: "the etcd leader hands over before its removal", Scenario: "maintenance of two control planes",
		Description: "the leader's host may stop",
		File:        "internal/controllers/kubeadmcontrolplane/plan_hostcare.go",
		Old:         "cmp.Or(moveLeader(s, machine), ",
		New:         "cmp.Or(",
	},
	{
		Name: "care-ignores-budget", Invariant: "a host is drained before it stops", Scenario: "reboots meet a budget and a long maintenance",
		Description: "a drain that a budget blocks counts as complete",
		File:        "internal/controllers/machine/plan_update.go",
		Old:         "switch node := s.Node.Value; {",
		New:         "switch node, done := s.Node.Value, done || s.Node.Value != nil && len(decided.Actions) == 0; {",
	},
	{
		Name: "care-keeps-cordon", Invariant: "the clusters converge", Scenario: "reboots meet a budget and a long maintenance",
		Description: "the cordon of a maintenance is never lifted",
		File:        "internal/controllers/machine/plan_update.go",
		Old:         "|| keepsCordon(s.Machine) {",
		New:         "|| keepsCordon(s.Machine) || s.Node.Value.Annotations[inplace.CordonAnnotation] == hostcare.MaintenanceReason {",
	},
	{
		Name: "care-is-remediated", Invariant: "health checks leave a host in maintenance alone", Scenario: "reboots meet a budget and a long maintenance",
		Description: "a host that is off for its maintenance fails its health check",
		File:        "internal/controllers/machinehealthcheck/plan_evaluate.go",
		Old:         "hostcare.RecordOf(machine).SuspendsRepair()",
		New:         "false",
	},
	{
		Name: "reboot-beside-maintenance", Invariant: "enough Machines stay available", Scenario: "reboots meet a budget and a long maintenance",
		Description: "a worker reboots while the other is in maintenance",
		File:        "internal/controllers/hostreboot/plan_run.go",
		Old:         "return overBudget(s, m)",
		New:         "return \"\"",
	},
	{
		Name: "reboot-repeated", Invariant: "one reboot for each request", Scenario: "reboots meet a budget and a long maintenance",
		Description: "a Machine does not record the request for which it has rebooted",
		File:        "internal/controllers/hostreboot/plan_reboot.go",
		Old:         "Run: m.record.Run, ",
		New:         "",
	},
	{
		Name: "reboot-after-failed-patch", Invariant: "a failure stops the reboots", Scenario: "a patch command fails",
		Description: "the result of the patch command is ignored",
		File:        "internal/controllers/hostreboot/plan_reboot.go",
		Old:         "return fail(s, m, fmt.Sprintf(\"the patch command failed on Host %s: %s\", m.host.Name, report.Problem))",
		New:         "",
	},
}
