// SPDX-License-Identifier: Apache-2.0

package protocol

import (
	"regexp"
	"strings"
)

// chanceLength is the length from which a log and a file have no text in common by chance.
const chanceLength = 20

var (
	// plainWord matches a word of a language, or a name such as apiVersion.
	plainWord = regexp.MustCompile(`^[A-Z]?[a-z]{1,14}(?:[A-Z][a-z]{2,14})*$`)
	// inQuotes matches a text in quotes, or its start before an ellipsis.
	inQuotes = regexp.MustCompile(`["'\x60][^"'\x60\s][^"'\x60]{2,}(?:["'\x60]|\.\.\.)`)
	// alphanumeric matches what can be a piece of a token.
	alphanumeric = regexp.MustCompile(`[A-Za-z0-9]{7,}`)
)

// HideQuotations is HideSecrets for a whole log. That has the words of any configuration, such as "server" and "k8s.io/", in most of its
// lines, so a common text stays unless it looks like a quotation or a secret.
func HideQuotations(log string, contents []string, public string) string {
	lines, words := map[string]bool{}, map[string]bool{}
	for _, content := range contents {
		for line := range strings.Lines(content) {
			lines[strings.TrimSpace(line)] = true
		}
		for _, word := range shortWord.FindAllString(content, -1) {
			words[word] = len(word) >= shortestWord
		}
	}
	return hideCommon(log, contents, public, func(from, to int) bool {
		text, withQuotes := log[from:to], log[max(from-1, 0):min(to+len("..."), len(log))]
		return len(text) >= chanceLength || lines[strings.TrimSpace(text)] || inQuotes.MatchString(withQuotes) || looksSecret(text, words)
	})
}

// looksSecret reports whether a text has a piece of a token, or more of the words of a file than a single plain one.
func looksSecret(text string, words map[string]bool) bool {
	for _, piece := range alphanumeric.FindAllString(text, -1) {
		if strings.ContainsAny(piece, "0123456789") {
			return true
		}
	}
	var found []string
	for _, word := range shortWord.FindAllString(text, -1) {
		if words[word] {
			found = append(found, word)
		}
	}
	return len(found) > 1 || len(found) == 1 && !plainWord.MatchString(found[0])
}
