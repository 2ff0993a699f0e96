// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"

	"golang.org/x/crypto/ssh"
)

// knownKey is a key that a server had, with the place that records it.
type knownKey struct {
	key     ssh.PublicKey
	origin  string
	revoked bool
}

// knownKeys returns the server's entries in the user's known_hosts files.
func (s sshSettings) knownKeys() ([]knownKey, error) {
	name := s.address
	if s.keyAlias != "" {
		name = s.keyAlias
	} else if s.port != 22 {
		name = fmt.Sprintf("[%s]:%d", name, s.port)
	}
	var found []knownKey
	for _, file := range s.knownHosts {
		text, err := os.ReadFile(file)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the known keys: %w", err)
		}
		found = append(found, parseKnownHosts(text, file, strings.ToLower(name))...)
	}
	return found, nil
}

// parseKnownHosts skips lines that it cannot read, as ssh does; package knownhosts refuses the whole file then. It also skips
// certificate authorities, because a Host pins one key.
func parseKnownHosts(text []byte, file, name string) []knownKey {
	var found []knownKey
	number := 0
	for line := range strings.Lines(string(bytes.TrimPrefix(text, byteOrderMark))) {
		number++
		fields := strings.Fields(line)
		revoked := len(fields) > 0 && fields[0] == "@revoked"
		if revoked {
			fields = fields[1:]
		}
		if len(fields) < 3 || strings.ContainsAny(fields[0][:1], "#@") || !matchesName(fields[0], name) {
			continue
		}
		if key, _, _, _, err := ssh.ParseAuthorizedKey([]byte(fields[1] + " " + fields[2])); err == nil {
			found = append(found, knownKey{key, fmt.Sprintf("%s:%d", file, number), revoked})
		}
	}
	return found
}

// onlyWildcards leaves * and ? as the special characters of a pattern.
var onlyWildcards = strings.NewReplacer(`[`, `\[`, `\`, `\\`)

func matchesName(patterns, name string) bool {
	if hashed, ok := strings.CutPrefix(patterns, "|1|"); ok {
		salt, sum, _ := strings.Cut(hashed, "|")
		key, err := base64.StdEncoding.DecodeString(salt)
		hash := hmac.New(sha1.New, key)
		hash.Write([]byte(name))
		return err == nil && base64.StdEncoding.EncodeToString(hash.Sum(nil)) == sum
	}
	matched := false
	for pattern := range strings.SplitSeq(strings.ToLower(patterns), ",") {
		pattern, negated := strings.CutPrefix(pattern, "!")
		if ok, _ := path.Match(onlyWildcards.Replace(pattern), name); ok {
			if negated {
				return false
			}
			matched = true
		}
	}
	return matched
}
