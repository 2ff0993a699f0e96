// SPDX-License-Identifier: Apache-2.0

package clusterclass

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/topology"
)

const (
	// revisionSecretType is the type of Secrets with revisions. Templates can contain passwords.
	revisionSecretType corev1.SecretType = "slipway.dev/clusterclass-revision"
	// maxAssignments limits the Clusters that one plan changes.
	maxAssignments = 50
)

// progress is the state of a change of the class.
type progress struct {
	waves.Step[Cluster]
	// revision is the current content of the class, and changed the number of Clusters with it.
	revision string
	changed  int
	err      error
}

// newProgress decides which Clusters get the current revision.
func newProgress(s Snapshot) (p progress) {
	p.revision, p.err = (topology.Revision{Class: s.Class, Templates: s.Templates}).Name()
	if p.err != nil {
		return p
	}
	rollout := waves.Rollout[Cluster]{
		Kind: kind, Owner: s.Class, Changes: []string{p.revision}, Limits: waves.LimitsOf(s.Class, len(s.Clusters)), Now: s.Now,
	}
	created, recorded := s.Revisions[p.revision].Created, knownRevisions(s)
	var fresh []Cluster
	p.changed = len(s.Clusters)
	for _, cluster := range s.Clusters {
		m := waves.Member[Cluster]{Value: cluster, Name: cluster.key(), Labels: cluster.Labels, Change: p.revision, Unhealthy: !isAvailable(cluster)}
		if cluster.Available != nil {
			m.HealthySince = cluster.Available.LastTransitionTime.Time
		}
		assigned, done := cluster.Annotations[topology.RevisionAnnotation], cluster.Annotations[topology.DoneRevisionAnnotation]
		switch {
		case cluster.DeletionTimestamp != nil:
			continue
		case cluster.Paused && cluster.Moving: // a move pauses and resumes the Clusters one by one
			m.Stage = waves.Unknown
		case cluster.Paused && assigned != p.revision:
			m.Stage = waves.Later
		case assigned != p.revision && !slices.Contains(recorded, assigned): // new, or from another class
			fresh = append(fresh, cluster)
			if waves.Recorded(s.Class, m.Name) {
				m.Stage = waves.Unknown
			}
		case assigned != p.revision && done != "" && done != assigned:
			m.Stage, m.Begun = waves.Broken, true
		case assigned != p.revision:
			m.Stage = waves.Waiting
		case done == "" && !lifecycle.Created(&cluster).Time.Before(created.Time) && !waves.Recorded(s.Class, m.Name): // it was created with this revision
		case done != p.revision || m.Unhealthy:
			m.Stage = waves.Changing
		}
		rollout.Members = append(rollout.Members, m)
		if assigned != p.revision && m.Stage != waves.Done {
			p.changed--
		}
	}
	rollout.Limits.Most = maxAssignments
	p.Step = rollout.Step()
	p.err = rollout.Limits.Err
	p.Next = append(fresh, p.Next...)
	if p.Left == 0 {
		p.Holding = slices.DeleteFunc(p.Holding, func(cluster Cluster) bool { return cluster.Paused })
	}
	return p
}

func (c Cluster) key() string { return c.Namespace + "/" + c.Name }

func isAvailable(cluster Cluster) bool {
	failed := cluster.Reconciled != nil && cluster.Reconciled.Status == metav1.ConditionFalse && cluster.Reconciled.Reason == clusterv1.ReconcileFailedReason
	return cluster.Available != nil && cluster.Available.Status == metav1.ConditionTrue && !failed
}

// planRevisions stores the current revision before any Cluster gets it, and deletes unused ones.
func planRevisions(s Snapshot, p progress) (decided plan.Decision, done bool) {
	recorded := knownRevisions(s)
	if len(s.Clusters) == 0 {
		return deleteUnused(s, p, recorded)
	}
	// The current revision is last, also after a change was taken back, so that readers see which Clusters wait.
	recorded = append(slices.DeleteFunc(recorded, func(name string) bool { return name == p.revision }), p.revision)
	if !slices.Equal(recorded, topology.RecordedRevisions(s.Class)) {
		return plan.Act("RecordingRevision", "", recordRevisions(s.Class, recorded)), false
	}
	if _, stored := s.Revisions[p.revision]; !stored {
		content, err := topology.Revision{Class: s.Class, Templates: s.Templates}.Encode()
		if err != nil {
			return plan.Block("InvalidRevision", err.Error()), false
		}
		return plan.Act("StoringRevision", "", plan.Create{Object: plan.Intent(secretKind, &corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: s.Class.Namespace, Name: p.revision, OwnerReferences: []metav1.OwnerReference{*plan.OwnerReference(kind, s.Class, true)}},
			Type:       revisionSecretType, Data: map[string][]byte{topology.RevisionKey: content},
		}), Reason: "Clusters follow this revision of the class until they get another one"}), false
	}
	if actions := slices.Concat(p.Record, assign(p.Next[:min(maxAssignments, len(p.Next))], p.revision, s.Class.Name)); len(actions) > 0 {
		return plan.Act("ChangingClusters", "", actions...), false
	}
	return deleteUnused(s, p, recorded)
}

// knownRevisions returns the recorded revisions, then stored ones whose record was lost.
func knownRevisions(s Snapshot) []string {
	known := slices.DeleteFunc(topology.RecordedRevisions(s.Class), func(name string) bool { return !topology.IsRevisionName(s.Class, name) })
	for _, name := range slices.Sorted(maps.Keys(s.Revisions)) {
		if !slices.Contains(known, name) {
			known = append(known, name)
		}
	}
	return known
}

func recordRevisions(class *clusterv1.ClusterClass, names []string) plan.Action {
	intent := plan.IntentFor(kind, class)
	intent.SetAnnotations(map[string]string{topology.RecordedRevisionsAnnotation: strings.Join(names, ",")})
	return plan.Apply{Object: intent, Aspect: "revisions", Reason: "to find the stored revisions again"}
}

func assign(clusters []Cluster, revision, class string) []plan.Action {
	actions := make([]plan.Action, len(clusters))
	for i := range clusters {
		intent := plan.IntentFor(clusterKind, &clusters[i].ObjectMeta)
		intent.SetAnnotations(map[string]string{topology.RevisionAnnotation: revision})
		// A Cluster that returns to its last complete revision may have other machines by now, and must complete again.
		done := clusters[i].Annotations[topology.DoneRevisionAnnotation]
		if done == revision || done == "" {
			done = clusters[i].Annotations[topology.RevisionAnnotation]
		}
		if done != "" {
			topology.Annotate(intent, topology.DoneRevisionAnnotation, done)
		}
		actions[i] = plan.Apply{Object: intent, Reason: fmt.Sprintf("it gets the current revision of ClusterClass %s", class)}
	}
	return actions
}

// deleteUnused deletes revisions that no Cluster has.
func deleteUnused(s Snapshot, p progress, recorded []string) (plan.Decision, bool) {
	used := map[string]bool{p.revision: len(s.Clusters) > 0}
	for _, cluster := range s.Clusters {
		used[cluster.Annotations[topology.RevisionAnnotation]] = true
	}
	var kept []string
	for _, name := range recorded {
		stored, exists := s.Revisions[name]
		switch {
		case used[name]:
			kept = append(kept, name)
		case exists:
			ref := plan.Ref{GroupVersionKind: secretKind, Namespace: s.Class.Namespace, Name: name, UID: stored.UID}
			return plan.Act("DeletingRevision", "", plan.Delete{Ref: ref, Takes: plan.Nothing, Reason: "no Cluster has this revision of the class"}), false
		}
	}
	if len(kept) < len(recorded) {
		return plan.Act("RecordingRevision", "", recordRevisions(s.Class, kept)), false
	}
	return plan.Decision{}, true
}
