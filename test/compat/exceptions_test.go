// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/yaml"
)

// An exception allows intended breaks.
type exception struct {
	// Broken lists the beginnings of the breaks' messages. For a policy or a request, it has the whole subject.
	Broken []string `json:"broken"`
	// Reason explains the advantage for users.
	Reason string `json:"reason"`
	// Prevents names the destructive result that the requests had before they were refused.
	Prevents string `json:"prevents"`
	// RefusesNoMore states that the policies refuse no request that worked before.
	RefusesNoMore bool `json:"refusesNoMore"`
}

func (e exception) validate() error {
	lists := func(prefix string) bool {
		return slices.ContainsFunc(e.Broken, func(beginning string) bool { return strings.HasPrefix(beginning, prefix) })
	}
	switch prevents := strings.TrimSpace(e.Prevents) != ""; {
	case len(e.Broken) == 0 || slices.Contains(e.Broken, "") || strings.TrimSpace(e.Reason) == "":
		return errors.New("needs both broken and reason")
	case lists(requestSubject) && !prevents:
		return errors.New("refuses a request, so it needs prevents with the destructive result")
	case lists(policySubject) && prevents == e.RefusesNoMore:
		return errors.New("changes a policy, so it needs either prevents with the destructive result, or refusesNoMore")
	}
	return nil
}

func hasAnyPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// exceptions records which exceptions were needed, also by parallel tests.
type exceptions struct {
	all  []exception
	used *sync.Map
}

func newExceptions(all ...exception) exceptions { return exceptions{all, &sync.Map{}} }

func readExceptions(t *testing.T) exceptions {
	t.Helper()
	var all []exception
	if err := yaml.UnmarshalStrict(readFile(t, filepath.Join("testdata", "exceptions.yaml")), &all); err != nil {
		t.Fatalf("parse exceptions.yaml: %v", err)
	}
	for _, one := range all {
		if err := one.validate(); err != nil {
			t.Errorf("exceptions.yaml: %+v %v", one, err)
		}
	}
	return newExceptions(all...)
}

// excuse returns the breaks that no exception covers.
func (e exceptions) excuse(broken []string) []string {
	return slices.DeleteFunc(slices.Clone(broken), func(message string) bool {
		covered := false
		for _, one := range e.all {
			for _, beginning := range one.Broken {
				if covers(beginning, message) {
					covered = true
					e.used.Store(beginning, true)
				}
			}
		}
		return covered
	})
}

// covers needs the whole subject of a refusal, because a part of it would also allow later ones.
func covers(beginning, message string) bool {
	if hasAnyPrefix(message, policySubject, requestSubject) {
		subject, _, _ := strings.Cut(message, separator)
		return subject == beginning
	}
	return strings.HasPrefix(message, beginning)
}

// unused returns the selected exceptions that have no break.
func (e exceptions) unused(selects func(beginning string) bool) []string {
	var found []string
	for _, one := range e.all {
		for _, beginning := range one.Broken {
			if _, used := e.used.Load(beginning); !used && selects(beginning) {
				found = append(found, beginning)
			}
		}
	}
	return found
}

func (e exceptions) reportUnused(t *testing.T, selects func(beginning string) bool) {
	t.Helper()
	for _, beginning := range e.unused(selects) {
		t.Errorf("exceptions.yaml allows %q, which is not broken: remove it", beginning)
	}
}

// ofPrograms selects the exceptions for TestPrograms.
func ofPrograms(beginning string) bool {
	return !hasAnyPrefix(beginning, fileSubject, outputSubject, momentSubject, requestSubject)
}

func ofRequests(beginning string) bool { return strings.HasPrefix(beginning, requestSubject) }
