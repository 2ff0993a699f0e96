// SPDX-License-Identifier: Apache-2.0

package mutant

var clusterMutants = []Mutant{
	{
		Name: "pause-ignored", Invariant: "nothing changes while paused", Step: "pauses the Cluster", Scenario: "scale-up while paused",
		Description: "controllers write while the Cluster is paused",
		File:        "internal/model/objects/lifecycle/paused.go",
		Old:         "if cluster != nil && cluster.Spec.Paused != nil && *cluster.Spec.Paused {",
		New:         "if cluster != nil && cluster.Spec.Paused != nil && *cluster.Spec.Paused && cluster.Name == \"\" {",
	},
	{
		Name: "governor-too-strict", Invariant: "the governor stops no legitimate change", Step: "new instances never join", Scenario: "all new machines fail for a while",
		Description: "the governor stops replacements of failing machines",
		File:        "internal/engine/governor/limits.go",
		Old:         "own := limit(clusterLimitBase+clusterLimitPerMachine*c.Desired, scale)",
		New:         "own := limit(1, scale)",
	},
	{
		Name: "generation-ahead", Invariant: "observedGeneration was really observed", Step: "scales the workers", Scenario: "worker lifecycle",
		Description: "a status shows a generation that its controller has not observed",
		File:        "internal/controllers/machineset/status.go",
		Old:         "ObservedGeneration: s.MachineSet.Generation,",
		New:         "ObservedGeneration: s.MachineSet.Generation + 1,",
	},
	{
		Name: "workers-not-deleted", Invariant: "the clusters converge", Step: "deletes the Cluster", Scenario: "restarts during deletion",
		Description: "a terminating Cluster does not delete its workers",
		File:        "internal/controllers/cluster/plan_deletion.go",
		Old:         "if deployment.DeletionTimestamp == nil {",
		New:         "if deployment.DeletionTimestamp != nil {",
	},
	{
		Name: "kubeconfig-not-restored", Invariant: "the clusters converge", Step: "deletes the kubeconfig", Scenario: "worker lifecycle",
		Description: "a deleted kubeconfig is not created again",
		File:        "internal/controllers/kubeadmcontrolplane/plan_credentials.go",
		Old:         "return s.Kubeconfig.Missing ||",
		New:         "return s.Kubeconfig.Missing && !recordedInitialized(s) ||",
	},
}
