// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"encoding/json"
	"errors"
	"go/ast"
	"io"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// imports lists the allowed imports of each area. "/..." includes the packages below a folder.
var imports = map[string][]string{
	"deploy": {}, "inmemory": {}, "system": {}, "nodeagent": {},
	"model":       {"api/...", "deploy", "system/shell"},
	"nodeimage":   {"deploy/addons", "system/..."},
	"engine":      {"api/...", "model/...", "system/..."},
	"controllers": {"api/...", "model/...", "deploy/...", "engine", "engine/extensions", "engine/gates", "engine/indexes", "engine/rotation"},
	"providers": {"api/...", "model/...", "system/...", "inmemory/...", "engine", "engine/gates", "engine/indexes", "engine/jobs", "nodeimage/bundles",
		"nodeagent/protocol"},
	"charts":     {"api/...", "model/...", "system/proxies", "engine", "engine/jobs", "engine/workload"},
	"forecast":   {"api/...", "model/...", "inmemory/...", "engine", "engine/extensions"},
	"management": {"api/...", "model/...", "system/...", "inmemory/apistore/rules"},
	"data":       {"api/...", "model/...", "system/...", "engine", "engine/jobs", "management/backup", "providers/access", "nodeagent/protocol"},
	"operations": {
		"api/...", "model/...", "system/...", "deploy/...", "engine", "forecast", "nodeimage/...", "providers/...", "inmemory/apistore", "data/...",
		"engine/extensions", "engine/rotation", "management/components", "management/standalone", "management/standalone/backups", "management/standalone/datadir",
	},
	"webui": {"api/...", "model/...", "forecast", "operations/..."},
	"cli": {
		"api/...", "model/...", "system/...", "webui", "deploy/...", "engine", "engine/extensions", "forecast", "management/...",
		"operations/...", "nodeimage/...", "providers/...", "data/...",
	},
	"cmd": {
		"api/...", "model/...", "deploy/...", "engine/...", "controllers/...", "providers/...", "forecast", "management/...", "cli", "data/...",
		"nodeagent/commands", "nodeagent/protocol", "nodeimage", "nodeimage/bundles", "charts/...",
	},
	"hack": {"deploy/...", "nodeimage/...", "cli", "system/files", "model/objects/keys"},
	"test": {"..."},
}

// foreignText is the package that reads the messages of other programs.
const foreignText = "system/foreign"

// leaves are packages of providers without dependencies on the engine and API objects.
var leaves = map[string][]string{
	"providers/docker/containers": {"system/...", "model/templates", "providers/docker/policy"},
	"providers/cloudconfig":       {"system/shell", "model/bootstrap/ignition", "nodeagent/protocol"},
	"providers/hosts/remote":      {"api/hosts/...", "model/hosts"},
	"providers/docker/policy":     {},
	"providers/docker/operations": {
		"model/plan", "system/reachability", "providers/docker/containers", "providers/cloudconfig", "providers/docker/policy", "model/safety/nodefiles",
		"providers/access",
	},
	"providers/memory/clusters": {"inmemory/...", "model/bootstrap", "model/credentials", "model/credentials/personal", "providers/cloudconfig"},
}

type listed struct {
	ImportPath string
	Imports    []string
}

func listPackages(t *testing.T, folder string) []listed {
	t.Helper()
	command := exec.Command("go", "list", "-json=ImportPath,Imports", "./...")
	command.Dir = filepath.Join(root, folder)
	output, err := command.Output()
	if err != nil {
		var failed *exec.ExitError
		if errors.As(err, &failed) {
			t.Fatalf("list packages: %v\n%s", err, failed.Stderr)
		}
		t.Fatal(err)
	}
	var packages []listed
	for decoder := json.NewDecoder(strings.NewReader(string(output))); ; {
		var one listed
		if err := decoder.Decode(&one); errors.Is(err, io.EOF) {
			return packages
		} else if err != nil {
			t.Fatal(err)
		}
		packages = append(packages, one)
	}
}

// ours returns the path of a package of this module below the root or internal; ok is false for other packages.
func ours(importPath string) (path string, ok bool) {
	path, ok = strings.CutPrefix(importPath, module+"/")
	return strings.TrimPrefix(path, "internal/"), ok
}

func matchesAny(patterns []string, path string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		folder, below := strings.CutSuffix(pattern, "...")
		return path == pattern || below && strings.HasPrefix(path+"/", folder)
	})
}

func TestImportsGoOneWay(t *testing.T) {
	for _, one := range listPackages(t, ".") {
		path, _ := ours(one.ImportPath)
		top, _, _ := strings.Cut(path, "/")
		allowed, known := imports[top]
		if !known {
			t.Errorf("no import rule for %s; add one here and to ARCHITECTURE.md", top)
			continue
		}
		for _, imported := range one.Imports {
			if strings.HasPrefix(imported, "helm.sh/") && path != "charts/helmchild" {
				t.Errorf("%s imports %s: Helm runs only in the limited process (ADR 84)", path, imported)
			}
			if target, ok := ours(imported); ok {
				if problem := forbidden(path, top, target, allowed); problem != "" {
					t.Errorf("%s imports %s: %s", path, target, problem)
				}
			}
		}
	}
}

func forbidden(path, top, target string, allowed []string) string {
	switch {
	case path == foreignText:
		return "every layer may import it, so it imports none"
	case target == foreignText && top != "nodeagent":
		return ""
	}
	if only, leaf := leaves[path]; leaf {
		if !matchesAny(only, target) {
			return "it is a leaf package of its provider"
		}
		return ""
	}
	targetTop, _, _ := strings.Cut(target, "/")
	switch {
	case targetTop == top && top == "controllers":
		return "controllers never import each other; they communicate through API objects"
	case targetTop == top:
		return ""
	case !matchesAny(allowed, target):
		return "imports go one way (ARCHITECTURE.md)"
	}
	return ""
}

// TestAPIImportsLittle keeps the dependencies of programs that use the API types small.
func TestAPIImportsLittle(t *testing.T) {
	for _, one := range listPackages(t, "api") {
		for _, imported := range one.Imports {
			standard := !strings.Contains(strings.Split(imported, "/")[0], ".")
			if !standard && !strings.HasPrefix(imported, "k8s.io/apimachinery/") && !strings.HasPrefix(imported, "k8s.io/api/") &&
				!strings.HasPrefix(imported, module+"/api/") {
				t.Errorf("%s imports %s; api imports apimachinery and k8s.io/api only", one.ImportPath, imported)
			}
		}
	}
}

var controllerFolder = regexp.MustCompile(`^internal/(controllers/|providers/(docker/docker|memory/dev|hosts/host|pools/$|capacity/$))`)

// decidingFiles returns the code that decides: plan and status files of controllers, and pure packages.
func decidingFiles(t *testing.T) []string {
	t.Helper()
	return files(t, func(path string) bool {
		folder, name := filepath.Split(filepath.ToSlash(path))
		if !isGo(path) || strings.HasSuffix(name, "_test.go") {
			return false
		}
		if controllerFolder.MatchString(folder) {
			return strings.HasPrefix(name, "plan") || strings.HasPrefix(name, "state") || strings.HasPrefix(name, "status")
		}
		return strings.HasPrefix(folder, "internal/model/")
	})
}

// TestPlansUseFirstCreationTime keeps ages the same after a move, which creates all objects again.
func TestPlansUseFirstCreationTime(t *testing.T) {
	// The time to report a condition starts again for a copy. Extensions get the stored metadata, which they may write back.
	allowed := []string{"internal/model/objects/lifecycle/origin.go", "internal/model/objects/conditions/conditions.go",
		"internal/model/topology/hooks/objects.go"}
	for _, path := range decidingFiles(t) {
		if strings.Contains(read(t, path), "CreationTimestamp") && !slices.Contains(allowed, path) {
			t.Errorf("%s reads CreationTimestamp; use lifecycle.Created", path)
		}
	}
}

// TestPlansArePure keeps I/O, time and randomness out of the code that decides.
func TestPlansArePure(t *testing.T) {
	impureImports := regexp.MustCompile(`^(os|net|net/http|math/rand|math/rand/v2|crypto/rand|k8s\.io/client-go|sigs\.k8s\.io/controller-runtime)$|^(os|k8s\.io/client-go|sigs\.k8s\.io/controller-runtime)/`)
	impureCalls := []string{"time.Now", "time.Since", "time.Until", "time.Sleep", "time.After", "time.Tick", "metav1.Now"}
	// Pure code may use these names of impure packages, and the types of kubeconfigs.
	pureNames := []string{
		"net.JoinHostPort", "net.SplitHostPort", "net.ParseIP", "clientcmd.Load", "clientcmd.Write", "client.Object", "client.GracePeriodSeconds",
	}
	for _, path := range decidingFiles(t) {
		set, file := parse(t, path)
		impure := map[string]bool{}
		for _, spec := range file.Imports {
			imported := strings.Trim(spec.Path.Value, `"`)
			name := filepath.Base(strings.TrimSuffix(imported, "/v2"))
			if spec.Name != nil {
				name = spec.Name.Name
			}
			impure[name] = impureImports.MatchString(imported) && !strings.HasPrefix(imported, "k8s.io/client-go/tools/clientcmd/api")
		}
		ast.Inspect(file, func(node ast.Node) bool {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			if of, ok := selector.X.(*ast.Ident); ok {
				if name := of.Name + "." + selector.Sel.Name; slices.Contains(impureCalls, name) || impure[of.Name] && !slices.Contains(pureNames, name) {
					t.Errorf("%s: %s", set.Position(selector.Pos()), name)
				}
			}
			return true
		})
	}
}
