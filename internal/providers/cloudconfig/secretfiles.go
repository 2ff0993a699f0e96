// SPDX-License-Identifier: Apache-2.0

package cloudconfig

import (
	"encoding/base64"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// SecretFilesScript prints the paths and the contents of a node's files from Secrets, and their earlier contents. Each content appears once,
// so the limits for the Secrets of a Cluster and for the record limit the output too. Tests set SLIPWAY_ROOT.
const SecretFilesScript = `secret_paths() { grep -s '^/' "${SLIPWAY_ROOT:-}` + protocol.MarkerFile + `"; }
secret_paths | sed 's/^/secret-path=/'
{ secret_paths | while IFS= read -r path; do
  echo "secret=$(head -c 262144 "${SLIPWAY_ROOT:-}$path" 2>/dev/null | base64 | tr -d '\n')"
done
sed 's/^/secret=/' "${SLIPWAY_ROOT:-}` + protocol.SecretsRecord + `" 2>/dev/null; } | LC_ALL=C sort -u`

// HideSecretFiles removes all text of the files that SecretFilesScript has printed from the output of a bootstrap.
func HideSecretFiles(text, printed string) string {
	contents, paths := parseSecretFiles(printed)
	return protocol.HideSecrets(text, contents, paths)
}

// HideQuotedFiles is for a journal, and leaves its common words. It must follow Redact, which needs the words around other secrets.
func HideQuotedFiles(journal, printed string) string {
	contents, paths := parseSecretFiles(printed)
	return protocol.HideQuotations(journal, contents, paths)
}

func parseSecretFiles(printed string) (contents []string, paths string) {
	for line := range strings.Lines(printed) {
		switch key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key {
		case "secret":
			content, _ := base64.StdEncoding.DecodeString(value) // the part before a damage still counts
			contents = append(contents, string(content))
		case "secret-path":
			paths += "\n" + value
		}
	}
	return contents, paths
}
