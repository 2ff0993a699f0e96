// SPDX-License-Identifier: Apache-2.0

package settings

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// A tool applies the objects of a commit one after the other, in an order of its own. These times let the rest arrive.
const (
	// CommitTime delays the edit of a Cluster, whose update strategy may change in the same commit.
	CommitTime = 3 * time.Second
	// RemovalTime delays the removal of a value, which the same commit may give to another object.
	RemovalTime = 10 * time.Second
)

// EditedUntil returns the end of a delay after the last edit of a spec by a file; zero if that has passed. Controllers and commands make
// whole changes, so they do not count. Nor does a time from a clock that is far ahead.
func EditedUntil(object metav1.Object, now time.Time, delay time.Duration) (until time.Time) {
	for _, entry := range object.GetManagedFields() {
		if entry.Time == nil || entry.Subresource != "" || entry.FieldsV1 == nil || strings.HasPrefix(entry.Manager, "slipway-") {
			continue
		}
		end := entry.Time.Add(delay)
		if end.After(now) && end.After(until) && end.Sub(now) <= 2*delay && bytes.Contains(entry.FieldsV1.GetRawBytes(), []byte(`"f:spec"`)) {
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

// AwaitedStrategy explains why an owner of Machines must not start a rollout yet; empty if it has the strategy that the files give it.
func AwaitedStrategy(all []configv1.ClusterSettings, cluster *clusterv1.Cluster, owner metav1.Object) string {
	if len(all) == 0 {
		return ""
	}
	present := effective.Of(owner).UpdateStrategy
	values, _ := Resolve(all, cluster) // a refusal of another field holds the strategy too
	wanted, fallback := values[effective.Strategy], effective.Default(effective.Strategy)
	if present.Annotated || wanted.Source == "" && present.Source == effective.Behavior || cmp.Or(wanted.Text, fallback) == cmp.Or(present.Value, fallback) {
		return ""
	}
	return fmt.Sprintf("the rollout starts when the Cluster has got the update strategy %s; see: %s", cmp.Or(wanted.Text, fallback),
		shell.Command("slipway describe cluster %s -n %s", cluster.Name, cluster.Namespace))
}
