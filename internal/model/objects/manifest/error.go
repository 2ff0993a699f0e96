// SPDX-License-Identifier: Apache-2.0

package manifest

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// Error is the position and the description of a fault in a text.
type Error struct {
	// Document counts the documents and JSON values with content. Line is a line of the text. Either is 0 if unknown.
	Document, Line int
	// Item is the position in Lists, such as "item 2"; empty outside of Lists.
	Item string
	// Problem is a sentence without a period.
	Problem string
}

func (e *Error) Error() string {
	if position := formatPosition(e.Document, e.Line, e.Item); position != "" {
		return position + ": " + escapeProblem(e.Problem)
	}
	return escapeProblem(e.Problem)
}

// maxProblemBytes limits the length of a problem, which may quote the text.
const maxProblemBytes = 300

// escapeProblem returns one line without unprintable characters.
func escapeProblem(text string) string {
	var out strings.Builder
	for _, letter := range text {
		if out.Len() > maxProblemBytes {
			return out.String() + " ..."
		}
		if unicode.IsPrint(letter) {
			out.WriteRune(letter)
			continue
		}
		out.WriteString(strings.Trim(strconv.QuoteRune(letter), "'"))
	}
	return out.String()
}

func formatPosition(document, line int, item string) string {
	var parts []string
	if document > 0 {
		parts = append(parts, fmt.Sprintf("document %d", document))
	}
	if line > 0 {
		parts = append(parts, fmt.Sprintf("line %d", line))
	}
	if item != "" {
		parts = append(parts, item)
	}
	return strings.Join(parts, ", ")
}

// errorAt returns an error for an offset into the whole text.
func errorAt(text string, offset int, format string, values ...any) *Error {
	before := normalizeLineEnds(text[:offset])
	// Append content: the offset may be at the start of a document.
	documents, err := splitDocuments(before + "x")
	if err != nil {
		documents = nil
	}
	return &Error{Document: len(documents), Line: 1 + strings.Count(before, "\n"), Problem: fmt.Sprintf(format, values...)}
}
