// SPDX-License-Identifier: Apache-2.0

package ignition

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	transpiler "github.com/flatcar/container-linux-config-transpiler/config"
	v2 "github.com/flatcar/ignition/config/v2_3/types"
	"github.com/flatcar/ignition/config/validate"
	"github.com/flatcar/ignition/config/validate/report"
	"go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/system/foreign"
)

// Limits of a Container Linux Config with its aliases expanded. Some checks of the transpiler take quadratic time.
const (
	maxValues = 10_000
	maxBytes  = 256 << 10
)

// Transpile converts a Container Linux Config. ignored names the positions of unknown keys. With strict, all warnings are errors.
func Transpile(text string, strict bool) (config v2.Config, ignored string, err error) {
	if text == "" {
		return v2.Config{}, "", nil
	}
	if err := checkYAML(text); err != nil {
		return v2.Config{}, "", err
	}
	defer func() {
		// The transpiler panics if it reaches the URL of a file through an alias.
		if recover() != nil {
			err = errors.New("the transpiler cannot read it; write it without YAML aliases and merge keys")
		}
	}()
	parsed, tree, found := transpiler.Parse([]byte(text))
	if found.IsFatal() && found.Entries[0].Line == 0 {
		return v2.Config{}, "", fmt.Errorf("%sa value has the wrong type for a Container Linux Config", lineOf(found.Entries[0].Message))
	}
	for i, file := range parsed.Storage.Files {
		if file.Contents.Local != "" {
			return v2.Config{}, "", fmt.Errorf("storage.files[%d].contents.local: files of the management cluster are not read; use inline", i)
		}
	}
	if !found.IsFatal() {
		var further report.Report
		config, further = transpiler.Convert(parsed, "", tree)
		found.Merge(further)
	}
	switch {
	case found.IsFatal():
		return v2.Config{}, "", errors.New(describe(found, isError))
	case strict && len(found.Entries) > 0:
		return v2.Config{}, "", fmt.Errorf("%s; correct it, or remove strict", describe(found, func(report.Entry) bool { return true }))
	}
	return config, describe(found, func(entry report.Entry) bool { return foreign.IsUnknownIgnitionKey(entry.Message) }), nil
}

// Validate returns the errors that Ignition finds in a part of specification 2.3.
func Validate(part any) error {
	if found := validate.ValidateWithoutSource(reflect.ValueOf(part)); found.IsFatal() {
		return errors.New(describe(found, isError))
	}
	return nil
}

var butaneHeader = regexp.MustCompile(`(?m)^version: *["']?\d+\.\d+\.\d`)

// checkYAML enforces the limits. It also refuses repeated keys, for each pair of which the transpiler would create a message.
func checkYAML(text string) error {
	var document yaml.Node
	if err := yaml.Unmarshal([]byte(text), &document); err != nil {
		return fmt.Errorf("%sit is not valid YAML; check its indentation and quotes, and remove tabs, no-break spaces and code fences", lineOf(err.Error()))
	}
	if butaneHeader.MatchString(text) {
		return errors.New("it has the version of a Butane config; write a Container Linux Config, without variant and version")
	}
	nodes, size := []*yaml.Node{&document}, 0
	for i := 0; i < len(nodes); i++ {
		node := cmp.Or(nodes[i].Alias, nodes[i])
		nodes, size = append(nodes, node.Content...), size+len(node.Value)+len(node.Tag)
		if len(nodes) > maxValues || size > maxBytes {
			return fmt.Errorf("with its aliases expanded it exceeds %d values or %d KiB; shorten it", maxValues, maxBytes>>10)
		}
		keys := map[string]bool{}
		for at := 0; node.Kind == yaml.MappingNode && at < len(node.Content); at += 2 {
			key := node.Content[at]
			if keys[key.Value] {
				return fmt.Errorf("line %d: the key is repeated; join the two", key.Line)
			}
			keys[key.Value] = true
		}
	}
	return nil
}

func lineOf(yamlError string) string {
	if line := foreign.YAMLLine(yamlError); line > 0 {
		return fmt.Sprintf("line %d: ", line)
	}
	return ""
}

func isError(entry report.Entry) bool { return entry.Kind == report.EntryError }

// describe lists the first of the selected entries. It sorts them, because their order is random.
func describe(found report.Report, selected func(report.Entry) bool) string {
	slices.SortFunc(found.Entries, func(a, b report.Entry) int { return cmp.Or(a.Line-b.Line, strings.Compare(a.Message, b.Message)) })
	var texts []string
	for _, entry := range found.Entries {
		if !selected(entry) {
			continue
		}
		text := foreign.IgnitionProblem(entry.Message)
		if entry.Line > 0 {
			text = fmt.Sprintf("line %d: %s", entry.Line, text)
		}
		texts = append(texts, text)
	}
	const most = 3
	texts = slices.Compact(texts)
	if len(texts) > most {
		texts = append(texts[:most], fmt.Sprintf("and %d more", len(texts)-most))
	}
	return strings.Join(texts, ", ")
}
