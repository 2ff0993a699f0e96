// SPDX-License-Identifier: Apache-2.0

package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/engine"
)

var update = flag.Bool("update", false, "write generated files")

// deploy/rbac matches the declarations of the controllers and the needs of processes that share clusters.
func TestRBACIsGenerated(t *testing.T) {
	objects, err := rbacObjects()
	if err != nil {
		t.Fatal(err)
	}
	checkGeneratedObjects(t, "rbac/slipway-controllers", "Generated from the declarations of the controllers", objects)
	checkGeneratedObjects(t, "rbac/slipway-controllers-namespaces",
		"Besides slipway-controllers.yaml, rights in all namespaces; docs/concepts/rbac.md describes fewer. Generated", roleBindings())
	checkGeneratedObjects(t, "rbac/slipway-controllers-sharing",
		"Besides slipway-controllers.yaml, for processes with --share (docs/guides/on-kubernetes.md). Generated", sharingObjects())
	checkGeneratedObjects(t, "inventory/protection", "Keeps clusterctl from installing other controllers over the built-in providers. Generated", protectionObjects(nil))
}

func checkGeneratedObjects(t *testing.T, name, origin string, objects []client.Object) {
	t.Helper()
	var text strings.Builder
	fmt.Fprintf(&text, "# SPDX-License-Identifier: Apache-2.0\n# %s; go test ./cmd/slipway -update writes it.\n", origin)
	for _, object := range objects {
		raw, err := marshalObject(object)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&text, "---\n%s", raw)
	}
	checkGenerated(t, "../../deploy/"+name+".yaml", text.String())
}

// marshalObject omits the fields that Go types encode although they are empty. Missing rules as null would empty an aggregated role
// at each installation.
func marshalObject(object client.Object) ([]byte, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(object)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"rules", "status"} {
		if value := fields[name]; value == nil || fmt.Sprint(value) == "map[]" {
			delete(fields, name)
		}
	}
	return yaml.Marshal(fields)
}

// docs/development/dependencies.md matches the declarations of the controllers.
func TestGraphIsGenerated(t *testing.T) {
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	checkGenerated(t, "../../docs/development/dependencies.md", "# Dependencies between controllers and kinds\n\n"+
		"Controllers are round, and kinds are boxes. A kind of a provider has the name of its role in the contract.\n"+
		"Generated from the declarations of the controllers; `make gen` writes it.\n\n"+
		"```mermaid\n"+engine.DependencyGraph(known, declarations()...)+"```\n")
}

// No controller may list Secrets or use wildcards.
func TestRBACIsNarrow(t *testing.T) {
	objects, err := rbacObjects()
	if err != nil {
		t.Fatal(err)
	}
	rules := 0
	for _, object := range objects {
		role, ok := object.(*rbacv1.ClusterRole)
		if !ok {
			continue
		}
		for _, rule := range role.Rules {
			rules++
			text := fmt.Sprintf("%v %v", rule.Resources, rule.Verbs)
			if strings.Contains(text, "secrets") && (strings.Contains(text, "list") || strings.Contains(text, "watch")) {
				t.Errorf("a rule allows listing Secrets: %s", text)
			}
			for _, wide := range [][]string{rule.APIGroups, rule.Verbs} {
				if strings.Contains(strings.Join(wide, " "), "*") {
					t.Errorf("a rule has a wildcard: %v %s", rule.APIGroups, text)
				}
			}
		}
	}
	if rules == 0 {
		t.Error("no rules found")
	}
}

func checkGenerated(t *testing.T, path, got string) {
	t.Helper()
	if *update {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("%v; make gen writes it", err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s is outdated (-want +got); update it with: make gen\n%s", path, diff)
	}
}
