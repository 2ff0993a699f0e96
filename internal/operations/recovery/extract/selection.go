// SPDX-License-Identifier: Apache-2.0

// Package extract brings namespaces and single objects back from an etcd snapshot into the running cluster (docs/adr/0118-extracts.md).
package extract

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/slipway-project/slipway/internal/data/etcd/contents"
	"github.com/slipway-project/slipway/internal/operations"
)

// The resources that have rules of their own.
const (
	namespaces = "namespaces"
	claims     = "persistentvolumeclaims"
	volumes    = "persistentvolumes"
	events     = "events"
)

// Selector is a whole namespace, or the objects of a kind and a name, in which * matches any part.
type Selector struct {
	text, namespace, kind, name string
}

func (s Selector) String() string { return s.text }

var validKind = regexp.MustCompile(`^([a-z0-9][a-z0-9.-]*|\*)$`)

// Parse reads NAMESPACE, NAMESPACE/KIND/NAME, and KIND/NAME for objects outside of namespaces.
func Parse(arguments []string) ([]Selector, error) {
	var all []Selector
	for _, text := range arguments {
		s, parts := Selector{text: text}, strings.Split(text, "/")
		switch {
		case len(parts) == 1:
			s.namespace = text
		case len(parts) == 2 && slices.Contains([]string{"ns", "namespace", namespaces}, strings.ToLower(parts[0])):
			s.namespace = parts[1]
		case len(parts) == 2:
			s.kind, s.name = strings.ToLower(parts[0]), parts[1]
		case len(parts) == 3:
			s.namespace, s.kind, s.name = parts[0], strings.ToLower(parts[1]), parts[2]
		}
		_, badPattern := path.Match(s.name, "")
		badNamespace := (s.namespace != "" || s.kind == "") && len(validation.IsDNS1123Label(s.namespace)) > 0
		badObject := s.kind != "" && !validKind.MatchString(s.kind)
		if slices.Contains(parts, "") || badPattern != nil || badNamespace || badObject {
			return nil, operations.UsageErrorf("%.100q names nothing; write a namespace such as shop, an object such as shop/secret/db, "+
				"or one outside of namespaces such as clusterrole/reader", text)
		}
		all = append(all, s)
	}
	return all, nil
}

// ExpandKinds replaces the short names of kinds, such as pvc, that a cluster knows.
func ExpandKinds(all []Selector, mapper meta.RESTMapper) {
	for i, s := range all {
		if s.kind == "" || s.kind == "*" {
			continue
		}
		if found, err := mapper.KindsFor(schema.ParseGroupResource(s.kind).WithVersion("")); err == nil && len(found) > 0 {
			all[i].kind = strings.ToLower(found[0].GroupKind().String())
		}
	}
}

func (s Selector) isNamespace() bool { return s.kind == "" }

// namesOne is true without a pattern.
func (s Selector) namesOne() bool { return !s.isNamespace() && !strings.Contains(s.kind+s.name, "*") }

// mayMatch needs no decoded object.
func (s Selector) mayMatch(key contents.Key) bool {
	if s.isNamespace() {
		return key.Resource == namespaces && key.Name == s.namespace || key.Namespace == s.namespace
	}
	matches, _ := path.Match(s.name, key.Name)
	return matches && key.Namespace == s.namespace
}

func (s Selector) matches(o *object) bool {
	if !s.mayMatch(o.Key) || s.isNamespace() || s.kind == "*" {
		return s.mayMatch(o.Key)
	}
	plural, group, _ := strings.Cut(o.Resource, ".")
	singular := strings.ToLower(o.kind.Kind)
	if o.problem != nil { // its kind is unknown
		singular = strings.TrimSuffix(plural, "s")
	} else {
		group = o.kind.Group
	}
	word, wantedGroup, _ := strings.Cut(s.kind, ".")
	return (word == singular || word == plural) && (wantedGroup == "" || wantedGroup == group)
}
