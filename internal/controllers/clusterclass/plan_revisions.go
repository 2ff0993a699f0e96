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
	"github.com/slipway-project/slipway/internal/model/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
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
	// revision is the current content of the class.
	revision string
	limited  bool
	// changing have the current revision but are not complete, or not available.
	changing []Cluster
	// waiting have another revision.
	waiting []Cluster
	// paused is the number of paused Clusters with another revision.
	paused int
	// moving are the names of the Clusters that a move has paused. It pauses and resumes them one by one, so the next wave waits:
	// it would otherwise pass a Cluster that changes first, or whose change has failed.
	moving []string
	// next are the waiting Clusters that change now.
	next []Cluster
	err  error
}

// newProgress decides which Clusters get the current revision.
func newProgress(s Snapshot) progress {
	var p progress
	if p.revision, p.err = (topology.Revision{Class: s.Class, Templates: s.Templates}).Name(); p.err != nil {
		return p
	}
	waves, limited, err := topology.WavesOf(s.Class, len(s.Clusters))
	p.limited, p.err = limited, err
	created, recorded := s.Revisions[p.revision].Created, knownRevisions(s)
	unfinished := 0
	for _, cluster := range s.Clusters {
		assigned, done := cluster.Annotations[topology.RevisionAnnotation], cluster.Annotations[topology.DoneRevisionAnnotation]
		switch {
		case cluster.DeletionTimestamp != nil:
		case cluster.Paused: // it must not stop the others, and follows when it is resumed
			if assigned != p.revision {
				p.paused++
			}
			if cluster.Moving {
				p.moving = append(p.moving, cluster.Namespace+"/"+cluster.Name)
			}
		case assigned == "", assigned != p.revision && !slices.Contains(recorded, assigned): // new, or from another class
			p.next = append(p.next, cluster)
		case assigned != p.revision && done != "" && done != assigned: // it changes already, so it counts in the limit
			p.next = append(p.next, cluster)
			unfinished++
		case assigned != p.revision:
			p.waiting = append(p.waiting, cluster)
		case done == "" && !lifecycle.Created(&cluster).Time.Before(created.Time): // it has had the current revision from the start
		case done != p.revision || !isAvailable(cluster):
			p.changing = append(p.changing, cluster)
		}
	}
	switch {
	case p.err != nil:
	case !limited:
		p.next = append(p.next, p.waiting...)
	case len(p.changing)+unfinished+len(p.moving) == 0:
		p.next = append(p.next, topology.NextWave(p.waiting, waves, func(c Cluster) map[string]string { return c.Labels }, isAvailable)...)
	}
	return p
}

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
	if len(p.next) > 0 {
		return plan.Act("ChangingClusters", "", assign(p.next[:min(maxAssignments, len(p.next))], p.revision, s.Class.Name)...), false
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
			return plan.Act("DeletingRevision", "", plan.Delete{Ref: ref, Reason: "no Cluster has this revision of the class"}), false
		}
	}
	if len(kept) < len(recorded) {
		return plan.Act("RecordingRevision", "", recordRevisions(s.Class, kept)), false
	}
	return plan.Decision{}, true
}
