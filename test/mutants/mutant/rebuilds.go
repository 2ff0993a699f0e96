// SPDX-License-Identifier: Apache-2.0

package mutant

// rebuildMutants are defects of the rebuild of an etcd member.
var rebuildMutants = []Mutant{
	{
		Name: "rebuild-keeps-member", Invariant: "a member is removed before its data", Scenario: "a damaged member is rebuilt across a crash",
		Description: "a member loses its data and keeps its ID",
		File:        "internal/controllers/machineheal/plan_rebuild.go",
		Old:         "return s.changeMembers(m, \"remove\", listed.ID)",
		New:         "return s.operate(m, m, healing.Joining, \"set-aside\", fmt.Sprint(record.ID))",
	},
	{
		Name: "rebuild-without-majority", Invariant: "etcd keeps its quorum", Scenario: "a rebuild is requested while another member is off",
		Description: "a request for a rebuild skips its checks",
		File:        "internal/controllers/machineheal/state_etcd.go",
		Old:         "answer, cause := s.otherOperations()",
		New:         "if m.record().Force {\nreturn \"\"\n}\nanswer, cause := s.otherOperations()",
	},
	{
		Name: "rebuild-meets-rollout", Invariant: "a rebuild keeps its Machine", Scenario: "an upgrade begins during a rebuild",
		Description: "a Machine without a member counts as not joined during its rebuild",
		File:        "internal/controllers/kubeadmcontrolplane/plan_etcd.go",
		Old:         "record.Rebuilding()",
		New:         "false",
	},
}
