// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"bufio"
	"fmt"
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// maxPhrasesPerThousand is the limit for each folder, in comments, messages and docs. Kubernetes
// projects have 0.2 to 0.9 with the same patterns.
const maxPhrasesPerThousand = 1.0

// minWords is the minimum size of a folder for a meaningful rate.
const minWords = 200

// phrase is a line of phrases.txt.
type phrase struct {
	pattern *regexp.Regexp
	instead string
	parsed  *syntax.Regexp
}

// passage is a comment, a string literal with a sentence, or a page.
type passage struct {
	file string
	line int
	text string
}

func readPhrases(t *testing.T) []phrase {
	t.Helper()
	var phrases []phrase
	lines := bufio.NewScanner(strings.NewReader(read(t, "test/sourcetree/phrases.txt")))
	for lines.Scan() {
		pattern, instead, ok := strings.Cut(lines.Text(), "\t")
		if strings.HasPrefix(pattern, "#") || pattern == "" {
			continue
		}
		if !ok {
			t.Fatalf("phrases.txt: no tab and no plain wording after %q", pattern)
		}
		pattern = strings.ReplaceAll(pattern, " ", `\s+`)
		parsed, err := syntax.Parse(pattern, syntax.Perl)
		if err != nil {
			t.Fatal(err)
		}
		phrases = append(phrases, phrase{regexp.MustCompile("(?i)" + pattern), instead, parsed})
	}
	return phrases
}

// TestPlainWords finds phrases that make newcomers stop, in comments, messages and docs.
func TestPlainWords(t *testing.T) {
	phrases := readPhrases(t)
	words := map[string]int{}
	found := map[string][]string{}
	for _, p := range passages(t) {
		folder := path.Dir(p.file)
		words[folder] += len(strings.Fields(p.text))
		found[folder] = append(found[folder], matches(p, phrases)...)
	}
	for folder, places := range found {
		rate := 1000 * float64(len(places)) / float64(words[folder])
		if words[folder] >= minWords && rate > maxPhrasesPerThousand {
			t.Errorf("%s: %.1f phrases of test/sourcetree/phrases.txt in 1,000 words, at most %.1f:\n%s",
				folder, rate, maxPhrasesPerThousand, strings.Join(places, "\n"))
		}
	}
}

// matches lists the phrases in a passage. If two patterns overlap, the first one counts.
func matches(p passage, phrases []phrase) []string {
	var places []string
	var taken [][]int
	lower := strings.ToLower(p.text)
	for _, phrase := range phrases {
		if !mayMatch(phrase.parsed, lower) {
			continue
		}
		for _, at := range phrase.pattern.FindAllStringIndex(p.text, -1) {
			if slices.ContainsFunc(taken, func(other []int) bool { return at[0] < other[1] && other[0] < at[1] }) {
				continue
			}
			taken = append(taken, at)
			line := p.line + strings.Count(p.text[:at[0]], "\n")
			places = append(places, fmt.Sprintf("  %s:%d: %q: %s", p.file, line, p.text[at[0]:at[1]], phrase.instead))
		}
	}
	return places
}

// mayMatch reports whether a text in lower case has the literals that a pattern requires. This is many times faster than the pattern.
func mayMatch(pattern *syntax.Regexp, text string) bool {
	switch pattern.Op {
	case syntax.OpLiteral:
		return strings.Contains(text, strings.ToLower(string(pattern.Rune)))
	case syntax.OpAlternate:
		return slices.ContainsFunc(pattern.Sub, func(choice *syntax.Regexp) bool { return mayMatch(choice, text) })
	case syntax.OpConcat, syntax.OpCapture, syntax.OpPlus:
		return !slices.ContainsFunc(pattern.Sub, func(part *syntax.Regexp) bool { return !mayMatch(part, text) })
	}
	return true
}

func passages(t *testing.T) []passage {
	t.Helper()
	var all []passage
	for _, file := range files(t, func(path string) bool { return strings.HasSuffix(path, ".md") }) {
		all = append(all, passage{file, 1, read(t, file)})
	}
	for _, file := range files(t, isGo) {
		if generated(read(t, file)) {
			continue
		}
		set, tree := parse(t, file)
		for _, group := range tree.Comments {
			all = append(all, passage{file, set.Position(group.Pos()).Line, strings.TrimSuffix(group.Text(), "\n")})
		}
		ast.Inspect(tree, func(node ast.Node) bool {
			if literal, ok := node.(*ast.BasicLit); ok && literal.Kind == token.STRING {
				if text, err := strconv.Unquote(literal.Value); err == nil && strings.Contains(text, " ") {
					all = append(all, passage{file, set.Position(literal.Pos()).Line, text})
				}
			}
			return true
		})
	}
	return all
}

func TestPhrasesAreFound(t *testing.T) {
	places := matches(passage{"a.go", 7, "The\tcontroller\ntells\nwhat\tis\tleft."}, readPhrases(t))
	if len(places) != 2 || !strings.Contains(places[0], "a.go:8") || !strings.Contains(places[1], "a.go:9") {
		t.Errorf("two phrases on two lines are not reported there: %q", places)
	}
}
