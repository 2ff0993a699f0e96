// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
)

// maxWave limits the Clusters that one plan changes, as for classes.
const maxWave = 50

// Plan decides which Clusters get the settings now.
func Plan(s Snapshot) plan.Plan[configv1.ClusterSettingsStatus] {
	p := newProgress(s)
	decided := p.decide(s)
	applied := conditions.False(configv1.SettingsAppliedCondition, decided.Outcome.Reason, decided.Outcome.Message)
	if applied.Reason == configv1.NoClustersReason { // people wait for the condition before they remove annotations
		applied.Message = "no Cluster of this namespace matches clusterName, className and clusterSelector"
	} else if decided.Outcome.Kind == plan.Converged {
		applied = conditions.True(applied.Type, applied.Reason, plan.JoinFirst(p.overridden, 3, "; "))
	} else if s.LastFailure != nil {
		applied.Message += ": " + s.LastFailure.Message
	}
	planned := plan.New(decided, configv1.ClusterSettingsStatus{
		Conditions:         conditions.Update(s.Settings.Status.Conditions, s.Settings.Generation, s.Now, applied),
		ObservedGeneration: s.Settings.Generation, Clusters: new(int32(len(s.Clusters))),
	})
	planned.Warning = p.Warning
	return planned
}

// change has the write that a Cluster lacks.
type change struct {
	cluster string
	write   []plan.Action
}

type progress struct {
	waves.Step[change]
	// harmless writes change no value that is in effect, so they need no wave.
	harmless                    []plan.Action
	refused, overridden, paused []string
}

func newProgress(s Snapshot) (p progress) {
	own, limits := settings.Of(s.Settings), s.Settings.Spec.Rollout
	rollout := waves.Rollout[change]{
		Kind: settings.Kind, Owner: s.Settings, Changes: []string{fmt.Sprintf("%.4x", sha256.Sum256([]byte(own.Encode())))},
		Limits: waves.ParseLimits(cmp.Or(limits.MaxChangingClusters, new(intstr.FromInt32(1))).String(), limits.ChangeFirst, len(s.Clusters)),
	}
	if rollout.Limits.Most = maxWave; rollout.Limits.Err != nil {
		return progress{refused: []string{"spec.rollout: " + rollout.Limits.Err.Error()}}
	}
	for i := range s.Clusters {
		cluster := &s.Clusters[i]
		m := waves.Member[change]{Name: cluster.Name, Labels: cluster.Labels, Change: rollout.Changes[0], Unhealthy: s.Troubles[cluster.Name] != ""}
		wanted, err := settings.Resolve(s.All, cluster)
		next := settings.Recorded(cluster).With(wanted.Only(own.Fields()...))
		m.Value = change{cluster.Name, next.Write(clusterKind, cluster)}
		paused, _ := lifecycle.Paused(cluster, cluster)
		switch lacks, takesEffect := len(m.Value.write) > 0, p.compare(cluster, next, own); {
		case err != nil:
			m.Stage, p.refused = waves.Unknown, append(p.refused, fmt.Sprintf("Cluster %s: %s", cluster.Name, err))
		case lacks && (paused || settings.IsNew(cluster)):
			m.Stage, p.paused = waves.Later, append(p.paused, cluster.Name)
		case settings.IsNew(cluster): // it may wait for Hosts, which proves nothing about the change
			m.Stage = waves.Later
		case lacks && !takesEffect:
			p.harmless = append(p.harmless, m.Value.write...)
		case lacks && m.Unhealthy && waves.Recorded(s.Settings, cluster.Name):
			m.Stage = waves.Broken
		case lacks:
			m.Stage = waves.Waiting
		case m.Unhealthy:
			m.Stage = waves.Changing
		}
		rollout.Members = append(rollout.Members, m)
	}
	p.Step = rollout.Step()
	return p
}

// compare reports whether a record changes a value in effect, and notes the annotations that override it.
func (p *progress) compare(cluster *clusterv1.Cluster, next, own settings.Values) (takesEffect bool) {
	before, after := settings.Effective(clusterKind.Kind, cluster), settings.Effective(clusterKind.Kind, next.On(cluster))
	for _, field := range own.Fields() {
		if takesEffect = takesEffect || before[field].Text != after[field].Text; after[field] != next[field] {
			p.overridden = append(p.overridden, fmt.Sprintf("the %s of Cluster %s overrides %s", after[field].Source, cluster.Name, field))
		}
	}
	return takesEffect
}

func (p progress) decide(s Snapshot) plan.Decision {
	actions := slices.Concat(p.Record, p.harmless[:min(len(p.harmless), maxWave)])
	for _, next := range p.Next {
		actions = append(actions, next.write...)
	}
	switch paused, why := lifecycle.Paused(nil, s.Settings); {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why)
	case len(p.refused) > 0:
		return plan.Block(configv1.SettingsRefusedReason, plan.JoinFirst(p.refused, 3, "; "))
	case len(actions) > 0:
		return plan.Act("Applying", "the next Clusters get the settings", actions...)
	case p.Lost != "":
		return plan.Block(waves.StoppedReason, p.Lost)
	case len(p.Holding) > 0:
		name := p.Holding[0].cluster
		message := fmt.Sprintf("waiting for Cluster %s, because %s; see: slipway why cluster/%[1]s -n %[3]s", name, s.Troubles[name], s.Settings.Namespace)
		if p.Left > 0 {
			return plan.Wait("WaitingForWave", message+"; to continue without it: "+p.Continue)
		}
		return plan.Wait("ClusterNotHealthy", message)
	case len(p.paused) > 0:
		return plan.Wait("WaitingForClusters", "waiting for paused or new Clusters: "+plan.JoinFirst(p.paused, 3, ", "))
	case len(s.Clusters) == 0:
		return plan.Converge(configv1.NoClustersReason)
	}
	return plan.Converge("Applied")
}

// trouble is empty if a Cluster is healthy. Annotations have no generation, so only the report shows that a condition answers the settings.
func trouble(cluster *clusterv1.Cluster, forecast bool) string {
	if !meta.IsStatusConditionTrue(cluster.Status.Conditions, clusterv1.AvailableCondition) {
		return "it is not available"
	}
	ready, report := conditions.Find(cluster.Status.Conditions, addons.ReadyCondition), addons.ReportOf(cluster)
	if !forecast && ready != nil && (ready.Status == metav1.ConditionFalse || len(report.In(addons.Queued, addons.Changing, addons.Lacking)) > 0 ||
		ready.Reason == clusterv1.ReadyReason && ready.Message != report.Summary()) {
		return "its add-ons are not ready"
	}
	return ""
}
