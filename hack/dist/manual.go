// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

const manualFolder = "share/doc/slipway/"

// trackedFiles asks git, so that ignored files, such as a kubeconfig beside an example, never reach a package.
func trackedFiles(ctx context.Context, checkout string) ([]string, error) {
	list, err := output(ctx, checkout, "git", "ls-files", "-z")
	return strings.Split(strings.TrimSuffix(list, "\x00"), "\x00"), err
}

func inManual(name string) bool {
	return strings.HasPrefix(name, "docs/") || strings.HasPrefix(name, "examples/") || path.Dir(name) == "." && path.Ext(name) == ".md"
}

// manual returns the pages and examples among the tracked files. They keep their layout, so that links between them work.
func manual(checkout fs.FS, tracked []string, commit string) (tree, error) {
	names := slices.DeleteFunc(slices.Clone(tracked), func(name string) bool { return !inManual(name) })
	files := tree{}
	for _, name := range names {
		content, err := fs.ReadFile(checkout, name)
		if err != nil {
			return nil, err
		}
		if path.Ext(name) == ".md" {
			content = []byte(linkSources(string(content), path.Dir(name), names, commit))
		}
		files[manualFolder+name] = file{content: content}
	}
	return files, nil
}

// relativeLink matches code, which has no links, or a link up to the end of a relative path.
var relativeLink = regexp.MustCompile("(?s)```.*?```|`[^`\n]*`|\\]\\(([^\\s:#)]+)[#)]")

// linkSources points links to files that the package lacks, such as Go code, to the repository at the package's commit.
func linkSources(text, folder string, packaged []string, commit string) string {
	return relativeLink.ReplaceAllStringFunc(text, func(found string) string {
		link := relativeLink.FindStringSubmatch(found)[1]
		target := path.Join(folder, link)
		if link == "" || slices.ContainsFunc(packaged, func(name string) bool { return strings.HasPrefix(name+"/", target+"/") }) {
			return found
		}
		return strings.Replace(found, link, homepage+"/blob/"+commit+"/"+target, 1)
	})
}
