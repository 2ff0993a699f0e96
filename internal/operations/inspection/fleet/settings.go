// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
)

// Settings describes a ClusterSettings object, and how far its last change has come.
type Settings struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	State     string `json:"state"`
	Tone      Tone   `json:"tone"`
	Message   string `json:"message,omitempty"`
	// Selection is in words, and Clusters is the number of selected ones.
	Selection string `json:"selection"`
	Clusters  int32  `json:"clusters"`
	Priority  int32  `json:"priority,omitempty"`
	// Values are "field: value".
	Values []string `json:"values,omitempty"`
	// OpenWave has the names of the Clusters for whose health the others wait.
	OpenWave []string `json:"openWave,omitempty"`
	// Next is set for settings that need action.
	Next []Step `json:"next,omitempty"`
}

// Settings returns all ClusterSettings by "namespace/name".
func (f *Fleet) Settings() map[string]Settings {
	all := map[string]Settings{}
	for key, object := range typedObjects[configv1.ClusterSettings](f, settingsKind) {
		all[key] = describeSettings(object)
	}
	return all
}

func describeSettings(object *configv1.ClusterSettings) Settings {
	s := Settings{
		Namespace: object.Namespace, Name: object.Name, State: "Pending", Tone: Busy, Selection: selectionOf(object),
		Clusters: ptr.Deref(object.Status.Clusters, 0), Priority: ptr.Deref(object.Spec.Priority, 0),
	}
	values := settings.Of(object)
	for _, field := range values.Fields() {
		s.Values = append(s.Values, field+": "+cmp.Or(values[field].Text, "none"))
	}
	applied := conditions.Find(object.Status.Conditions, configv1.SettingsAppliedCondition)
	if applied == nil || applied.ObservedGeneration != object.Generation {
		return s
	}
	s.State, s.Message = applied.Reason, applied.Message
	switch problem := diagnosis.OwnProblem(clustertree.Tree{}, clustertree.OfSettings(object)); {
	case applied.Status == metav1.ConditionTrue:
		s.Tone = Good
		return s
	case problem != nil && problem.NeedsAction:
		s.Tone, s.Next = Bad, explain(remedy.Advisor{}, clustertree.OfSettings(object)).Next
		if applied.Reason == configv1.NoClustersReason {
			s.Tone = Warn
		}
	}
	s.OpenWave = slices.Sorted(maps.Keys(waves.Entries(object, waves.RecordAnnotation)))
	return s
}

func selectionOf(object *configv1.ClusterSettings) string {
	if removed := settings.Removed(object); removed != "" {
		return fmt.Sprintf("Resets the values of the deleted ClusterSettings %s", removed)
	}
	var parts []string
	if name := object.Spec.ClusterName; name != "" {
		parts = append(parts, "the name "+name)
	}
	if name := object.Spec.ClassName; name != "" {
		parts = append(parts, "the class "+name)
	}
	if selector := object.Spec.ClusterSelector; selector != nil && len(selector.MatchLabels)+len(selector.MatchExpressions) > 0 {
		parts = append(parts, "the labels "+metav1.FormatLabelSelector(selector))
	}
	if len(parts) == 0 {
		return "For all Clusters of the namespace"
	}
	return "For Clusters with " + strings.Join(parts, " and ")
}
