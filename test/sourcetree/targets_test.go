// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestDocumentedTargetsExist(t *testing.T) {
	makefile, command := read(t, "Makefile"), regexp.MustCompile("`make ([a-z][a-z0-9-]*)[ `]")
	found := 0
	for _, page := range files(t, func(path string) bool { return strings.HasSuffix(path, ".md") }) {
		for _, match := range command.FindAllStringSubmatch(read(t, page), -1) {
			found++
			if !strings.Contains(makefile, "\n"+match[1]+":") {
				t.Errorf("%s names make %s, which the Makefile does not have", page, match[1])
			}
		}
	}
	if found == 0 {
		t.Error("no page names a target")
	}
}

func TestShortTestsCoverEachLayer(t *testing.T) {
	var listed []string
	for line := range strings.Lines(read(t, "test/short.txt")) {
		if !strings.HasPrefix(line, "#") {
			listed = append(listed, strings.TrimPrefix(strings.TrimPrefix(line, "./"), module+"/"))
		}
	}
	tests := files(t, func(path string) bool { return strings.HasSuffix(path, "_test.go") })
	for _, folder := range layout(t) {
		hasTests := slices.ContainsFunc(tests, func(path string) bool { return strings.HasPrefix(path, folder+"/") })
		if hasTests && !slices.ContainsFunc(listed, func(line string) bool { return strings.HasPrefix(strings.TrimSpace(line)+"/", folder+"/") }) {
			t.Errorf("test/short.txt has no package of %s", folder)
		}
	}
}
