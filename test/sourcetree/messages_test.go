// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"strings"
	"testing"
)

// readsForeignText reports whether a file may parse messages: each file of the package foreign, and foreign.go in the two
// programs that are built without the rest of the tree.
func readsForeignText(file string) bool {
	alone := strings.HasPrefix(file, "internal/nodeagent/") || strings.HasPrefix(file, "internal/podnetwork/")
	return path.Dir(file) == "internal/"+foreignText || alone && path.Base(file) == "foreign.go"
}

// TestNoCodeParsesMessages keeps decisions independent of wording. A fact of Slipway gets a type, a reason or a field.
func TestNoCodeParsesMessages(t *testing.T) {
	sources := map[string]*ast.File{}
	for _, file := range files(t, func(file string) bool {
		product := strings.HasPrefix(file, "cmd/") || strings.HasPrefix(file, "internal/")
		return product && isGo(file) && !strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/") && !readsForeignText(file)
	}) {
		_, sources[file] = parse(t, file)
	}
	for _, found := range parsedMessages(sources) {
		t.Errorf("%s:%d: %s reads a message; give the fact a type, or read another program's text in internal/%s",
			found.file, positions.Position(found.at).Line, found.how, foreignText)
	}
}

func TestRuleFindsParsedMessages(t *testing.T) {
	const library = `package words
const Gone = "is gone"
const Kind = "Gone"
const Separator = "; "
func Has(text, part string) bool { return strings.Contains(text, part) }
func IsGone(text string) bool { return Has(text, Gone) }
func Lines(text string) []string { return strings.Split(text, "\n") }
func Redact(text string) string { return strings.ReplaceAll(text, "password", "") }
func Of(c Condition) string { return c.Message }`
	for body, want := range map[string]bool{
		`_ = strings.Contains(err.Error(), "timeout")`:                                  true,
		`_ = strings.HasPrefix(c.Message, name)`:                                        true,
		`_ = strings.Contains(name, event.Note)`:                                        true,
		`_, _, _ = strings.Cut(problem, words.Gone)`:                                    true,
		`_ = strings.TrimPrefix(*status.FailureMessage, "error: ")`:                     true,
		`_ = strings.Replace(c.Message, "is", "was", 1)`:                                true,
		`_ = bytes.Contains([]byte(job.Err), []byte("full"))`:                           true,
		`_ = strings.Contains(fmt.Sprint(err), "full")`:                                 true,
		`_ = strings.Contains(fields["message"].(string), "full")`:                      true,
		`a := strings.ToLower(c.Message); b := a[1:] + "."; _ = strings.Index(b, "x")`:  true,
		`for _, line := range words.Lines(c.Message) { _ = line == "done" }`:            true,
		`for _, one := range result.Warnings { _ = strings.HasSuffix(one, "old") }`:     true,
		`text, _, _ := unstructured.NestedString(o, "message"); _ = text != words.Gone`: true,
		`first, _, _ := strings.Cut(c.Message, ":"); switch first { case "etcd": }`:     true,
		`_ = c.Message == fmt.Sprintf("%s is gone", name)`:                              true,
		`_ = number.FindStringSubmatch(c.Message)`:                                      true,
		`_, _ = fmt.Sscanf(c.Message, "%d of %d", &a, &b)`:                              true,
		`_ = slices.Contains([]string{"a b"}, c.Message)`:                               true,
		`_ = words.IsGone(c.Message)`:                                                   true,
		`_ = strings.Contains(words.Of(c), "full")`:                                     true,
		`_ = slices.ContainsFunc(result.Problems, words.IsGone)`:                        true,

		`_ = strings.Contains(name, "full") || words.IsGone(name)`: false,
		`_ = c.Message == "" || c.Message != old.Message`:          false,
		`_ = c.Reason == "Gone" || c.Cause == words.Kind`:          false,
		`_ = strings.ReplaceAll(c.Message, "\n", "\n  ")`:          false,
		`_ = strings.ReplaceAll(err.Error(), name, "***")`:         false,
		`_ = strings.Split(c.Message, words.Separator)`:            false,
		`_ = spaces.ReplaceAllString(c.Message, " ")`:              false,
		`_ = words.Lines(c.Message)`:                               false,
		`_ = words.Redact(c.Message)`:                              false,
		`_ = foreign.IsTimeout(err.Error())`:                       false,
	} {
		sources := map[string]*ast.File{}
		for file, text := range map[string]string{
			"internal/words/words.go": library,
			"internal/user/user.go": "package user\nimport \"" + module + "/internal/words\"\n" +
				"var number, spaces = regexp.MustCompile(`(\\d+) Pods`), regexp.MustCompile(`\\s+`)\nfunc f(name, problem string, err error) {" + body + "}",
		} {
			parsed, err := parser.ParseFile(token.NewFileSet(), file, text, parser.SkipObjectResolution)
			if err != nil {
				t.Fatal(err)
			}
			sources[file] = parsed
		}
		if found := parsedMessages(sources); (len(found) > 0) != want {
			t.Errorf("%s: found %v, want a finding: %t", body, found, want)
		}
	}
}
