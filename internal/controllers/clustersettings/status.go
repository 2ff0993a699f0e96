// SPDX-License-Identifier: Apache-2.0

package clustersettings

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/losses"
	"github.com/slipway-project/slipway/internal/model/settings"
)

func status(s Snapshot, p progress, outcome plan.Outcome) configv1.ClusterSettingsStatus {
	applied := conditions.False(configv1.SettingsAppliedCondition, outcome.Reason, outcome.Message)
	remarks := plan.JoinFirst(p.remarks(func(r settings.Remark) bool { return r.State != settings.Pending }), 3, "; ")
	switch {
	case applied.Reason == configv1.NoClustersReason: // people wait for the condition before they remove annotations
		applied.Message = strings.TrimSuffix("no Cluster of this namespace matches clusterName, className and clusterSelector; "+remarks, "; ")
	case outcome.Kind == plan.Converged:
		applied = conditions.True(applied.Type, applied.Reason, remarks)
	case s.LastFailure != nil:
		applied.Message += ": " + s.LastFailure.Message
	}
	var selected int32
	for _, cluster := range s.Clusters {
		if settings.Removed(s.Settings) != "" || settings.Selects(s.Settings, cluster.Cluster) {
			selected++
		}
	}
	list := append(conditions.Update(s.Settings.Status.Conditions, s.Settings.Generation, s.Now, applied), p.removing...)
	return configv1.ClusterSettingsStatus{Conditions: list, ObservedGeneration: s.Settings.Generation, Clusters: &selected}
}

// RemovingCondition of ClusterSettings is present while removed values return to their defaults. Its message lists their fields.
const RemovingCondition = "RemovingValues"

// removesValue names one of these fields.
const removesValue facts.Name = "RemovesValue"

// removingConditions have the time at which the last field was added, because a deleted object leaves no time behind.
func removingConditions(s Snapshot, members []member) []metav1.Condition {
	fields := sets.New[string]()
	for _, m := range members {
		fields.Insert(m.removes...)
	}
	if len(fields) == 0 {
		return nil
	}
	observed := s.Settings.Status.Conditions
	next := []metav1.Condition{conditions.True(RemovingCondition, removedReason, strings.Join(sets.List(fields), ", "))}
	for _, subject := range fieldSubjects(sets.List(fields)) {
		fact := removesValue.Condition(subject, "")
		if conditions.Find(observed, fact.Type) == nil {
			observed = nil
		}
		next = append(next, fact)
	}
	return conditions.Update(observed, s.Settings.Generation, s.Now, next...)
}

// maxNamedFields leaves room for the other conditions, of which the API allows 32.
const maxNamedFields = 16

// fieldSubjects gives one digest to the fields that do not fit into a status. Any change among those restarts the wait, which errs on the safe side.
func fieldSubjects(fields []string) (subjects []facts.Subject) {
	var rest []string
	for _, field := range fields {
		if subject := (facts.Subject{Kind: "Field", Name: field}); len(subjects) < maxNamedFields && removesValue.CanName(subject) {
			subjects = append(subjects, subject)
		} else {
			rest = append(rest, field)
		}
	}
	if len(rest) == 0 {
		return subjects
	}
	return append(subjects, facts.Subject{Kind: "Fields", Name: fmt.Sprintf("%.8x", sha256.Sum256([]byte(strings.Join(rest, "\n"))))})
}

const removedReason = "SettingsRemoved"

func (p progress) remarks(matches func(settings.Remark) bool) (texts []string) {
	for _, m := range p.members {
		for _, remark := range m.remarks {
			if matches(remark) {
				texts = append(texts, "Cluster "+m.Name+": "+remark.Text)
			}
		}
	}
	return texts
}

// warning names the losses of a removal at its start, because a GitOps tool shows no plan.
func (p progress) warning() plan.Warning {
	var lost []string
	for _, m := range p.members {
		if len(m.removes) > 0 && m.Refusal == nil {
			unread := func() ([]corev1.Service, error) { return nil, errors.ErrUnsupported }
			lost = append(lost, losses.Sentences(losses.OfSettings(m, m.Wanted.On(m.Cluster.Cluster), unread))...)
		}
	}
	switch {
	case len(lost) > 0:
		return plan.Warning{Reason: removedReason, Message: "Apply the earlier settings to prevent this: " + plan.JoinFirst(lost, 3, " ")}
	case len(p.removing) > 0: // a canary is no member once it has lost its values
		return plan.Warning{}
	}
	return p.Warning
}
