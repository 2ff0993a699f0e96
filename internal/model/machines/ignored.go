// SPDX-License-Identifier: Apache-2.0

package machines

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// ignoredFields has a sentence for people as its message. On a Machine or MachinePool, its subject is the object with the fields.
const ignoredFields facts.Name = "IgnoredFields"

// WithIgnoredFields returns the condition Ready of a bootstrap configuration or an infrastructure machine. If that is True, it adds a
// sentence on fields without effect, and a fact. The Machine repeats the fact, and its Cluster collects the sentences.
func WithIgnoredFields(ready metav1.Condition, sentence string) []metav1.Condition {
	if ready.Status != metav1.ConditionTrue || sentence == "" {
		return []metav1.Condition{ready}
	}
	fact := ignoredFields.Condition(facts.Subject{}, "")
	ready.Message, fact.Message = "Ignored: "+sentence, sentence
	return []metav1.Condition{ready, fact}
}

// RepeatIgnoredFields returns the facts of WithIgnoredFields for the owner of objects, which may be nil.
func RepeatIgnoredFields(objects ...*contract.Object) (repeated []metav1.Condition) {
	for _, object := range objects {
		if object == nil {
			continue
		}
		for _, sentence := range IgnoredFields(object.Conditions()) {
			fact := ignoredFields.Condition(facts.Subject{Kind: object.GetKind(), Name: object.GetName()}, "")
			fact.Message = sentence
			repeated = append(repeated, fact)
		}
	}
	return repeated
}

// IgnoredFields returns the sentences among conditions, by the kind of the object with the fields.
func IgnoredFields(all []metav1.Condition) (sentences map[string]string) {
	for _, c := range all {
		if fact, found := ignoredFields.First([]metav1.Condition{c}); found && sentences == nil {
			sentences = map[string]string{fact.Subject.Kind: c.Message}
		} else if found {
			sentences[fact.Subject.Kind] = c.Message
		}
	}
	return sentences
}
