// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/tools/txtar"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/engine/statemetrics"
	"github.com/slipway-project/slipway/internal/management/standalone/backups"
	"github.com/slipway-project/slipway/internal/operations/inspection/findings"
)

// nameFacts returns the names that users find in objects and around the program, and use in
// scripts, queries and alerts.
func nameFacts(s *source) ([]fact, error) {
	o := newOrigins(s)
	facts := slices.Concat(o.qualifiedNames(), o.conditionFacts(), o.managerFacts(), o.variableFacts(), metricFacts())
	for _, read := range []func() ([]fact, error){installedFacts, targetFacts, shownFacts} {
		more, err := read()
		if err != nil {
			return nil, err
		}
		facts = append(facts, more...)
	}
	return facts, nil
}

// qualified matches Slipway's labels, annotations, finalizers and taints.
var qualified = regexp.MustCompile(`^(([a-z0-9-]+\.)*x-k8s\.io|([a-z0-9-]+\.)*slipway\.dev)/[A-Za-z0-9._-]+$`)

// qualifiedNames finds names by their form, because each is one constant.
func (o *origins) qualifiedNames() []fact {
	var facts []fact
	for _, expression := range o.info.Types {
		if known := expression.Value; known != nil && known.Kind() == constant.String && qualified.MatchString(constant.StringVal(known)) {
			facts = append(facts, fact{subject: "name " + constant.StringVal(known)})
		}
	}
	return facts
}

// named returns a fact for each text that matches a form.
func named(what string, texts map[string]bool, form string) []fact {
	matches := regexp.MustCompile(form).MatchString
	var facts []fact
	for text := range texts {
		if matches(text) {
			facts = append(facts, fact{subject: what + " " + text})
		}
	}
	return facts
}

// conditionFacts returns the types and reasons of conditions.
func (o *origins) conditionFacts() []fact {
	var kinds, reasons []value
	for object, given := range o.given {
		if object.Pkg() == nil || object.Pkg().Path() != "k8s.io/apimachinery/pkg/apis/meta/v1" || !object.(*types.Var).IsField() {
			continue
		}
		switch {
		case !o.isFieldOf(object, "Condition"):
		case object.Name() == "Type":
			kinds = append(kinds, given...)
		case object.Name() == "Reason":
			reasons = append(reasons, given...)
		}
	}
	const word = `^[A-Z][A-Za-z0-9]+$`
	return append(named("condition", o.texts(kinds...), word), named("reason", o.texts(reasons...), word)...)
}

func (o *origins) isFieldOf(field types.Object, of string) bool {
	owner, ok := field.Pkg().Scope().Lookup(of).Type().Underlying().(*types.Struct)
	if !ok {
		return false
	}
	return slices.Contains(slices.Collect(owner.Fields()), field.(*types.Var))
}

// managerFacts returns the parts of field managers: names of controllers and values of Aspect.
func (o *origins) managerFacts() []fact {
	var owners []value
	for _, file := range o.files {
		ast.Inspect(file, func(node ast.Node) bool {
			if call, ok := node.(*ast.CallExpr); ok && len(call.Args) == 1 {
				converted := o.info.Types[call.Fun]
				if converted.IsType() && converted.Type.String() == "sigs.k8s.io/controller-runtime/pkg/client.FieldOwner" {
					owners = append(owners, value{expression: call.Args[0]})
				}
			}
			return true
		})
	}
	return named("field manager of", o.texts(owners...), `^[a-z][a-z0-9-]*$`)
}

// variableFacts returns the environment variables that the program reads.
func (o *origins) variableFacts() []fact {
	var read []value
	for _, file := range o.files {
		ast.Inspect(file, func(node ast.Node) bool {
			if call, ok := node.(*ast.CallExpr); ok {
				if called := o.called(call); called != nil && slices.Contains([]string{"os.Getenv", "os.LookupEnv"}, called.FullName()) {
					read = append(read, value{expression: call.Args[0]})
				}
			}
			return true
		})
	}
	return named("environment variable", o.texts(read...), `^[A-Z][A-Z0-9_]+$`)
}

// metricFacts returns the program's own metrics.
func metricFacts() []fact {
	described := make(chan *prometheus.Desc)
	go func() {
		defer close(described)
		metrics.Registry.(prometheus.Collector).Describe(described)
		statemetrics.Collector{}.Describe(described)
		(&findings.Collector{}).Describe(described)
		backups.Collector{}.Describe(described)
	}()
	form := regexp.MustCompile(`fqName: "(slipway_[^"]+)".*variableLabels: \{([^}]*)\}`)
	var facts []fact
	for one := range described {
		if match := form.FindStringSubmatch(one.String()); match != nil {
			facts = append(facts, fact{"metric " + match[1], "labels " + match[2]})
		}
	}
	return facts
}

// installedFacts returns the installed objects besides CRDs.
func installedFacts() ([]fact, error) {
	files, err := filepath.Glob(filepath.Join(root, "deploy", "rbac", "*.yaml"))
	if err != nil || len(files) == 0 {
		return nil, fmt.Errorf("found no manifests in deploy/rbac: %w", err)
	}
	var facts []fact
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			var object unstructured.Unstructured
			if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
				return nil, fmt.Errorf("parse %s: %w", file, err)
			}
			if object.GetKind() != "" {
				facts = append(facts, fact{subject: strings.TrimSpace(fmt.Sprintf("installed %s %s %s", object.GetKind(), object.GetName(), object.GetNamespace()))})
			}
		}
	}
	return facts, nil
}

// targetFacts returns the targets that make prints.
func targetFacts() ([]fact, error) {
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		return nil, err
	}
	var facts []fact
	for _, target := range regexp.MustCompile(`(?m)^([a-z0-9-]+):.*## `).FindAllStringSubmatch(string(makefile), -1) {
		facts = append(facts, fact{subject: "make " + target[1]})
	}
	return facts, nil
}

// shownFacts returns the conditions in golden plans.
func shownFacts() ([]fact, error) {
	form := regexp.MustCompile(`\n +reason: (\w+)\n +status: "(\w+)"\n +type: (\w+)\n`)
	var facts []fact
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || filepath.Ext(path) != ".txtar" {
			return err
		}
		archive, err := txtar.ParseFile(path)
		if err != nil {
			return err
		}
		for _, file := range archive.Files {
			if file.Name != "plan.txt" {
				continue
			}
			for _, shown := range form.FindAllSubmatch(file.Data, -1) {
				facts = append(facts, fact{subject: fmt.Sprintf("condition %s shows reason %s", shown[3], shown[1])})
			}
		}
		return nil
	})
	return facts, err
}
