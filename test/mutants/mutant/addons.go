// SPDX-License-Identifier: Apache-2.0

package mutant

// addonMutants are defects of the add-ons and of the spreading of DNS.
var addonMutants = []Mutant{
	{
		Name: "addon-stays-stopped", Invariant: "the clusters converge", Scenario: "storage is damaged, and disabled with a volume",
		Description: "an add-on without replicas does not return",
		File:        "internal/controllers/clusteraddons/plan_objects.go",
		Old:         "range a.Stopped",
		New:         "range a.Stopped[:0]",
	},
	{
		Name: "addon-deletes-copy", Invariant: "add-ons leave the user's objects alone", Scenario: "storage is damaged, and disabled with a volume",
		Description: "the label alone marks an object of an add-on",
		File:        "internal/controllers/clusteraddons/observe.go",
		Old:         "strings.HasPrefix(object.Annotations[revisionAnnotation], identity(&object))",
		New:         "true",
	},
	{
		Name: "addon-leaves-volumes", Invariant: "storage stays while it has volumes", Scenario: "storage is damaged, and disabled with a volume",
		Description: "storage is removed although volumes need it",
		File:        "internal/controllers/clusteraddons/plan.go",
		Old:         "!selected && found.HasVolumes",
		New:         "false && found.HasVolumes",
	},
	{
		Name: "addon-report-has-time", Invariant: "settled clusters cause no writes", Scenario: "storage is damaged, and disabled with a volume",
		Description: "the report changes with each check",
		File:        "internal/controllers/clusteraddons/plan.go",
		Old:         "\"it serves existing volumes, and is not the default for new ones\"",
		New:         "s.Now.Format(\"15:04\")",
	},
	{
		Name: "dns-not-spread", Invariant: "the clusters converge", Scenario: "storage is damaged, and disabled with a volume",
		Description: "the Pods of CoreDNS stay on the first Node",
		File:        "internal/controllers/dnsspread/plan.go",
		Old:         "case choice == \"\":",
		New:         "case true:",
	},
	{
		Name: "dns-evicted-without-end", Invariant: "the spreading of DNS gives up", Scenario: "the Node with all Pods of CoreDNS is drained",
		Description: "the attempts to spread DNS are not counted",
		File:        "internal/controllers/dnsspread/plan.go",
		Old:         "past.Nodes != choice",
		New:         "true",
	},
	{
		Name: "dns-drained-at-once", Invariant: "DNS keeps a serving Pod", Scenario: "the Node with all Pods of CoreDNS is drained",
		Description: "a drain evicts all Pods of CoreDNS together",
		File:        "internal/controllers/machine/plan_drain.go",
		Old:         "pods.spareLastDNS(s)",
		New:         "",
	},
}
