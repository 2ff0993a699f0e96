// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"crypto/sha256"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	policiesFile = "policies.txt"
	// partSeparator separates the name of a policy from the name of its part.
	partSeparator = ", "
)

var (
	admissionManifest = regexp.MustCompile(`(?m)^apiVersion: ` + admissionv1.GroupName + `/`)
	variableInUse     = regexp.MustCompile(`\bvariables\.(\w+)`)
	celText           = regexp.MustCompile(`"(\\.|[^"\\])*"|'(\\.|[^'\\])*'`)
	// wording matches a literal of small words with spaces, which is part of a message. No name or value of a field has that form.
	wording = regexp.MustCompile(`^.[a-z0-9 ,.:;%-]*([a-z] | [a-z])[a-z0-9 ,.:;%-]*.$`)
)

// shippedPolicies returns the admission policies, bindings and webhooks in the manifests below deploy.
func shippedPolicies(t *testing.T) (policies []*unstructured.Unstructured) {
	t.Helper()
	must(t, filepath.WalkDir(filepath.Join(root, "deploy"), func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && filepath.Ext(path) == ".yaml" && admissionManifest.Match(readFile(t, path)) {
			policies = append(policies, readObjects(t, path)...)
		}
		return err
	}))
	return slices.DeleteFunc(policies, func(object *unstructured.Unstructured) bool {
		return object.GroupVersionKind().Group != admissionv1.GroupName
	})
}

// policyFacts returns the parts that decide about a request. Messages are left out.
func policyFacts(policies []*unstructured.Unstructured) (facts []fact) {
	for _, policy := range policies {
		add := func(part, value string) {
			facts = append(facts, fact{policySubject + policy.GetKind() + "/" + policy.GetName() + partSeparator + part, value})
		}
		webhooks, _, _ := unstructured.NestedSlice(policy.Object, "webhooks")
		for _, webhook := range webhooks {
			add("webhook "+webhook.(map[string]any)["name"].(string), asJSON(webhook))
		}
		spec, _, _ := unstructured.NestedMap(policy.Object, "spec")
		for field, value := range spec {
			if !slices.Contains([]string{"matchConditions", "validations", "variables"}, field) {
				add(field, asJSON(value))
			}
		}
		for part, expression := range expressionsOf(typed[admissionv1.ValidatingAdmissionPolicy](policy).Spec) {
			add(part, expression)
		}
	}
	return facts
}

// expressionsOf returns the conditions and validations, and the variables that these need.
func expressionsOf(spec admissionv1.ValidatingAdmissionPolicySpec) map[string]string {
	oneLine := func(expression string) string { return strings.Join(strings.Fields(expression), " ") }
	parts, needed := map[string]string{}, map[string]bool{}
	add := func(part, expression string) {
		parts[part] = expression
		for _, use := range variableInUse.FindAllStringSubmatch(expression, -1) {
			needed[use[1]] = true
		}
	}
	for _, condition := range spec.MatchConditions {
		add("condition "+condition.Name, oneLine(condition.Expression))
	}
	for _, validation := range spec.Validations { // they have no names, and their order decides nothing
		add("validation "+digest(oneLine(validation.Expression)), oneLine(validation.Expression))
	}
	for _, variable := range slices.Backward(spec.Variables) { // a variable can use only earlier ones
		if needed[variable.Name] {
			add("variable "+variable.Name, celText.ReplaceAllStringFunc(oneLine(variable.Expression), func(literal string) string {
				return wording.ReplaceAllString(literal, `"..."`)
			}))
		}
	}
	return parts
}

func digest(text string) string {
	return fmt.Sprintf("%.4x", sha256.Sum256([]byte(text)))
}

// otherPolicies describes each policy that is new or differs, because no test can decide whether an expression refuses more than another.
// The digest of its present parts ends the subject, so that an exception does not cover the next change.
func otherPolicies(recorded, present map[string]string) ([]string, error) {
	var broken []string
	before := byPolicy(recorded)
	for policy, is := range byPolicy(present) {
		subject := policy + " at " + digest(asJSON(is)) + separator
		switch was := before[policy]; {
		case was == nil:
			broken = append(broken, subject+"is new")
		case !maps.Equal(was, is):
			broken = append(broken, subject+"differs in "+listOf(append(partsNotIn(was, is), partsNotIn(is, was)...)))
		}
	}
	slices.Sort(broken)
	return broken, nil
}

func byPolicy(facts map[string]string) map[string]map[string]string {
	policies := map[string]map[string]string{}
	for subject, value := range facts {
		policy, part, _ := strings.Cut(subject, partSeparator)
		if policies[policy] == nil {
			policies[policy] = map[string]string{}
		}
		policies[policy][part] = value
	}
	return policies
}

func partsNotIn(others, parts map[string]string) (names []string) {
	for name, value := range parts {
		if others[name] != value {
			names = append(names, name)
		}
	}
	return names
}

// hasOnlyShippedPolicies reports the policies that only the program installs, because TestPrograms would not see their changes.
func (m *management) hasOnlyShippedPolicies() {
	m.Helper()
	shipped := shippedPolicies(m.T)
	for _, kind := range []string{"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"} {
		for _, installed := range m.objectsOf(admissionv1.SchemeGroupVersion.String(), kind) {
			isShipped := slices.ContainsFunc(shipped, func(one *unstructured.Unstructured) bool {
				return one.GetKind() == kind && one.GetName() == installed.GetName()
			})
			if !isShipped {
				m.Errorf("slipway up installs the %s %s, which no manifest below deploy has", kind, installed.GetName())
			}
		}
	}
}
