// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
)

type schema = apiextensionsv1.JSONSchemaProps

// repeatedUpTo is the number of fields up to which a shared type is repeated, because a link would save little.
const repeatedUpTo = 4

// An object is a kind or a field with fields of its own. Each has a section on the page of its kind.
type object struct {
	kind, path string
	schema     *schema
	// children are the objects in its fields. An object of a shared type can be on another page.
	children map[string]*object
}

func kindPages(definitions []*apiextensionsv1.CustomResourceDefinition) pages {
	slices.SortFunc(definitions, func(a, b *apiextensionsv1.CustomResourceDefinition) int {
		return cmp.Compare(a.Spec.Names.Kind, b.Spec.Names.Kind)
	})
	var roots []*object
	for _, definition := range definitions {
		root := storedVersion(definition).Schema.OpenAPIV3Schema.DeepCopy()
		for _, common := range []string{"apiVersion", "kind", "metadata"} {
			delete(root.Properties, common)
		}
		roots = append(roots, &object{kind: definition.Spec.Names.Kind, schema: root})
	}
	findChildren(roots)

	var index page
	index.block("# Kinds")
	index.block("Each page lists the fields of a kind, as `kubectl explain` does. A large type that several fields share is described once, and linked.")
	index.table("Kind", "API version", "Description")
	all := pages{}
	for i, root := range roots {
		spec := definitions[i].Spec
		version := code(spec.Group + "/" + storedVersion(definitions[i]).Name)
		summary, _, _ := strings.Cut(prose(root.schema.Description), ". ")
		index.row("["+root.kind+"](kinds/"+root.file()+")", version, strings.TrimSuffix(summary, ".")+".")

		var p page
		p.block("# %s", root.kind)
		p.block("%s", prose(root.schema.Description))
		names := codeList(append([]string{spec.Names.Plural}, spec.Names.ShortNames...))
		p.block("API version: %s. Scope: %s. Names for `kubectl`: %s. [All kinds](../kinds.md).", version, spec.Scope, names)
		root.write(&p)
		all["kinds/"+root.file()] = p.String()
	}
	all["kinds.md"] = index.String()
	return all
}

func storedVersion(definition *apiextensionsv1.CustomResourceDefinition) apiextensionsv1.CustomResourceDefinitionVersion {
	versions := definition.Spec.Versions
	return versions[slices.IndexFunc(versions, func(version apiextensionsv1.CustomResourceDefinitionVersion) bool { return version.Storage })]
}

// findChildren searches breadth first, so that a shared type is described where its path is shortest: at a KubeadmConfig,
// not at the template of a control plane.
func findChildren(roots []*object) {
	described := map[string]*object{}
	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		parent := queue[0]
		parent.children = map[string]*object{}
		for _, name := range fieldNames(parent.schema) {
			inner, suffix := element(parent.schema.Properties[name])
			if len(inner.Properties) == 0 {
				continue
			}
			rows := allRows(inner)
			content := strings.Join(rows, "\n")
			if described[content] == nil || len(rows) <= repeatedUpTo {
				described[content] = &object{kind: parent.kind, path: parent.pathOf(name) + suffix, schema: inner}
				queue = append(queue, described[content])
			}
			parent.children[name] = described[content]
		}
	}
}

// allRows returns everything that the pages show about the fields below an object. Objects with equal rows share a section.
func allRows(of *schema) []string {
	var rows []string
	for _, name := range fieldNames(of) {
		field := of.Properties[name]
		rows = append(rows, strings.Join([]string{name, typeName(field, "object"), defaultOf(field), describeField(of, name)}, "\t"))
		inner, _ := element(field)
		for _, row := range allRows(inner) {
			rows = append(rows, name+"."+row)
		}
	}
	return rows
}

func fieldNames(of *schema) []string { return slices.Sorted(maps.Keys(of.Properties)) }

func (o *object) file() string { return strings.ToLower(o.kind) + ".md" }

func (o *object) pathOf(field string) string { return strings.TrimPrefix(o.path+"."+field, ".") }

// write writes the table of an object's fields, and then the sections below it.
func (o *object) write(p *page) {
	var below []*object
	p.table("Field", "Type", "Default", "Description")
	for _, name := range fieldNames(o.schema) {
		field, link := o.schema.Properties[name], "object"
		_, suffix := element(field)
		switch child := o.children[name]; {
		case child == nil:
		case child.kind != o.kind:
			link = "[object, as in " + child.kind + "](" + child.file() + anchor(child.path) + ")"
		default:
			link = "[object](" + anchor(child.path) + ")"
			if child.path == o.pathOf(name)+suffix {
				below = append(below, child)
			}
		}
		p.row(code(name), typeName(field, link), defaultOf(field), describeField(o.schema, name))
	}
	for _, child := range below {
		p.block("## %s", code(child.path))
		child.write(p)
	}
}
