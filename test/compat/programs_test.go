// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/cli"
)

// A surface is one file of a record: one part of the public surface.
type surface struct {
	file  string
	facts func(*testing.T) []fact
	// broken compares recorded facts with present ones.
	broken func(recorded, present map[string]string) ([]string, error)
	// repeats is set if many facts occur below several subjects.
	repeats bool
}

func (s surface) write(path string, facts []fact) error {
	if s.repeats {
		var err error
		if facts, err = fold(facts); err != nil {
			return err
		}
	}
	return os.WriteFile(path, []byte(formatFacts(facts)), 0o644)
}

func (s surface) read(path string) (map[string]string, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	facts := parseFacts(string(text))
	if s.repeats {
		if facts, err = unfold(facts); err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
	}
	return bySubject(facts)
}

func surfaces() []surface {
	return []surface{
		{"go.txt", func(t *testing.T) []fact { return goFacts(mustLoad(t)) }, equal, false},
		{"commands.txt", func(t *testing.T) []fact { return commandFacts(cli.Commands(cli.Wiring{}), kindWords(t)) }, equal, false},
		{"names.txt", func(t *testing.T) []fact {
			facts, err := nameFacts(mustLoad(t))
			if err != nil {
				t.Fatal(err)
			}
			return facts
		}, equal, false},
		{"kinds.txt", func(t *testing.T) []fact { return ofDefinitions(t, kindFacts) }, equal, false},
		{"schemas.txt", func(t *testing.T) []fact { return ofDefinitions(t, schemaFacts) }, narrower, true},
		{policiesFile, func(t *testing.T) []fact { return policyFacts(shippedPolicies(t)) }, otherPolicies, false},
	}
}

// kindWords returns the names that users give to kinds.
func kindWords(t *testing.T) []string {
	t.Helper()
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	var words []string
	for _, one := range definitions {
		words = append(words, one.Spec.Names.Singular, one.Spec.Names.Plural)
		words = append(words, one.Spec.Names.ShortNames...)
	}
	return words
}

func ofDefinitions(t *testing.T, facts func(*definition) []fact) []fact {
	t.Helper()
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	var all []fact
	for _, one := range definitions {
		all = append(all, facts(one)...)
	}
	return all
}

// TestPrograms checks that everything in the recorded versions still works.
func TestPrograms(t *testing.T) {
	t.Parallel()
	folder := filepath.Join("testdata", "programs")
	if *record != "" {
		if err := os.MkdirAll(filepath.Join(folder, *record), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	present := map[string]map[string]string{}
	for _, one := range surfaces() {
		facts := one.facts(t)
		values, err := bySubject(facts)
		if err != nil || len(values) == 0 {
			t.Fatalf("%s: %d facts, %v", one.file, len(values), err)
		}
		if present[one.file] = values; *record != "" {
			must(t, one.write(filepath.Join(folder, *record, one.file), facts))
		}
	}
	allowed, unchecked := readExceptions(t), len(recordedVersions(t, folder, ""))
	eachVersion(t, folder, "", func(t *testing.T, version string) {
		for _, one := range surfaces() {
			if one.file == policiesFile && slices.Contains(namesOnly, version) {
				continue
			}
			recorded, err := one.read(filepath.Join(folder, version, one.file))
			must(t, err)
			broken, err := one.broken(recorded, present[one.file])
			must(t, err)
			for _, message := range allowed.excuse(broken) {
				t.Errorf("works with %s and not any more: %s", version, message)
			}
		}
		unchecked--
	})
	if unchecked == 0 { // an exception may be for any version
		allowed.reportUnused(t, ofPrograms)
	}
	if t.Failed() {
		t.Log("Keep what worked, or name the break in test/compat/testdata/exceptions.yaml with the reason why users are better off with it.")
	}
}
