// SPDX-License-Identifier: Apache-2.0

package protocol

import (
	"regexp"
	"strings"
)

// pieceLength is the length to which YAML's errors cut a value.
const pieceLength = 7

// shortestWord is the length of the shortest word that counts as a secret.
const shortestWord = 4

// shortWord matches the words that can be a password, and have no piece.
var shortWord = regexp.MustCompile(`[^\s"'\x60\\,:=(){}\[\]]+`)

// HideSecrets removes the content of files from the messages of a program, which may quote any part of them. It hides each piece and each
// short word that a message has in common with such a file, unless the public text has it too. Redact runs first, because its patterns would miss
// a token of which a piece is hidden, or the word before it.
func HideSecrets(messages string, contents []string, public string) string {
	if len(contents) == 0 {
		return messages
	}
	return hideCommon(Redact(messages), contents, public, func(int, int) bool { return true })
}

// hideCommon offers each stretch of common pieces and short words to the function hides.
func hideCommon(messages string, contents []string, public string, hides func(from, to int) bool) string {
	if len(contents) == 0 {
		return messages
	}
	secret := map[string]bool{}
	eachPart(messages, func(part string, _ int) { secret[part] = false })
	eachPart(public+"\n"+Redacted, func(part string, _ int) { delete(secret, part) })
	eachPart(strings.Join(contents, "\n"), func(part string, _ int) {
		if _, quoted := secret[part]; quoted {
			secret[part] = true
		}
	})
	hidden := make([]bool, len(messages))
	eachPart(messages, func(part string, at int) {
		for i := 0; secret[part] && i < len(part); i++ {
			hidden[at+i] = true
		}
	})
	var kept strings.Builder
	for from, to := 0, 0; from < len(messages); from = to {
		for to < len(messages) && hidden[to] == hidden[from] {
			to++
		}
		if hidden[from] && hides(from, to) {
			kept.WriteString(Redacted)
		} else {
			kept.WriteString(messages[from:to])
		}
	}
	return strings.ToValidUTF8(kept.String(), "")
}

// eachPart visits the pieces within the lines of a text, and its short words.
func eachPart(text string, visit func(part string, at int)) {
	for at := 0; at+pieceLength <= len(text); at++ {
		if piece := text[at : at+pieceLength]; !strings.Contains(piece, "\n") {
			visit(piece, at)
		}
	}
	for _, word := range shortWord.FindAllStringIndex(text, -1) {
		if length := word[1] - word[0]; length >= shortestWord && length < pieceLength {
			visit(text[word[0]:word[1]], word[0])
		}
	}
}
