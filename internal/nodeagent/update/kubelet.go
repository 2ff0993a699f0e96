// SPDX-License-Identifier: Apache-2.0

package update

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	kubeletUnit     = "kubelet.service"
	kubeletConfig   = "/var/lib/kubelet/config.yaml"
	kubeletFlags    = "/var/lib/kubelet/kubeadm-flags.env"
	kubeletDefaults = "/etc/default/kubelet"
)

// kubeletFiles are written by kubeadm.
var kubeletFiles = []string{kubeletConfig, "/var/lib/kubelet/instance-config.yaml", kubeletFlags}

// service is the kubelet's unit as systemd would load it. systemd cannot be asked about files that are not yet installed.
type service struct {
	// files are the unit, its drop-ins, and the files with its environment. command is the one with the last ExecStart.
	files   []string
	command string
	argv    []string
}

func unitFiles(on *node.Node) (files []string) {
	byName := map[string]string{}
	for _, top := range []string{"/lib", "/usr/lib", "/usr/local/lib", "/run", "/etc"} {
		unit := top + "/systemd/system/" + kubeletUnit
		if on.Has(unit) {
			byName[""] = unit
		}
		for _, path := range on.Tree.Glob(unit + ".d/*.conf") {
			byName[filepath.Base(path)] = path
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		files = append(files, byName[name])
	}
	return files
}

var comment = regexp.MustCompile(`(?m)^[ \t]*[#;].*\n?`)

func readService(on *node.Node) service {
	s, settings, variables := service{files: unitFiles(on)}, map[string][]string{}, map[string]string{}
	for _, path := range s.files {
		for line := range strings.Lines(strings.ReplaceAll(comment.ReplaceAllString(on.Tree.Text(on.Tree.Resolve(path)), ""), "\\\n", " ")) {
			key, value, _ := strings.Cut(line, "=")
			key, value = strings.TrimSpace(key), strings.ReplaceAll(strings.TrimSpace(value), "%%", "%")
			settings[key] = append(settings[key], splitWords(value)...)
			if value == "" {
				delete(settings, key)
			} else if key == "ExecStart" {
				s.command = path
			}
		}
	}
	for _, assignment := range settings["Environment"] {
		name, value, _ := strings.Cut(assignment, "=")
		variables[name] = value
	}
	for _, pattern := range settings["EnvironmentFile"] {
		for _, path := range on.Tree.Glob(strings.TrimPrefix(pattern, "-")) {
			s.files = append(s.files, path)
			readVariables(variables, on.Tree.Text(on.Tree.Resolve(path)))
		}
	}
	for _, word := range settings["ExecStart"] {
		if name, whole := strings.CutPrefix(word, "$"); whole && !strings.HasPrefix(name, "{") {
			s.argv = append(s.argv, splitWords(variables[name])...)
		} else {
			s.argv = append(s.argv, os.Expand(word, func(name string) string { return variables[name] }))
		}
	}
	return s
}

// origin returns the last file other than kubeadm's that has a flag, or else the one with the command.
func (s service) origin(on *node.Node, flag string) string {
	for _, path := range slices.Backward(s.files) {
		if path != kubeletFlags && strings.Contains(comment.ReplaceAllString(on.Tree.Text(path), ""), flag) {
			return path
		}
	}
	return cmp.Or(s.command, kubeletUnit)
}

var (
	assignment = regexp.MustCompile(`(?m)^[ \t]*(\w+)[ \t]*=[ \t]*((?:"(?:\\.|[^"\\])*"|'[^']*')*)(.*)`)
	wordPart   = regexp.MustCompile(`"(?:\\.|[^"\\])*"|'[^']*'|\\.`)
	wholeWord  = regexp.MustCompile(`(?:` + wordPart.String() + `|\S)+`)
	escaped    = regexp.MustCompile(`\\(.)`)
)

// readVariables reads an EnvironmentFile, in which quotes count only at the beginning of a value.
func readVariables(variables map[string]string, text string) {
	for _, found := range assignment.FindAllStringSubmatch(strings.ReplaceAll(comment.ReplaceAllString(text, ""), "\\\n", ""), -1) {
		variables[found[1]] = unquote(found[2]) + escaped.ReplaceAllString(strings.TrimSpace(found[3]), "$1")
	}
}

func splitWords(text string) []string {
	words := wholeWord.FindAllString(text, -1)
	for i := range words {
		words[i] = unquote(words[i])
	}
	return words
}

func unquote(word string) string {
	return wordPart.ReplaceAllStringFunc(word, func(part string) string {
		switch part[0] {
		case '"':
			return escaped.ReplaceAllString(part[1:len(part)-1], "$1")
		case '\'':
			return part[1 : len(part)-1]
		}
		return part[1:]
	})
}
