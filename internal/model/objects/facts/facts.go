// SPDX-License-Identifier: Apache-2.0

// Package facts gives a condition of its own to each detail that a program needs from a status, so that no code reads a message.
//
// A condition has no field for the object that it is about, and Slipway adds no fields to the kinds of Cluster API. So its type ends with that
// object, as in slipway.dev/AddonPod.Pod.kube-system_coredns-x7k2p.
package facts

import (
	"regexp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Domain begins the type of each fact.
const Domain = "slipway.dev"

// Subject is the object that a condition is about. The zero value is none.
type Subject struct {
	Kind string
	// Namespace is empty for an object without one, and for an object in the namespace of the one that has the condition.
	Namespace string `json:",omitempty"`
	Name      string
}

// String returns "Kind name" or "Kind namespace/name".
func (s Subject) String() string {
	if s.Namespace == "" {
		return s.Kind + " " + s.Name
	}
	return s.Kind + " " + s.Namespace + "/" + s.Name
}

// maxType is the limit of the API for the type of a condition.
const maxType = 316

var validSubject = regexp.MustCompile(`^[A-Za-z0-9]+/[-a-z0-9]*/[A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?$`)

// Type appends a subject to the type of a condition. It leaves out a subject for which the API server would refuse the whole status.
func Type(base string, subject Subject) string {
	if subject == (Subject{}) {
		return base
	}
	end := "." + subject.Kind + "." + subject.Name
	if subject.Namespace != "" {
		end = "." + subject.Kind + "." + subject.Namespace + "_" + subject.Name
	}
	if len(base)+len(end) > maxType || !validSubject.MatchString(subject.Kind+"/"+subject.Namespace+"/"+subject.Name) {
		return base
	}
	return base + end
}

// Split is the reverse of Type, for a base of the form domain/Word. All results are empty for another type.
func Split(conditionType string) (domain, word string, subject Subject) {
	domain, rest, found := strings.Cut(conditionType, "/")
	if !found {
		return "", "", Subject{}
	}
	word, rest, _ = strings.Cut(rest, ".")
	subject.Kind, subject.Name, _ = strings.Cut(rest, ".")
	if namespace, name, found := strings.Cut(subject.Name, "_"); found {
		subject.Namespace, subject.Name = namespace, name
	}
	return domain, word, subject
}

// Name is a CamelCase word for a kind of fact.
type Name string

// Fact is true while its condition exists.
type Fact struct {
	Subject Subject
	// Reason is a CamelCase word that selects a case of the fact.
	Reason string
}

// Condition states a fact. It has no message, because another condition describes it to people. The reason may be empty.
func (n Name) Condition(subject Subject, reason string) metav1.Condition {
	if reason == "" {
		reason = string(n)
	}
	return metav1.Condition{Type: Type(Domain+"/"+string(n), subject), Status: metav1.ConditionTrue, Reason: reason}
}

// CanName reports whether the type of this fact can hold a subject.
func (n Name) CanName(subject Subject) bool {
	return n.Condition(subject, "").Type != n.Condition(Subject{}, "").Type
}

// In returns the facts with this name among conditions.
func (n Name) In(conditions []metav1.Condition) (found []Fact) {
	for _, c := range conditions {
		if domain, word, subject := Split(c.Type); domain == Domain && word == string(n) {
			found = append(found, Fact{subject, c.Reason})
		}
	}
	return found
}

// First returns the first result of In.
func (n Name) First(conditions []metav1.Condition) (_ Fact, found bool) {
	if list := n.In(conditions); len(list) > 0 {
		return list[0], true
	}
	return Fact{}, false
}

// Holds reports whether conditions have a fact with this name.
func (n Name) Holds(conditions []metav1.Condition) bool { return len(n.In(conditions)) > 0 }

// Among returns the conditions of the facts with these names, for a controller that repeats its last status.
func Among(conditions []metav1.Condition, names ...Name) (found []metav1.Condition) {
	for _, name := range names {
		for _, fact := range name.In(conditions) {
			found = append(found, name.Condition(fact.Subject, fact.Reason))
		}
	}
	return found
}

// Is reports whether a condition is a fact. Lists for people leave those out.
func Is(c metav1.Condition) bool { return strings.HasPrefix(c.Type, Domain+"/") }
