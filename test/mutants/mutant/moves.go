// SPDX-License-Identifier: Apache-2.0

package mutant

// moveMutants are defects of slipway move. Their names begin with "move-".
var moveMutants = []Mutant{
	{
		Name: "move-pause-not-awaited", Invariant: "only one management cluster acts",
		Scenario:    "stale Cluster in the source during an upgrade",
		Description: "a move does not wait until the source's controllers have seen the pause",
		File:        "internal/operations/move/pause.go",
		Old:         "if !pausing[keyOf(o).GroupKind] ||",
		New:         "if len(pausing) > 0 ||",
	},
	{
		Name: "move-copies-not-awaited", Invariant: "a move replaces and loses no machine",
		Scenario:    "stale Machines in the target",
		Description: "the target resumes a cluster before its controllers see the Machines",
		File:        "internal/operations/move/confirm.go",
		Old:         "confirmsCopy(o) && !reportsPause(copied) {",
		New:         "is(o, clusterKind) && !reportsPause(copied) {",
	},
	{
		Name: "move-block-ignored", Invariant: "only one management cluster acts",
		Scenario:    "provider blocks a move",
		Description: "a move ignores the annotation block-move",
		File:        "internal/operations/move/pause.go",
		Old:         "if hasAnnotation(o, clusterv1.BlockMoveAnnotation) {",
		New:         "if false {",
	},
	{
		Name: "move-name-not-fenced", Invariant: "only one management cluster acts",
		Scenario:    "GitOps tool during a move",
		Description: "the source accepts a moved Cluster again",
		File:        "internal/operations/move/pause.go",
		Old:         "m.Fence.Raise(ctx, clusterNames(jobs))",
		New:         "m.Fence.Raise(ctx, nil)",
	},
	{
		Name: "move-ends-pause", Invariant: "a paused cluster stays paused",
		Scenario:    "paused cluster moves and returns",
		Description: "the target resumes a Cluster that the user has paused",
		File:        "internal/operations/move/copy.go",
		Old:         "hold.Paused = wasPaused(o)",
		New:         "hold.Paused = false",
	},
	{
		Name: "move-rollback-after-commit", Invariant: "only one management cluster acts",
		Scenario:    "rollback after the release",
		Description: "a rollback resumes a cluster that the target has taken over",
		File:        "internal/operations/move/rollback.go",
		Old:         "case found.Phase != committed:",
		New:         "case found.Phase != removing:",
	},
	{
		Name: "move-takes-shared-templates", Invariant: "each cluster ends complete on one side",
		Scenario:    "clusters with the same templates move one by one",
		Description: "a move deletes the templates that another cluster in the source uses",
		File:        "internal/operations/move/units.go",
		Old:         "return g.unitOf[user] != u })",
		New:         "return g.unitOf[user] != u && !isTemplate(o) })",
	},
	{
		Name: "move-pool-trusts-cache", Invariant: "a move replaces and loses no machine",
		Scenario:    "stale hosts of a pool in the target",
		Description: "a pool replaces the hosts that its cache does not show yet",
		File:        "internal/providers/pools/observe.go",
		Old:         "range missing {",
		New:         "range missing[:0] {",
	},
	{
		Name: "move-forgets-origin", Invariant: "a move replaces and loses no machine",
		Scenario:    "provider blocks a move",
		Description: "copies lose the UIDs by which providers recognize their instances",
		File:        "internal/operations/move/copy.go",
		Old:         "annotate(created, clusterv1.OriginAnnotation, lifecycle.Origin(o))",
		New:         "",
	},
}
