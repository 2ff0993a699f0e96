// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/versions"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// Tone is the urgency of a state.
type Tone string

// The tones, the most urgent first. The first two need attention.
const (
	Bad     Tone = "bad"
	Warn    Tone = "warn"
	Busy    Tone = "busy"
	Neutral Tone = "neutral"
	Good    Tone = "good"
)

// The states of a cluster; docs/guides/web-ui.md describes them.
const (
	Blocked     = "Blocked"
	Unavailable = "Unavailable"
	Degraded    = "Degraded"
	Stalled     = "Stalled"
	Warning     = "Warning"
	Creating    = "Creating"
	Upgrading   = "Upgrading"
	Changing    = "Changing"
	Waiting     = "Waiting"
	Deleting    = "Deleting"
	Paused      = "Paused"
	Ready       = "Ready"
)

// patience is the time after which the creation or deletion of a cluster or machine needs attention.
const patience = diagnosis.Patience

// Summary is a cluster in one line.
type Summary struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	State     string `json:"state"`
	Tone      Tone   `json:"tone"`
	Cause     string `json:"cause,omitempty"`
	// Versions are the versions of the machines, the oldest first.
	Versions []string `json:"versions,omitempty"`
	// Class is "namespace/name".
	Class          string    `json:"class,omitempty"`
	Infrastructure string    `json:"infrastructure"`
	Ready          int32     `json:"ready"`
	Desired        int32     `json:"desired"`
	Created        time.Time `json:"created"`
	// Labels are "key=value", without the ones that controllers give to every Cluster.
	Labels []string `json:"labels,omitempty"`

	// revision and doneRevision are as in the annotations of package topology.
	revision, doneRevision string
	available              bool
	// heldUp is true while time alone can change the verdict.
	heldUp bool
}

// summarize gives no cause for a tree that is not complete.
func summarize(tree clustertree.Tree, complete bool, lives []Life, now time.Time) Summary {
	cluster := tree.Cluster
	tree.Now = now
	s := Summary{
		Namespace: cluster.Namespace, Name: cluster.Name, Created: lifecycle.Created(cluster).Time,
		Infrastructure: strings.TrimSuffix(cluster.Spec.InfrastructureRef.Kind, clusterv1.ClusterKind),
		revision:       cluster.Annotations[topology.RevisionAnnotation], doneRevision: cluster.Annotations[topology.DoneRevisionAnnotation],
		available: isTrue(cluster.Status.Conditions, clusterv1.AvailableCondition), heldUp: tree.HasOutcomes(),
	}
	for _, key := range slices.Sorted(maps.Keys(cluster.Labels)) {
		if key != clusterv1.ClusterNameLabel && key != clusterv1.ClusterTopologyOwnedLabel {
			s.Labels = append(s.Labels, key+"="+cluster.Labels[key])
		}
	}
	if cluster.Spec.Topology.IsDefined() {
		s.Class = topology.ClassOf(cluster).String()
	}
	if part := cluster.Status.ControlPlane; part != nil {
		s.count(part.ReadyReplicas, part.DesiredReplicas, part.Versions)
	}
	if part := cluster.Status.Workers; part != nil {
		s.count(part.ReadyReplicas, part.DesiredReplicas, part.Versions)
	}
	e := remedy.Explanation{Ready: diagnosis.NotReady(clustertree.OfCluster(cluster)) == nil && len(diagnosis.AddonProblems(tree)) == 0}
	if complete {
		e = rootOf(remedy.Advisor{Tree: tree}.ExplainWithWarnings(clustertree.OfCluster(cluster)))
	}
	s.Cause = e.RootCause
	if e.Ready && len(e.Warnings) > 0 {
		s.Cause = e.Warnings[0].Object + ": " + e.Warnings[0].Condition.Message
	}
	s.State, s.Tone = s.state(cluster, e, lives, now)
	if s.Tone != Bad && len(e.Warnings) > 0 {
		s.Tone = Warn // a change must not hide them
	}
	return s
}

func (s *Summary) count(ready, desired *int32, running []clusterv1.StatusVersion) {
	s.Ready, s.Desired = s.Ready+ptr.Deref(ready, 0), s.Desired+ptr.Deref(desired, 0)
	for _, one := range running {
		if !slices.Contains(s.Versions, one.Version) {
			s.Versions = append(s.Versions, one.Version)
		}
	}
	slices.SortFunc(s.Versions, func(a, b string) int {
		if versions.IsOlder(a, b) {
			return -1
		}
		return 1
	})
}

// rootOf returns the part of an explanation that has the root cause, with all warnings and findings.
func rootOf(e remedy.Explanation) remedy.Explanation {
	for top := e; e.Child != nil; e.Warnings, e.Findings = top.Warnings, top.Findings {
		e = *e.Child
	}
	return e
}

func (s Summary) state(cluster *clusterv1.Cluster, e remedy.Explanation, lives []Life, now time.Time) (string, Tone) {
	list, machineFailed := cluster.Status.Conditions, slices.ContainsFunc(lives, func(l Life) bool { return l.Tone == Bad })
	switch {
	case ptr.Deref(cluster.Spec.Paused, false), isTrue(list, clusterv1.PausedCondition): // the condition follows a second later
		return Paused, Neutral
	case e.NeedsAction && !e.Overdue:
		return Blocked, Bad
	case cluster.DeletionTimestamp != nil && now.Sub(cluster.DeletionTimestamp.Time) > patience:
		return Deleting, Warn
	case cluster.DeletionTimestamp != nil:
		return Deleting, Busy
	case !s.available && neverAvailable(list) && now.Sub(s.Created) < patience:
		return Creating, Busy
	case !s.available && (machineFailed || !onlyGrows(list, lives) || now.Sub(transition(list, clusterv1.AvailableCondition)) > patience):
		return Unavailable, Bad
	case machineFailed, slices.ContainsFunc(e.Findings, func(f remedy.Finding) bool { return f.Failed }):
		return Degraded, Warn
	case e.AwaitsWindow():
		return Waiting, Neutral
	case e.Overdue:
		return Stalled, Warn
	case !e.Ready && len(s.Versions) > 1:
		return Upgrading, Busy
	case !e.Ready:
		return Changing, Busy
	case len(e.Warnings) > 0:
		return Warning, Warn
	}
	return Ready, Good
}

// onlyGrows reports whether a cluster that is not Available works, and waits for new machines. A single control plane is not
// Available while the second member of etcd has no Node.
func onlyGrows(list []metav1.Condition, lives []Life) bool {
	has := func(tone Tone) bool {
		return slices.ContainsFunc(lives, func(l Life) bool { return l.ControlPlane && l.Tone == tone })
	}
	return isTrue(list, clusterv1.RemoteConnectionProbeCondition) && isTrue(list, clusterv1.InfrastructureReadyCondition) &&
		(isTrue(list, clusterv1.ControlPlaneAvailableCondition) || has(Good) && has(Busy))
}

// neverAvailable compares the times of conditions, because no field records that a cluster has been available. The condition also
// changes between Unknown and False, for a moment after the initialization.
func neverAvailable(list []metav1.Condition) bool {
	return !isTrue(list, clusterv1.ControlPlaneInitializedCondition) ||
		transition(list, clusterv1.AvailableCondition).Sub(transition(list, clusterv1.ControlPlaneInitializedCondition)) < 5*time.Second
}

func isTrue(list []metav1.Condition, conditionType string) bool {
	return conditions.HasStatus(list, conditionType, metav1.ConditionTrue)
}

func transition(list []metav1.Condition, conditionType string) time.Time {
	return ptr.Deref(conditions.Find(list, conditionType), metav1.Condition{}).LastTransitionTime.Time
}
