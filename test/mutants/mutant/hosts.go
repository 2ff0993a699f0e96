// SPDX-License-Identifier: Apache-2.0

package mutant

// hostMutants are defects of the provider for hosts.
var hostMutants = []Mutant{
	{
		Name: "host-claim-unconditional", Invariant: "one machine per host",
		Scenario:    "stale cache of Hosts with one free host",
		Description: "a claim replaces another that the cache does not show yet",
		File:        "internal/model/hosts/claims.go",
		Old:         `{Op: "test", Path: "/metadata/generation", Value: object.GetGeneration()},`,
		New:         "",
	},
	{
		Name: "host-claim-id-is-name", Invariant: "the host of a living machine is not cleaned or stopped",
		Scenario:    "two management clusters want the last host",
		Description: "machines of the same name in two management clusters use the same claim id",
		File:        "internal/model/hosts/claims.go",
		Old:         `fmt.Sprintf("%s.%d.%d", machine.UID, machine.Generation, now.Unix())`,
		New:         `fmt.Sprint(machine.Name)`,
	},
	{
		Name: "host-claim-id-reused", Invariant: "a claim has one bootstrap, on a clean host",
		Scenario:    "restore to before a claim",
		Description: "a restored machine uses the id of a claim that it made after the backup",
		File:        "internal/model/hosts/claims.go",
		Old:         "now.Unix())",
		New:         "0)",
	},
	{
		Name: "host-foreign-claim-ignored", Invariant: "the clusters converge",
		Scenario:    "two management clusters want the last host",
		Description: "a host with the claim of another management cluster is Available",
		File:        "internal/providers/hosts/host/status.go",
		Old:         "return hostsv1.HostForeign",
		New:         "return hostsv1.HostAvailable",
	},
	{
		Name: "host-unreachable-is-freed", Invariant: "a host that may run a node is not free",
		Scenario:    "deletion while the host is off",
		Description: "a released host that does not answer returns to the pool",
		File:        "internal/providers/hosts/host/plan.go",
		Old:         `return quarantine("the host could not be cleaned and may still run its node: "+problem.Error(), "it cannot be reached")`,
		New:         `return plan.Act("Releasing", "", hosts.SetClaim(s.Host, nil, "it cannot be reached"))`,
	},
	{
		Name: "host-unclean-is-freed", Invariant: "a host that may run a node is not free",
		Scenario:    "restore to before a quarantine",
		Description: "a host whose clean-up fails returns to the pool",
		File:        "internal/providers/hosts/host/plan.go",
		Old:         `return quarantine("the clean-up failed: "+failure.Message, "it cannot be cleaned")`,
		New:         `return plan.Act("Releasing", "", hosts.SetClaim(s.Host, nil, "it cannot be cleaned"))`,
	},
	{
		Name: "host-orphan-is-cleaned", Invariant: "the host of a living machine is not cleaned or stopped",
		Scenario:    "Hosts move before their machines",
		Description: "a Host whose machine has not been restored yet is cleaned",
		File:        "internal/providers/hosts/host/plan.go",
		Old:         "case claim.Phase == hostsv1.ClaimReleasing:\n\t\treturn planRelease(s)",
		New: "case claim.Phase == hostsv1.ClaimActive && s.Machine == nil:\n" +
			"return plan.Act(\"Releasing\", \"\", hosts.SetPhase(host, hostsv1.ClaimReleasing, \"\", \"it has no machine\"))\n" +
			"case claim.Phase == hostsv1.ClaimReleasing:\nreturn planRelease(s)",
	},
	{
		Name: "host-quarantine-ends", Invariant: "only a release ends a quarantine",
		Scenario:    "restore to before a quarantine",
		Description: "a quarantined host that answers again is cleaned, with the data that its administrator may need",
		File:        "internal/providers/hosts/host/plan.go",
		Old:         "operations.Do(operations.Stop{On: on(s)}, ",
		New:         `hosts.SetPhase(host, hostsv1.ClaimReleasing, "", `,
	},
	{
		Name: "host-released-too-early", Invariant: "the host of a living machine is not cleaned or stopped",
		Scenario:    "former leader in the middle of a claim",
		Description: "a machine releases an unusable Host before it is certain that it has not continued there",
		File:        "internal/providers/hosts/hostmachine/plan_claim.go",
		Old:         `setClaim(s, nil, "it chooses another Host"), hosts.SetPhase(s.Host, hostsv1.ClaimReleasing, "", why))`,
		New:         `hosts.SetPhase(s.Host, hostsv1.ClaimReleasing, "", why), setClaim(s, nil, "it chooses another Host"))`,
	},
	{
		Name: "host-status-trusted", Invariant: "a claim has one bootstrap, on a clean host",
		Scenario:    "old cluster since the last check",
		Description: "a machine relies on the last check of its Host",
		File:        "internal/providers/hosts/hostmachine/plan_claim.go",
		Old:         "return hosts.Errors(hosts.CheckFree(s.Host, *s.Facts, nil))",
		New:         `return ""`,
	},
}
