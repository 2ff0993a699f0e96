// SPDX-License-Identifier: Apache-2.0

package waves

import (
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// RecordAnnotation lists, as CLUSTER@CHANGE, the Clusters that have got a change and have not proven it yet, while others wait.
	RecordAnnotation = "slipway.dev/open-wave"
	// ContinueAnnotation lists, as CLUSTER@CHANGE, the Clusters for which the waves of that change do not wait. slipway why prints the value.
	ContinueAnnotation = "slipway.dev/continue-without"
	// StoppedReason is the reason of a rollout that waits for a person.
	StoppedReason = helmv1.WaveStoppedReason

	// maxRecorded keeps the record far below the limit for annotations.
	maxRecorded = 200
)

func (m Member[T]) entry() string { return m.Name + "@" + m.Change }

func entriesOf[T any](members []Member[T]) (list []string) {
	for _, m := range members {
		list = append(list, m.entry())
	}
	return list
}

// entries returns the items of an annotation that are about a current change.
func (r Rollout[T]) entries(annotation string) []string {
	return where(strings.Split(r.Owner.GetAnnotations()[annotation], ","), func(entry string) bool {
		_, change, found := strings.Cut(entry, "@")
		return found && slices.Contains(r.Changes, change)
	})
}

// Entries returns the changes that an annotation of an owner lists for each Cluster.
func Entries(owner metav1.Object, annotation string) map[string][]string {
	changes := map[string][]string{}
	for entry := range strings.SplitSeq(owner.GetAnnotations()[annotation], ",") {
		if cluster, change, found := strings.Cut(entry, "@"); found {
			changes[cluster] = append(changes[cluster], change)
		}
	}
	return changes
}

// Recorded reports whether the waves have last seen a Cluster without health. One that returns, or is created again, must prove the change.
func Recorded(owner metav1.Object, cluster string) bool {
	return strings.Contains(","+owner.GetAnnotations()[RecordAnnotation], ","+cluster+"@")
}

func (r Rollout[T]) stillRecorded(members []Member[T]) []string {
	return where(r.entries(RecordAnnotation), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "@")
		return !slices.Contains(r.Dropped, entry) && slices.ContainsFunc(members, func(m Member[T]) bool { return m.Name == name })
	})
}

// lost returns the recorded Clusters that are deleted or no longer selected, or have lost the change and cannot get it now.
func (r Rollout[T]) lost() []string {
	known := append(r.entries(ContinueAnnotation), r.stillRecorded(where(r.Members, func(m Member[T]) bool { return m.Stage != Later }))...)
	return where(r.entries(RecordAnnotation), func(entry string) bool { return !slices.Contains(known, entry) })
}

func (r Rollout[T]) lostMessage(lost []string) string {
	name, _, _ := strings.Cut(lost[0], "@")
	return fmt.Sprintf("Cluster %s has left the rollout before it was healthy with the change; correct the change, or continue without it: %s",
		name, r.continueCommand(lost))
}

func (r Rollout[T]) continueCommand(entries []string) string {
	if len(entries) == 0 {
		return ""
	}
	value := strings.Join(slices.Concat(r.entries(ContinueAnnotation), entries[:min(len(entries), 5)]), ",")
	return shell.Command("kubectl annotate %s %s -n %s --overwrite %s",
		strings.ToLower(r.Kind.Kind), r.Owner.GetName(), r.Owner.GetNamespace(), ContinueAnnotation+"="+value)
}

func (r Rollout[T]) record(open []string) []plan.Action {
	text := strings.Join(slices.Compact(slices.Sorted(slices.Values(open[:min(len(open), maxRecorded)]))), ",")
	switch text {
	case r.Owner.GetAnnotations()[RecordAnnotation]:
		return nil
	case "":
		return []plan.Action{plan.RemoveAnnotation(r.Kind, r.Owner, RecordAnnotation, "no wave waits for these Clusters")}
	}
	intent := plan.IntentFor(r.Kind, r.Owner)
	intent.SetAnnotations(map[string]string{RecordAnnotation: text})
	return []plan.Action{plan.Apply{Object: intent, Aspect: "wave", Reason: "a failure must stop the waves even if its Cluster leaves"}}
}
