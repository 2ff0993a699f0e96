// SPDX-License-Identifier: Apache-2.0

package nodelogs

import (
	"regexp"
	"strings"

	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

var (
	// keyMaterial matches JSON web tokens, and PEM blocks in base64 as in kubeconfigs.
	keyMaterial = regexp.MustCompile(`eyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*|LS0tLS1CRUdJTi[A-Za-z0-9+/=]+`)
	// keyLine matches the lines of a key whose first and last lines are in other answers.
	keyLine = regexp.MustCompile(`(?m)(^[ \t]*|\]: )[A-Za-z0-9+/]{64,76}$`)
)

// Redact replaces the tokens, keys and passwords that have a known form, and removes the codes for terminals.
func Redact(text string) string {
	text = cloudconfig.Redact(strings.ReplaceAll(text, "\r\n", "\n"))
	return keyLine.ReplaceAllString(keyMaterial.ReplaceAllString(text, "[redacted]"), "${1}[redacted]")
}

// LastBytes returns the last lines that fit. A part of a line could hide a secret from Redact.
func LastBytes(text string, room int) (rest string, cut bool) {
	if len(text) <= room {
		return text, false
	}
	_, rest, _ = strings.Cut(text[len(text)-room-1:], "\n")
	return rest, true
}

// LastLines returns at most count lines, each with its line break.
func LastLines(text string, count int) string {
	if text != "" && !strings.HasSuffix(text, "\n") {
		text += "\n"
	}
	start := len(text)
	for ; count > 0 && start > 0; count-- {
		start = strings.LastIndexByte(text[:start-1], '\n') + 1
	}
	return text[start:]
}
