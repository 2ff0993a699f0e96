// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const (
	name = "clusterclass"

	// revisionRecheck finds a deleted revision while it can still be stored again. Secrets cause no events.
	revisionRecheck = 5 * time.Minute

	mostMistakes = 10
)

var (
	kind        = clusterv1.GroupVersion.WithKind(clusterv1.ClusterClassKind)
	clusterKind = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind)
	secretKind  = corev1.SchemeGroupVersion.WithKind("Secret")
)

// Plan reports the state of a class and protects it while Clusters use it.
func Plan(s Snapshot) plan.Plan[clusterv1.ClusterClassStatus] {
	schemaErrs := errors.Join(topology.SchemaErrors(discovered(s).AddTo(s.Class))...)
	if s.Variables.Err != "" {
		schemaErrs = errors.New(s.Variables.Err)
	}
	progress := newProgress(s)
	decided := decide(s, schemaErrs, progress)
	if len(s.Revisions) > 0 {
		decided = decided.RecheckAt(s.Now.Add(revisionRecheck))
	}
	decided.Recheck = plan.Earliest(decided.Recheck, s.Variables.RecheckAt, progress.Proven)
	mistakes := plan.JoinFirst(topology.Mistakes(s.Class), mostMistakes, "; ")
	result := plan.New(decided, status(s, schemaErrs, mistakes, progress))
	result.Warning = progress.Warning
	if mistakes != "" {
		result.Warning = plan.Warning{Reason: clusterv1.HasMistakesReason, Message: mistakes}
	}
	return result
}

func decide(s Snapshot, schemaErrs error, progress progress) plan.Decision {
	if paused, why := lifecycle.Paused(nil, s.Class); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if s.Class.DeletionTimestamp != nil {
		if len(s.Clusters) > 0 {
			return plan.Block(clusterv1.DeletingReason, inUse(s))
		}
		return lifecycle.Finish(kind, s.Class, clusterv1.ClusterClassFinalizer, "no Cluster uses it")
	}
	if len(s.Clusters) > 0 && !slices.Contains(s.Class.Finalizers, clusterv1.ClusterClassFinalizer) {
		return plan.Act("Protecting", "", plan.AddFinalizer(kind, s.Class, clusterv1.ClusterClassFinalizer))
	}
	if record := recordKinds(s); record != nil {
		return plan.Act("RecordingKinds", "", record)
	}
	switch {
	case schemaErrs != nil:
		return plan.Block(clusterv1.VariableDiscoveryFailedReason, schemaErrs.Error())
	case len(s.Missing) > 0:
		return plan.Block("TemplatesMissing", strings.Join(s.Missing, "; "))
	case progress.err != nil:
		return plan.Block("InvalidWaves", progress.err.Error())
	}
	if decided, done := planRevisions(s, progress); !done {
		return decided
	}
	return progress.explain(s)
}

// explain returns the decision when there is nothing to write.
func (p progress) explain(s Snapshot) plan.Decision {
	awaited := func(cluster Cluster) facts.Subject {
		return facts.Subject{Kind: clusterv1.ClusterKind, Namespace: cluster.Namespace, Name: cluster.Name}
	}
	switch paused := p.pausedCluster(); {
	case p.Lost != "":
		return plan.Block(waves.StoppedReason, p.Lost)
	case p.Left > 0 && p.Proving != "":
		return plan.Wait(waves.ProvingReason, changeMessage(s, p)).AsPlanned()
	case p.Left > 0 && paused != nil:
		return plan.Block(clusterv1.RollingOutReason, changeMessage(s, p)).ForSubject(awaited(*paused))
	case len(p.Holding) > 0:
		return plan.Wait(clusterv1.RollingOutReason, changeMessage(s, p)).ForSubject(awaited(p.Holding[0])).AsPlanned()
	case p.Left > 0:
		return plan.Wait(clusterv1.RollingOutReason, changeMessage(s, p))
	}
	return plan.Converge("Valid")
}

// pausedCluster returns a Cluster that holds the next wave until a person resumes it; nil if there is none.
func (p progress) pausedCluster() *Cluster {
	if at := slices.IndexFunc(p.Holding, func(cluster Cluster) bool { return cluster.Paused && !cluster.Moving }); at >= 0 && p.Continue != "" {
		return &p.Holding[at]
	}
	return nil
}

// changeMessage describes how far a change of the class is, and why the next Clusters wait.
func changeMessage(s Snapshot, p progress) string {
	const most = 5
	text := fmt.Sprintf("%d of %d Clusters have the current revision", p.changed, len(s.Clusters))
	for _, cluster := range p.Holding[:min(most, len(p.Holding))] {
		if cluster.Moving {
			text += "; waiting for the move of " + cluster.key()
			continue
		}
		text += "; Cluster " + cluster.key() + " is not complete"
		if problemOf(cluster) != "" {
			text += ": " + problemOf(cluster)
		}
	}
	if more := len(p.Holding) - most; more > 0 {
		text += fmt.Sprintf("; and %d more", more)
	}
	if held := cmp.Or(p.Lost, p.Proving); held != "" {
		return text + "; " + held
	}
	if p.pausedCluster() != nil {
		return text + "; resume the paused Cluster, correct the change, or continue without it: " + p.Continue
	}
	return text
}

// problemOf returns the message that explains why a Cluster is not complete; empty if there is none. It ignores the progress of
// a new Cluster, whose every step would reconcile the class.
func problemOf(cluster Cluster) string {
	relevant := []*metav1.Condition{cluster.Reconciled}
	if cluster.Annotations[topology.DoneRevisionAnnotation] != "" {
		relevant = append(relevant, cluster.Available)
	}
	for _, condition := range relevant {
		if condition != nil && condition.Status != metav1.ConditionTrue && condition.Message != "" {
			return condition.Message
		}
	}
	return ""
}

// recordKinds publishes the kinds that the Clusters refer to, for the admission policy. It returns nil if they are recorded.
func recordKinds(s Snapshot) plan.Action {
	used := map[string]bool{}
	for i := range s.Clusters {
		for _, kind := range s.Clusters[i].Kinds {
			if !kind.Empty() && s.Clusters[i].DeletionTimestamp == nil {
				used[kind.String()] = true
			}
		}
	}
	text := strings.Join(slices.Sorted(maps.Keys(used)), ",")
	if text == s.Class.Annotations[topology.KindsInUseAnnotation] {
		return nil
	}
	intent := plan.IntentFor(kind, s.Class)
	intent.SetAnnotations(map[string]string{topology.KindsInUseAnnotation: text})
	return plan.Apply{Object: intent, Aspect: "kinds", Reason: "the API server refuses other kinds while Clusters use these"}
}

// inUse names some of the Clusters that use a class.
func inUse(s Snapshot) string {
	const most = 5
	var shown []string
	for _, cluster := range s.Clusters[:min(most, len(s.Clusters))] {
		shown = append(shown, cluster.Namespace+"/"+cluster.Name)
	}
	names := strings.Join(shown, ", ")
	if more := len(s.Clusters) - most; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("the class is deleted when no Cluster uses it: delete Clusters %s, or choose another class in their spec.topology.classRef", names)
}

func status(s Snapshot, schemaErrs error, mistakes string, progress progress) clusterv1.ClusterClassStatus {
	shown := clusterv1.ClusterClassStatus{ObservedGeneration: s.Class.Generation, Variables: statusVariables(s)}
	valid := conditions.True(clusterv1.ValidCondition, clusterv1.ValidReason, "")
	if mistakes != "" {
		valid = conditions.False(clusterv1.ValidCondition, clusterv1.HasMistakesReason, mistakes)
	}
	shown.Conditions = conditions.Update(s.Class.Status.Conditions, s.Class.Generation, s.Now,
		variablesCondition(s, schemaErrs), valid, refVersionsCondition(s), rollingOutCondition(s, progress),
		lifecycle.PausedCondition(lifecycle.Paused(nil, s.Class)))
	return shown
}

func rollingOutCondition(s Snapshot, p progress) metav1.Condition {
	switch {
	case p.err != nil:
		return conditions.Unknown(clusterv1.RollingOutCondition, clusterv1.InternalErrorReason, p.err.Error())
	case p.Left+len(p.Holding) > 0:
		return conditions.True(clusterv1.RollingOutCondition, clusterv1.RollingOutReason, changeMessage(s, p))
	default:
		return conditions.False(clusterv1.RollingOutCondition, clusterv1.NotRollingOutReason, "")
	}
}

func refVersionsCondition(s Snapshot) metav1.Condition {
	const conditionType = clusterv1.RefVersionsUpToDateCondition
	switch {
	case len(s.Missing) > 0:
		return conditions.False(conditionType, clusterv1.InternalErrorReason, strings.Join(s.Missing, "; "))
	case len(s.OtherVersions) > 0:
		return conditions.False(conditionType, clusterv1.RefVersionsNotUpToDateReason, "the templates are served in other API versions: "+strings.Join(s.OtherVersions, ", "))
	default:
		return conditions.True(conditionType, clusterv1.RefVersionsUpToDateReason, "")
	}
}
