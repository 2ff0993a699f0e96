// SPDX-License-Identifier: Apache-2.0

package templates

import (
	"io"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

// A search takes up to the size of the compiled expression for each character that it reads. How many it reads cannot be
// predicted: the search for all matches can read the rest of the text for each one, and hardly ever does. So the rules
// search first, through a reader that charges for each character and ends when the evaluation cannot afford the next.

// instructionsPerStep covers both searches.
const instructionsPerStep = 3

// pattern is a regular expression that the evaluation has used.
type pattern struct {
	text string
	// first finds the first match. later finds a match after one character, which gives ^ and \b their context.
	first, later *regexp.Regexp
	// instructions and branches estimate the compiled expression; ranges counts its characters and their ranges.
	instructions, branches, ranges int
	// compileSteps is the cost of compiling it once.
	compileSteps int
}

// pattern charges for the function's own compilation. It returns nil for an invalid expression, which the function reports.
func (m *meter) pattern(text string) *pattern {
	p := m.patterns[text]
	if p == nil {
		p = &pattern{text: text, compileSteps: parseSteps(text)}
		if !m.charge(2 * p.compileSteps) {
			return nil
		}
		parsed, err := syntax.Parse(text, syntax.Perl)
		if err != nil {
			return nil
		}
		p.add(parsed, 1)
		// Each thread of a search has room for all groups.
		p.compileSteps += 4*p.instructions + product(p.instructions, parsed.MaxCap())/2
		if p.instructions < 2000 && (strings.Contains(text, "^") || strings.Contains(text, `\A`)) {
			// For short anchored expressions, the compiler compares the characters of all branches.
			p.compileSteps += product(p.branches, p.branches, p.ranges)/64 + product(p.instructions, p.ranges)/32
		}
		if !m.charge(p.compileSteps) {
			return nil
		}
		if p.first, err = regexp.Compile(text); err != nil {
			return nil
		}
		if m.patterns == nil {
			m.patterns = map[string]*pattern{}
		}
		m.patterns[text] = p
	}
	if !m.charge(p.compileSteps) {
		return nil
	}
	return p
}

// parseSteps covers Unicode's tables, and ranges without case, for which the parser visits each character.
func parseSteps(text string) int {
	steps := 30 + 4*len(text) + 2000*(strings.Count(text, `\p`)+strings.Count(text, `\P`))
	if !ignoresCase.MatchString(text) {
		return steps
	}
	if strings.Contains(text, `\x{`) || utf8.RuneCountInString(text) < len(text) {
		return steps + product(strings.Count(text, "-"), 60_000)
	}
	return steps + 20*len(text)
}

var ignoresCase = regexp.MustCompile(`\(\?[msU]*i`)

// add counts a part of the expression that is compiled a number of times.
func (p *pattern) add(part *syntax.Regexp, times int) {
	own := 1
	switch part.Op {
	case syntax.OpLiteral:
		own = len(part.Rune)
	case syntax.OpCharClass:
		own = 1 + min(len(part.Rune)/16, 2) // a binary search
	case syntax.OpCapture:
		own = 2
	case syntax.OpAlternate:
		own = len(part.Sub)
		p.branches += product(times, own)
	case syntax.OpRepeat:
		own = 1 + max(part.Max-part.Min, 0)
		p.branches += product(times, own)
	case syntax.OpStar, syntax.OpPlus, syntax.OpQuest:
		p.branches += times
	default:
	}
	p.instructions += product(times, own)
	p.ranges += len(part.Rune)
	if part.Op == syntax.OpRepeat {
		times = product(times, max(part.Min, part.Max, 1))
	}
	for _, sub := range part.Sub {
		p.add(sub, times)
	}
}

// chargingReader reads a text as long as the evaluation can afford it.
type chargingReader struct {
	meter        *meter
	rest         string
	stepsPerRune int
}

func (r *chargingReader) ReadRune() (rune, int, error) {
	if r.rest == "" || !r.meter.charge(r.stepsPerRune) {
		return 0, 0, io.EOF
	}
	next, size := utf8.DecodeRuneInString(r.rest)
	r.rest = r.rest[size:]
	return next, size, nil
}

func (m *meter) search(expression *regexp.Regexp, text string, instructions int) []int {
	steps := 1 + instructions/instructionsPerStep
	m.charge(10 + steps)
	return expression.FindReaderIndex(&chargingReader{meter: m, rest: text, stepsPerRune: steps})
}

// searchAll returns upper bounds for the number of matches and their total length.
func (m *meter) searchAll(p *pattern, text string, instructions int) (matches, bytes int) {
	if p.later == nil && m.charge(2*p.compileSteps) {
		var err error
		if p.later, err = regexp.Compile(`(?s:.)(?:` + p.text + `)`); err != nil { // \Q quotes up to the end
			if p.later, err = regexp.Compile(`(?s:.)(?:` + p.text + `\E)`); err != nil {
				m.fail(limitError("the regular expression is too complex"))
			}
		}
	}
	for at := 0; at <= len(text) && m.err == nil; {
		expression, from := p.first, 0
		if at > 0 {
			_, size := utf8.DecodeLastRuneInString(text[:at])
			expression, from = p.later, at-size
		}
		found := m.search(expression, text[from:], instructions)
		if found == nil {
			break
		}
		matches, bytes = matches+1, bytes+found[1]-found[0]
		_, size := utf8.DecodeRuneInString(text[at:])
		at = max(from+found[1], at+max(size, 1))
	}
	return matches, bytes
}

func matchingOnce(m *meter, arguments []any) {
	m.read(arguments...)
	if p := m.pattern(arguments[0].(string)); p != nil {
		m.search(p.first, arguments[1].(string), p.instructions)
	}
}

func matchingAll(m *meter, arguments []any) {
	m.read(arguments...)
	if p := m.pattern(arguments[0].(string)); p != nil {
		// The threads of these searches copy the positions of all groups.
		matches, bytes := m.searchAll(p, arguments[1].(string), product(p.instructions, 1+p.first.NumSubexp()/32))
		if with, replaces := arguments[2].(string); replaces {
			// Each $ can insert the whole match, after a search for the name of a group.
			references := strings.Count(with, "$")
			m.build(product(matches, len(with)) + product(references, bytes))
			m.charge(product(matches, references, 1+p.first.NumSubexp()/32))
		}
	}
}
