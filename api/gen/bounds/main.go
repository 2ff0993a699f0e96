// SPDX-License-Identifier: Apache-2.0

// Command bounds adds limits to generated CustomResourceDefinitions that markers cannot express: limits on the values of
// maps and inside fields whose Go type belongs to another module. Without them, the API server estimates the cost of a
// CEL rule over such a field for the largest possible request and rejects the rule. It also adds the older version of ExtensionConfig.
//
//	bounds <folder of CRDs>
package main

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

type object = map[string]any

// bound is a limit for all paths with this suffix, in every CRD.
type bound struct {
	path  string // names of properties, separated by dots; {} for the values of a map, [] for the items of a list
	name  string
	value any
}

// bounds are the limits to add. A label value has at most 63 characters and a key at most 317: a prefix of 253, a slash
// and a name of 63. The numbers of entries are far above realistic ones.
var bounds = slices.Concat(
	[]bound{{"metadata.labels.{}", "maxLength", 63}},
	selector("spec.selector"), selector("spec.clusterSelector"),
	listedSelector("spec.machines.[].selector"), listedSelector("spec.machines.[].clusterSelector"),
	listedSelector("spec.pods.[].selector"), listedSelector("spec.pods.[].namespaceSelector"),
)

// listedSelector is for the selectors in a list, for which a rule over all values would cost too much.
func listedSelector(path string) []bound {
	return append(selector(path), bound{path + ".matchExpressions.[].values.[]", "pattern", `^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$`})
}

func selector(path string) []bound {
	return []bound{
		{path + ".matchLabels", "maxProperties", 100},
		{path + ".matchLabels.{}", "maxLength", 63},
		{path + ".matchExpressions", "maxItems", 20},
		{path + ".matchExpressions.[].key", "maxLength", 317},
		{path + ".matchExpressions.[].values", "maxItems", 400},
		{path + ".matchExpressions.[].values.[]", "maxLength", 63},
	}
}

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: bounds <folder of CRDs>")
		os.Exit(2)
	}
	if err := run(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "bounds:", err)
		os.Exit(1)
	}
}

func run(folder string) error {
	files, err := filepath.Glob(filepath.Join(folder, "*.yaml"))
	if err != nil {
		return fmt.Errorf("find CRDs: %w", err)
	}
	used := map[string]bool{}
	for _, file := range files {
		if err := setAll(file, used); err != nil {
			return err
		}
	}
	for _, b := range bounds {
		if !used[b.path] {
			return fmt.Errorf("find %s: no CRD in %s has such a field", b.path, folder)
		}
	}
	return nil
}

// setAll sets the bounds in one file and records their paths in used. It does not rewrite a file without any of them.
func setAll(file string, used map[string]bool) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("read CRD: %w", err)
	}
	var crd object
	if err := yaml.Unmarshal(text, &crd); err != nil {
		return fmt.Errorf("parse %s: %w", file, err)
	}
	changed := false
	spec, _ := crd["spec"].(object)
	versions, _ := spec["versions"].([]any)
	for _, version := range versions {
		version, _ := version.(object)
		schema, _ := version["schema"].(object)
		walk("", schema["openAPIV3Schema"], func(path string, place object) {
			for _, b := range bounds {
				if strings.HasSuffix(path, "."+b.path) {
					place[b.name] = b.value
					used[b.path], changed = true, true
				}
			}
		})
	}
	if spec["group"] == "runtime.cluster.x-k8s.io" {
		spec["versions"], changed = append(versions[:1], withOldName(versions[0].(object))), true
	}
	if !changed {
		return nil
	}
	text, err = yaml.Marshal(crd)
	if err != nil {
		return fmt.Errorf("write %s: %w", file, err)
	}
	if err := os.WriteFile(file, append([]byte("---\n"), text...), 0o644); err != nil {
		return fmt.Errorf("write CRD: %w", err)
	}
	return nil
}

// withOldName returns v1alpha1 of ExtensionConfig, which vendors publish. Its spec is the same, so it needs no conversion.
func withOldName(stored object) object {
	old := maps.Clone(stored)
	old["name"], old["storage"], old["deprecated"] = "v1alpha1", false, true
	return old
}

// walk visits a schema and all its subschemas.
func walk(path string, schema any, visit func(path string, place object)) {
	place, ok := schema.(object)
	if !ok {
		return
	}
	visit(path, place)
	properties, _ := place["properties"].(object)
	for name, property := range properties {
		walk(path+"."+name, property, visit)
	}
	walk(path+".{}", place["additionalProperties"], visit)
	walk(path+".[]", place["items"], visit)
}
