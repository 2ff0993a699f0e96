// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"errors"
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/settings"
)

// maxWave limits the Clusters that one plan changes, as for classes.
const maxWave = 50

const appliedReason = "Applied"

// Plan decides which Clusters get the settings now.
func Plan(s Snapshot) plan.Plan[configv1.ClusterSettingsStatus] {
	p := newProgress(s)
	decided := p.decide(s)
	planned := plan.New(decided, status(s, p, decided.Outcome))
	planned.Warning = p.warning()
	return planned
}

type progress struct {
	waves.Step[member]
	members []member
	// harmless writes change no value that is in effect, so they need no wave.
	harmless        []plan.Action
	refused, paused []string
	// removalStarts is zero unless a removal waits for the rest of its commit.
	removalStarts time.Time
	// removing is empty without a removal. Otherwise it begins with RemovingCondition.
	removing []metav1.Condition
}

func newProgress(s Snapshot) (p progress) {
	limits := settings.LimitsOf(s.Settings.Spec.Rollout, len(s.Clusters))
	if limits.Err != nil {
		return progress{refused: []string{"spec.rollout: " + limits.Err.Error()}}
	}
	limits.Most = maxWave
	st := newState(s)
	p.removing = removingConditions(s, st.members)
	rollout := waves.Rollout[member]{Kind: settings.Kind, Owner: s.Settings, Changes: st.changes(), Limits: limits, Now: s.Now}
	isFirstPlan := conditions.Find(s.Settings.Status.Conditions, configv1.SettingsAppliedCondition) == nil
	for _, m := range st.members {
		next := waves.Member[member]{
			Value: m, Name: m.Name, Labels: m.Labels, Change: st.changeFor(m), Unhealthy: m.Trouble != "",
			HealthySince: waves.AvailableSince(m.Status.Conditions),
		}
		for _, change := range st.recorded[m.Name] {
			if st.hasDropped(m, change) {
				rollout.Dropped = append(rollout.Dropped, m.Name+"@"+change)
				next.Begun = true // its way back must not wait for the waves that it has stopped
			}
		}
		next.Stage = p.stageOf(s, m, next)
		if isFirstPlan && limits.MinHealthy > 0 && next.Stage == waves.Done && st.inherits(s, m) {
			next.Stage = waves.Changing // it enters the record, and so must stay healthy
		}
		if starts := removalStarts(s, m, p.removing); !starts.IsZero() {
			next.Delayed = true
			next.Begun = false
			p.removalStarts = plan.Earliest(p.removalStarts, starts)
		}
		rollout.Members = append(rollout.Members, next)
	}
	p.members = st.members
	p.Step = rollout.Step()
	return p
}

func (p *progress) stageOf(s Snapshot, m member, as waves.Member[member]) waves.Stage {
	paused, _ := lifecycle.Paused(m.Cluster.Cluster, m.Cluster.Cluster)
	isNew, lacks := settings.IsNew(m.Cluster.Cluster), len(m.write) > 0
	switch {
	case errors.Is(m.Refusal, errSiteUnknown), len(lostRecord(m.Cluster.Cluster, m.Owners)) > 0:
		p.paused = append(p.paused, m.Name)
		return waves.Unknown
	case m.Refusal != nil && (lacks || settings.Selects(s.Settings, m.Cluster.Cluster)):
		p.refused = append(p.refused, fmt.Sprintf("Cluster %s: %s", m.Name, m.Refusal))
		return waves.Unknown
	case lacks && (paused || isNew):
		p.paused = append(p.paused, m.Name)
		return waves.Later
	case isNew: // it may wait for Hosts, which proves nothing about the change
		return waves.Later
	case lacks && len(m.lacks) == 0:
		p.harmless = append(p.harmless, m.write...)
	case lacks && (as.Begun || as.Unhealthy && waves.Recorded(s.Settings, m.Name)):
		return waves.Broken
	case lacks:
		return waves.Waiting
	}
	unhealthyAfterChange := as.Unhealthy && as.Change != ""
	if unhealthyAfterChange && (settings.Selects(s.Settings, m.Cluster.Cluster) || waves.Recorded(s.Settings, m.Name)) {
		return waves.Changing
	}
	return waves.Done
}

// removalStarts is zero if a member's write may be made now.
func removalStarts(s Snapshot, m member, removing []metav1.Condition) time.Time {
	if len(m.removes) == 0 {
		return time.Time{}
	}
	starts := slices.MaxFunc([]time.Time{
		removing[0].LastTransitionTime.Add(settings.RemovalTime),
		settings.EditedUntil(s.Settings, s.Now, settings.RemovalTime), settings.EditedUntil(m, s.Now, settings.RemovalTime),
	}, time.Time.Compare)
	if !starts.After(s.Now) {
		return time.Time{}
	}
	return starts
}

func (p progress) decide(s Snapshot) plan.Decision {
	actions := slices.Concat(p.Record, p.harmless[:min(len(p.harmless), maxWave)])
	for _, next := range p.Next {
		actions = append(actions, next.write...)
	}
	switch paused, why := lifecycle.Paused(nil, s.Settings); {
	case paused:
		return plan.Wait(clusterv1.PausedReason, why)
	case settings.IsSuperseded(s.All, s.Settings):
		return retire(s.Settings, "the deleted settings exist again")
	case len(p.refused) > 0:
		return plan.Block(configv1.SettingsRefusedReason, plan.JoinFirst(p.refused, 3, "; ")).RecheckAt(s.Now.Add(addressesRecheck))
	case settings.Removed(s.Settings) != "" && !slices.ContainsFunc(p.members, func(m member) bool { return len(m.write) > 0 }):
		return retire(s.Settings, "no Cluster has a value of the deleted settings to reset")
	case len(actions) > 0:
		return plan.Act("Applying", "applying the settings to the next wave of Clusters", actions...)
	case p.Lost != "":
		return plan.Block(waves.StoppedReason, p.Lost).RecheckAt(p.removalStarts)
	}
	return p.explain(s).RecheckAt(plan.Earliest(p.removalStarts, p.Proven))
}

func retire(object *configv1.ClusterSettings, reason string) plan.Decision {
	return plan.Act(clusterv1.DeletingReason, reason, plan.Delete{Ref: plan.RefTo(settings.Kind, object), Takes: plan.Nothing, Reason: reason})
}

// explain returns the decision when there is nothing to write.
func (p progress) explain(s Snapshot) plan.Decision {
	holding := slices.DeleteFunc(slices.Clone(p.Holding), func(m member) bool { return slices.Contains(p.paused, m.Name) })
	ineffective := p.remarks(func(r settings.Remark) bool { return r.State.NeedsAction() })
	pending := p.remarks(func(r settings.Remark) bool { return r.State == settings.Pending })
	switch {
	case len(ineffective) > 0 && p.Left == 0:
		return plan.Block(configv1.WithoutEffectReason, plan.JoinFirst(ineffective, 3, "; "))
	case len(holding) > 0:
		message := fmt.Sprintf("waiting for Cluster %s, because %s; see: slipway why cluster/%[1]s -n %[3]s",
			holding[0].Name, holding[0].Trouble, s.Settings.Namespace)
		if p.Left > 0 {
			return plan.Wait(configv1.WaitingForWaveReason, message+"; to continue without it: "+p.Continue).For(clusterv1.ClusterKind, holding[0].Name).AsPlanned()
		}
		return plan.Wait(settings.NotHealthyReason, message).For(clusterv1.ClusterKind, holding[0].Name).AsPlanned()
	case p.Proving != "" && p.Left > 0:
		return plan.Wait(waves.ProvingReason, p.Proving).AsPlanned()
	case !p.removalStarts.IsZero():
		return plan.Wait(configv1.RemovalStartsSoonReason,
			"removed settings return to their defaults in a few seconds: "+plan.JoinFirst(pending, 3, "; ")).AsPlanned()
	case len(p.paused) > 0:
		return plan.Wait("WaitingForClusters", "waiting for paused or new Clusters: "+plan.JoinFirst(p.paused, 3, ", ")).
			For(clusterv1.ClusterKind, p.paused[0]).AsPlanned()
	case !slices.ContainsFunc(p.members, func(m member) bool { return settings.Selects(s.Settings, m.Cluster.Cluster) }):
		return plan.Converge(configv1.NoClustersReason)
	case len(p.remarks(func(r settings.Remark) bool { return r.Contradicted })) > 0:
		return plan.Converge(configv1.OverriddenReason)
	}
	return plan.Converge(appliedReason)
}
