// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/coredns/corefile-migration/migration"
	"github.com/coredns/corefile-migration/migration/corefile"
)

// migrateCorefile converts a Corefile for a later version of CoreDNS. It returns the same text, with
// its comments, when the later version can read it.
func migrateCorefile(from, to, text string) (next string, err error) {
	// The parser panics on some malformed files.
	defer func() {
		if recover() != nil {
			next, err = "", errors.New("it is not well-formed")
		}
	}()
	if known := migration.ValidVersions(); !slices.Contains(known, from) || !slices.Contains(known, to) {
		return "", fmt.Errorf("only versions %s to %s are supported", known[0], known[len(known)-1])
	}
	parsed, err := corefile.New(text)
	if err != nil {
		return "", err
	}
	before := parsed.ToString()
	after, err := migration.Migrate(from, to, text, false)
	if err != nil {
		return "", err
	}
	if after == before {
		return text, nil
	}
	if countBlocks(text) != countBlocks(before) {
		return "", errors.New("it has nested or empty blocks, which the migration would drop")
	}
	return after, nil
}

// countBlocks counts the opening braces outside comments.
func countBlocks(text string) int {
	count := 0
	for line := range strings.Lines(text) {
		for _, word := range strings.Fields(line) {
			if strings.HasPrefix(word, "#") {
				break
			}
			if word == "{" {
				count++
			}
		}
	}
	return count
}
