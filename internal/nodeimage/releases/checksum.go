// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"bufio"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"strings"
)

// ErrChecksum is wrapped by errors about files whose content does not match their checksum.
var ErrChecksum = errors.New("wrong checksum")

// ParseChecksum returns a checksum as "sha256:HEX" or "sha512:HEX" in lower case. The name of the
// algorithm is optional, because it follows from the length.
func ParseChecksum(text string) (string, error) {
	text = strings.ToLower(strings.TrimSpace(text))
	algorithm, digits, named := strings.Cut(text, ":")
	if !named {
		algorithm, digits = "", text
	}
	expected := map[int]string{2 * sha256.Size: "sha256", 2 * sha512.Size: "sha512"}[len(digits)]
	if _, err := hex.DecodeString(digits); err != nil || expected == "" || (named && algorithm != expected) {
		return "", fmt.Errorf("%q is not a checksum: it must be sha256: and %d hexadecimal digits, or sha512: and %d", shorten(text), 2*sha256.Size, 2*sha512.Size)
	}
	return expected + ":" + digits, nil
}

// shorten limits foreign text in messages.
func shorten(text string) string {
	const longest = 160
	if len(text) > longest {
		return text[:longest] + "..."
	}
	return text
}

// newHash returns the hash function of a parsed checksum.
func newHash(checksum string) hash.Hash {
	if strings.HasPrefix(checksum, "sha512:") {
		return sha512.New()
	}
	return sha256.New()
}

// sumOf returns the checksum of all data written to a hash, in the notation of the expected checksum.
func sumOf(expected string, content hash.Hash) string {
	algorithm, _, _ := strings.Cut(expected, ":")
	return algorithm + ":" + hex.EncodeToString(content.Sum(nil))
}

// fileSum returns the checksum of a file, in the notation of the expected checksum.
func fileSum(path, expected string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	content := newHash(expected)
	if _, err := io.Copy(content, file); err != nil {
		return "", fmt.Errorf("read %s: %w", path, err)
	}
	return sumOf(expected, content), nil
}

// ParseChecksums reads lines of the form "sha256:HEX URL" or "sha512:HEX URL" and returns the checksums
// by URL. It ignores empty lines and lines that start with "#".
func ParseChecksums(lines io.Reader) (map[string]string, error) {
	checksums := map[string]string{}
	scanner := bufio.NewScanner(lines)
	for number := 1; scanner.Scan(); number++ {
		fields := strings.Fields(scanner.Text())
		if len(fields) == 0 || strings.HasPrefix(fields[0], "#") {
			continue
		}
		if len(fields) != 2 {
			return nil, fmt.Errorf("line %d has %d words; it must be a checksum and a URL, such as: sha256:HEX https://dl.k8s.io/...", number, len(fields))
		}
		checksum, err := ParseChecksum(fields[0])
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if _, err := pathOf(fields[1]); err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if other, known := checksums[fields[1]]; known && other != checksum {
			return nil, fmt.Errorf("line %d: %s has another checksum in an earlier line; remove one of them", number, fields[1])
		}
		checksums[fields[1]] = checksum
	}
	if err := scanner.Err(); err != nil {
		return nil, fmt.Errorf("read checksums: %w", err)
	}
	return checksums, nil
}
