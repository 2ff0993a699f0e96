// SPDX-License-Identifier: Apache-2.0

package debian

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// source is an entry of sources.list(5) for binary packages of the component main.
type source struct {
	mirror  string
	suites  []string
	ownKeys bool // it names other keys than Debian's
}

// readSources returns the usable sources of an apt configuration, which need not exist.
func readSources(aptDir string) ([]source, error) {
	files := []string{filepath.Join(aptDir, "sources.list")}
	for _, pattern := range []string{"*.list", "*.sources"} {
		matches, err := filepath.Glob(filepath.Join(aptDir, "sources.list.d", pattern))
		if err != nil {
			return nil, fmt.Errorf("list apt sources: %w", err)
		}
		files = append(files, matches...)
	}
	var sources []source
	for _, file := range files {
		data, err := os.ReadFile(file)
		// Files with passwords are often for root only.
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read apt sources: %w; correct this, or set %s", err, MirrorEnvironment)
		}
		parse := parseSourceLines
		if strings.HasSuffix(file, ".sources") {
			parse = parseSourceStanzas
		}
		for _, s := range parse(strings.TrimPrefix(string(data), "\ufeff")) {
			s.mirror = strings.TrimRight(listedMirror(s.mirror), "/")
			if usableMirror(s.mirror) {
				sources = append(sources, s)
			}
		}
	}
	return sources, nil
}

// parseSourceLines parses the one-line format: "deb [OPTIONS] URL SUITE COMPONENT...".
func parseSourceLines(text string) []source {
	var sources []source
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		rest, found := strings.CutPrefix(strings.Join(strings.Fields(line), " "), "deb ")
		options := ""
		if strings.HasPrefix(rest, "[") {
			options, rest, _ = strings.Cut(rest, "]")
		}
		if fields := strings.Fields(rest); found && len(fields) >= 3 && slices.Contains(fields[2:], "main") {
			_, keys, _ := strings.Cut(options, "signed-by=")
			sources = append(sources, source{mirror: fields[0], suites: fields[1:2], ownKeys: ownKeys(keys)})
		}
	}
	return sources
}

func parseSourceStanzas(text string) []source {
	var sources []source
	for s := range stanzas(text) {
		has := func(name, word string) bool { return slices.Contains(strings.Fields(s.field(name)), word) }
		if has("Enabled", "no") || !has("Types", "deb") || !has("Components", "main") {
			continue
		}
		for mirror := range strings.FieldsSeq(s.field("URIs")) {
			sources = append(sources, source{mirror: mirror, suites: strings.Fields(s.field("Suites")), ownKeys: ownKeys(s.field("Signed-By"))})
		}
	}
	return sources
}

func ownKeys(signedBy string) bool {
	return signedBy != "" && !strings.Contains(signedBy, "debian-archive-")
}

// listedMirror returns the first mirror of a list, which Debian's cloud images have as "mirror+file:PATH". It
// returns other addresses unchanged.
func listedMirror(address string) string {
	list, err := url.Parse(address)
	if err != nil || list.Scheme != "mirror+file" {
		return address
	}
	text, _ := os.ReadFile(list.Path) // apt also skips a source without its list
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 0 && usableMirror(fields[0]) {
			return fields[0]
		}
	}
	return ""
}
