// SPDX-License-Identifier: Apache-2.0

package mutant

// The engine, and packages that several controllers use.
var engineMutants = []Mutant{
	{
		Name: "block-not-published", Invariant: "a blocked controller needs action", Scenario: "lost certificate authority",
		Description: "a block is published as a wait",
		File:        "internal/engine/outcome.go",
		Old:         "outcomes.Blocked, o.Awaited,",
		New:         "outcomes.Waiting, o.Awaited,",
	},
	{
		Name: "block-not-read", Invariant: "a blocked controller needs action", Scenario: "lost certificate authority",
		Description: "the verdict ignores a block whose reason no table knows",
		File:        "internal/operations/inspection/diagnosis/outcomes.go",
		Old:         "o.State == outcomes.Blocked ||",
		New:         "o.State == outcomes.Blocked && slices.Contains(blockedReasons, o.Reason) ||",
	},
	{
		Name: "wait-needs-action", Invariant: "a run without faults needs no action", Scenario: "control plane scale-up",
		Description: "each wait is published as a block",
		File:        "internal/engine/outcome.go",
		Old:         "outcomes.New(r.name, outcomes.Waiting,",
		New:         "outcomes.New(r.name, outcomes.Blocked,",
	},
	{
		Name: "no-barrier", Invariant: "no object is created twice", Step: "stale because", Scenario: "stale Machine cache during a scale-up",
		Description: "a plan is made before the cache shows the writes of the previous one",
		File:        "internal/engine/reconciler.go",
		Old:         "if len(pending) > 0 {",
		New:         "if len(pending) > 1000 {",
	},
	{
		Name: "delete-without-uid", Invariant: "objects of others are left alone", Step: "arrive late", Scenario: "delayed delete requests",
		Description: "a delete has no UID precondition and may delete a later object of the same name",
		File:        "internal/engine/requests.go",
		Old:         "[]client.DeleteOption{only, client.PropagationPolicy(",
		New:         "[]client.DeleteOption{client.PropagationPolicy(",
	},
	{
		Name: "foreign-finalizers-removed", Invariant: "objects of others are left alone", Step: "adds a finalizer", Scenario: "Machine deletion blocked by a finalizer",
		Description: "the removal of our finalizer removes all finalizers",
		File:        "internal/model/plan/intent.go",
		Old:         "after := slices.DeleteFunc(slices.Clone(before), func(name string) bool { return name == finalizer })",
		New:         "after := []string{}",
	},
	{
		Name: "failure-not-retried", Invariant: "the clusters converge", Step: "requests time out, some", Scenario: "failing requests during worker creation",
		Seed:        777,
		Description: "a failed action is not retried until the next event",
		File:        "internal/engine/apply.go",
		Old:         "return r.recordFailure(key, state, decided, decided.actions[applied], err), nil",
		New:         "return reconcile.Result{}, nil",
	},
	{
		Name: "no-recheck", Invariant: "the clusters converge", Scenario: "dead worker",
		Description: "the recheck that a plan requests does not happen",
		File:        "internal/engine/apply.go",
		Old:         "if !decided.recheck.IsZero() {",
		New:         "if decided.recheck.IsZero() && !decided.recheck.IsZero() {",
	},
	{
		Name: "status-always-written", Invariant: "settled clusters cause no writes", Scenario: "worker lifecycle",
		Description: "each reconcile writes the status, even without a change",
		File:        "internal/engine/status.go",
		Old:         "if !plan.NeedsApply(live, decided.status, r.fieldManager, \"status\") {",
		New:         "if decided.status == nil {",
	},
	{
		Name: "transition-time-changes", Invariant: "settled clusters cause no writes", Scenario: "worker lifecycle",
		Description: "lastTransitionTime changes although the status of the condition does not",
		File:        "internal/model/objects/conditions/conditions.go",
		Old:         "was != nil && was.Status == condition.Status {",
		New:         "was != nil && was.Status == condition.Status && now.Sub(was.LastTransitionTime.Time) < time.Minute {",
	},
	{
		Name: "learner-votes", Invariant: "etcd keeps its quorum", Step: "etcd learners do not catch up", Scenario: "failed learner while a member is down",
		Description: "an etcd learner counts as a healthy voter",
		File:        "internal/model/etcd/view.go",
		Old:         "Healthy: len(rest.HealthyVoters())}",
		New:         "Healthy: len(rest.HealthyVoters()) + len(rest.Learners())}",
	},
	{
		Name: "quorum-too-small", Invariant: "etcd keeps its quorum", Step: "an instance of the control plane", Scenario: "scale-down to one while a member is down",
		Description: "one healthy member too few counts as a quorum",
		File:        "internal/model/etcd/view.go",
		Old:         "p.Healthy >= Quorum(p.Voters) }",
		New:         "p.Healthy+1 >= Quorum(p.Voters) }",
	},
	{
		Name: "event-filter-too-narrow", Seed: 9, Invariant: "a change triggers every affected controller", Scenario: "worker lifecycle",
		Description: "a new owner of the MachineSet does not trigger its Machines",
		File:        "internal/controllers/machine/controller.go",
		Old:         `" ", controller.Kind, " ", controller.Name, " ", controller.UID,`,
		New:         `controller.Kind == "nobody's",`,
	},
	{
		Name: "previous-owner-not-triggered", Invariant: "a change triggers every affected controller", Scenario: "worker lifecycle",
		Description: "a change of owner triggers only the new owner",
		File:        "internal/engine/enqueue.go",
		Old:         "if mayMapToOtherKeys(e.ObjectOld, e.ObjectNew) {",
		New:         "if mayMapToOtherKeys(e.ObjectOld, e.ObjectNew) && e.ObjectNew == nil {",
	},
	{
		Name: "orphans-deleted", Invariant: "objects of others are left alone", Scenario: "orphaned and readopted objects",
		Description: "orphaned objects are deleted if one cache is ahead of another",
		File:        "internal/engine/owners.go",
		Old:         "case !isOwnedBy(owner, current):",
		New:         "case !isOwnedBy(owner, current) && current.UID == \"\":",
	},
}
