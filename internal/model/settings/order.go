// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// A tool applies the objects of a commit one after the other, in an order of its own. These times let the rest arrive.
const (
	// CommitTime delays the edit of a Cluster, whose update strategy may change in the same commit.
	CommitTime = 3 * time.Second
	// RemovalTime delays the removal of a value, which the same commit may give to another object.
	RemovalTime = 10 * time.Second
)

var contentField = regexp.MustCompile(`"f:(spec|data|stringData)"`)

// EditedUntil returns the end of a delay after the last edit of a spec or data by a file; zero if that has passed. Controllers and commands make
// whole changes, so they do not count. Nor does a time from a clock that is far ahead.
func EditedUntil(object metav1.Object, now time.Time, delay time.Duration) (until time.Time) {
	for _, entry := range object.GetManagedFields() {
		if entry.Time == nil || entry.Subresource != "" || entry.FieldsV1 == nil || strings.HasPrefix(entry.Manager, "slipway-") {
			continue
		}
		end := entry.Time.Add(delay)
		recent := end.After(now) && end.Sub(now) <= 2*delay
		if recent && end.After(until) && contentField.Match(entry.FieldsV1.GetRawBytes()) {
			until = end
		}
	}
	return until
}

// MayFollow reports whether a Cluster is one that gets its settings from files.
func MayFollow(all []configv1.ClusterSettings, cluster *clusterv1.Cluster) bool {
	return builtin.ClassOf(cluster) != "" || len(Selecting(all, cluster)) > 0
}

// Awaited explains why a control plane must not create its first Machine yet; empty if it may. Some settings cannot be added later.
func Awaited(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, controlPlane metav1.Object) string {
	if len(all) == 0 && builtin.ClassOf(cluster) == "" || lifecycle.FirstUID(cluster) != cluster.UID {
		return ""
	}
	wanted, err := Resolve(all, cluster)
	if err != nil {
		return err.Error()
	}
	lacksDefaults := wanted[effective.SafeDefaults].Text == "true" && Recorded(controlPlane)[effective.SafeDefaults].Text != "true"
	if !maps.Equal(wanted, Recorded(cluster)) || lacksDefaults || LacksRanges(cluster) {
		return "waiting for the settings of Cluster " + cluster.Name
	}
	return ""
}

// AwaitedStrategy explains why an owner of Machines must not start a rollout yet; empty if it has the strategy that the files give it. A
// strategy with a conflict never arrives.
func AwaitedStrategy(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, owner metav1.Object) string {
	own := Selecting(all, cluster)
	if len(own) == 0 {
		return ""
	}
	present, chosen := effective.Of(owner).UpdateStrategy, choose(own)
	if present.Annotated || chosen.values[effective.Strategy].Source == "" || chosen.conflicts[effective.Strategy] != nil {
		return ""
	}
	values, refusal := Resolve(all, cluster)
	wanted := values[effective.Strategy]
	if wanted.Text == cmp.Or(present.Value, effective.Default(effective.Strategy)) {
		return ""
	}
	message := fmt.Sprintf("the rollout starts when the update strategy %s of %s arrives, or when you choose one with the annotation %s", wanted.Text,
		wanted.Source, inplace.StrategyAnnotation)
	if refusal != nil {
		return message + "; its settings are refused: " + refusal.Error()
	}
	return message
}

// NeedsStrategyNow reports whether a Cluster gets its update strategy before its wave. Otherwise slow waves would hold a rollout for days.
// Waves that a failure or a person holds pass nothing on.
func NeedsStrategyNow(all []configv1.ClusterSettings, wanted Values, owners []Owner) bool {
	source := named(all, wanted[effective.Strategy].Object())
	if source == nil || !slices.ContainsFunc(owners, Owner.AwaitsSettings) {
		return false
	}
	applied := conditions.Find(source.Status.Conditions, configv1.SettingsAppliedCondition)
	held := []string{waves.StoppedReason, configv1.WaitingForWaveReason, configv1.SettingsRefusedReason, clusterv1.PausedReason}
	return applied != nil && applied.ObservedGeneration == source.Generation && !slices.Contains(held, applied.Reason)
}

// AwaitsSettings reports whether the rollout of an owner waits for its update strategy.
func (o Owner) AwaitsSettings() bool {
	rollout := conditions.Find(o.Conditions, clusterv1.RollingOutCondition)
	return rollout != nil && rollout.Reason == configv1.WaitingForSettingsReason
}
