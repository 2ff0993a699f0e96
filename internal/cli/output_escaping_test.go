// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/operations/inspection/outline"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// Only the listed files may bypass the escaping writer.
func TestOnlyEscapedTextReachesTerminal(t *testing.T) {
	allowed := map[string][]string{
		"os.Stdout": {"main.go"}, "os.Stderr": {"main.go"}, "fmt.Print": nil, "fmt.Println": nil, "fmt.Printf": nil,
		// For JSON and YAML, kubeconfigs, completion scripts, cursor control, and the user's own program in a tunnel.
		"terminal.Unwrap": {
			"output.go", "access.go", "cluster_create.go", "access_kubeconfig.go", "flags_completion.go", "output_progress.go",
			"inspect_watchtree.go", "access_tunnel.go",
		},
	}
	files, err := filepath.Glob("*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no files (%v)", err)
	}
	used := 0
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		positions := token.NewFileSet()
		parsed, err := parser.ParseFile(positions, file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(parsed, func(node ast.Node) bool {
			selector, ok := node.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			of, ok := selector.X.(*ast.Ident)
			if !ok {
				return true
			}
			name := of.Name + "." + selector.Sel.Name
			if places, guarded := allowed[name]; guarded {
				used++
				if !slices.Contains(places, file) {
					t.Errorf("%s: %s prints unescaped text; use the out or err of tool", positions.Position(node.Pos()), name)
				}
			}
			return true
		})
	}
	if used == 0 {
		t.Error("no calls found; update the list of guarded functions")
	}
}

// Progress and --watch send their own control sequences to a terminal, and none from foreign text.
func TestTerminalEscapesForeignText(t *testing.T) {
	drawn := renderScreen("Cluster "+hostileText, "first\n"+hostileName, 40, 10)
	drawn = strings.TrimSuffix(strings.TrimPrefix(drawn, "\x1b[H"), "\x1b[J")
	lines := strings.Split(strings.TrimSuffix(drawn, "\x1b[K\r\n"), "\x1b[K\r\n")
	var out strings.Builder
	p := newProgress(&out, (&clock{}).now)
	p.columns = 40
	p.start(hostileText)
	p.setDetail(hostileText)
	p.println("%s", hostileText)
	p.failed()
	printed := strings.Split(strings.TrimSuffix(out.String(), "\n"), clearLine)
	if len(lines) != 3 || len(printed) < 4 {
		t.Fatalf("%d lines in %q, %d in %q", len(lines), drawn, len(printed), out.String())
	}
	for _, line := range slices.Concat(lines, printed) {
		if line = strings.TrimSuffix(line, "\n"); terminal.EscapeLine(line) != line {
			t.Errorf("unescaped output: %q", line)
		}
	}
}

// Tables stay aligned with wide characters, combining marks and escaped text.
func TestTableAlignsWideCharacters(t *testing.T) {
	rows := [][]string{{"NAME", "REASON"}, {"漢字", "here"}, {"e\u0301te\u0301 🚢", "here"}, {"a\nb\x1b", "here"}, {strings.Repeat("x", 5000), "here"}}
	var short, all strings.Builder
	if err := writeTable(&short, rows[:4]); err != nil {
		t.Fatal(err)
	}
	if err := writeTable(&all, rows); err != nil {
		t.Fatal(err)
	}
	now := time.Now()
	root := outline.Row{Kind: "Cluster", Name: "漢字漢字", Condition: &metav1.Condition{Type: "Ready", Reason: "here"}}
	root.Children = []outline.Row{{Kind: "Machine", Name: "e\u0301", Condition: &metav1.Condition{Type: "Ready", Reason: "here"}}}
	var tree strings.Builder
	if err := writeTree(&tree, root, now, 60); err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{short.String(), all.String(), tree.String()} {
		at := map[int]bool{}
		for line := range strings.Lines(text) {
			if before, _, found := strings.Cut(line, "here"); found {
				at[terminal.Width(before)] = true
			}
			if terminal.Width(line) > 500 {
				t.Errorf("a line of %d columns", terminal.Width(line))
			}
		}
		if len(at) != 1 {
			t.Errorf("a column starts at %v:\n%s", at, text)
		}
	}
}
