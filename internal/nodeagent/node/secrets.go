// SPDX-License-Identifier: Apache-2.0

package node

import (
	"encoding/base64"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// maxSecretsRecord bounds what each reading of a log transfers.
const maxSecretsRecord = 2 << 20

// RecordSecrets adds contents to protocol.SecretsRecord, from which the oldest leave when it is full.
func (n *Node) RecordSecrets(contents []string) {
	lines := n.Lines(protocol.SecretsRecord)
	for _, content := range contents {
		if line := base64.StdEncoding.EncodeToString([]byte(content)); line != "" {
			lines = append(slices.DeleteFunc(lines, func(other string) bool { return other == line }), line)
		}
	}
	text := strings.Join(lines, "\n")
	for len(text) > maxSecretsRecord {
		_, text, _ = strings.Cut(text, "\n")
	}
	if text != "" {
		n.Store(protocol.SecretsRecord, text)
	}
}

// HideSecretFiles removes the text of the present files from Secrets from a message.
func (n *Node) HideSecretFiles(message string) string {
	var paths, contents []string
	for _, line := range n.Aside().Lines(protocol.MarkerFile) {
		if strings.HasPrefix(line, "/") {
			paths, contents = append(paths, line), append(contents, n.Tree.Text(n.Tree.Resolve(line)))
		}
	}
	return protocol.HideSecrets(message, contents, strings.Join(paths, "\n"))
}
