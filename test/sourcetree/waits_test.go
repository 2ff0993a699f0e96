// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"cmp"
	"go/ast"
	"go/parser"
	"maps"
	"path"
	"regexp"
	"strings"
	"testing"
)

// timing matches the functions from which a poll can be made, as PACKAGE.NAME.
var timing = regexp.MustCompile(`^(time\.(After|AfterFunc|NewTicker|NewTimer|Sleep|Tick)|.*/internal/operations\.Sleep|` +
	`k8s\.io/apimachinery/pkg/util/wait\.(\w*(Poll|Until|Exponential)\w*|Forever)|k8s\.io/client-go/util/retry\.OnError)$`)

// ownTimers are the functions that operations.Wait does not fit, with the reason.
var ownTimers = map[string]string{
	"operations.Sleep":           "the timer of Wait",
	"cli.start":                  "draws the spinner",
	"cli.next":                   "follows a watch",
	"cli.newLivenessProbe":       "runs beside a watch",
	"cli.listSnapshots":          "runs until Ctrl-C",
	"cli.runBackupSchedule":      "runs until Ctrl-C",
	"cli.pauseAtTerminal":        "gives the user time for Ctrl-C",
	"listing.Run":                "restarts a watch",
	"fleet.Run":                  "follows watches",
	"fleet.follow":               "restarts a watch",
	"fleet.probe":                "runs until Ctrl-C",
	"fleet.followControllers":    "runs until Ctrl-C",
	"clustercheck.prepare":       "sends heartbeats",
	"clustercheck.findAbandoned": "counts missed heartbeats",
	"clustercheck.runPod":        "reads the cache of a watch",
	"move.sleep":                 "the simulation replaces the clock of moves",
}

func TestCommandsShareOneWait(t *testing.T) {
	unused := maps.Clone(ownTimers)
	for _, name := range files(t, func(name string) bool {
		return (areaOf(name) == "cli" || areaOf(name) == "operations") && isGo(name) && !strings.HasSuffix(name, "_test.go")
	}) {
		_, file := parse(t, name)
		for _, user := range timerUsers(file) {
			if delete(unused, user); ownTimers[user] == "" {
				t.Errorf("%s: %s has its own timer or poll; use operations.Wait (ADR 103)", name, user)
			}
		}
	}
	for user := range unused {
		t.Errorf("%s has no timer; remove it from ownTimers", user)
	}
	for declaration, want := range map[string]int{
		`func f() { for { <-time.After(1) } }`:          1,
		`func f() { renamed.PollUntilContextCancel() }`: 1,
		`func f() { for { operations.Sleep(nil, 1) } }`: 1,
		`var pause = time.Sleep`:                        1,
		`func f() { time.Now().After(a); a.After(b) }`:  0,
	} {
		file, err := parser.ParseFile(positions, "case.go", `package cli
			import ("time"; renamed "k8s.io/apimachinery/pkg/util/wait"; "`+module+`/internal/operations"); `+declaration, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := timerUsers(file); len(got) != want {
			t.Errorf("%s has the timers %v, want %d", declaration, got, want)
		}
	}
}

func timerUsers(file *ast.File) (users []string) {
	imported := map[string]string{}
	for _, spec := range file.Imports {
		full := strings.Trim(spec.Path.Value, `"`)
		imported[cmp.Or(spec.Name, ast.NewIdent(path.Base(full))).Name] = full
	}
	for _, declaration := range file.Decls {
		user := "a variable"
		if function, ok := declaration.(*ast.FuncDecl); ok {
			user = file.Name.Name + "." + function.Name.Name
		}
		for node := range ast.Preorder(declaration) {
			if selector, ok := node.(*ast.SelectorExpr); ok {
				if from, ok := selector.X.(*ast.Ident); ok && timing.MatchString(imported[from.Name]+"."+selector.Sel.Name) {
					users = append(users, user)
				}
			}
		}
	}
	return users
}
