// SPDX-License-Identifier: Apache-2.0

package release

import (
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// WriteChart writes the Helm chart with the release's version, and returns its path.
func WriteChart(o Options) (string, error) {
	if err := o.complete(); err != nil {
		return "", err
	}
	output := filepath.Join(o.Dir, "slipway-chart-"+o.Version+".tgz")
	return output, writeTree(o, output, "slipway", []string{"helm/slipway"}, map[string]func(string) (string, error){
		"Chart.yaml": func(text string) (string, error) {
			text, err := replaceOnce(text, `(?m)^version: .*$`, "version: "+ChartVersion(o.Version))
			if err != nil {
				return "", err
			}
			return replaceOnce(text, `(?m)^appVersion: .*$`, fmt.Sprintf("appVersion: %q", o.tag()))
		},
	})
}

// WriteManifests writes the manifests for Kustomize with the release's image, and returns their path.
func WriteManifests(o Options) (string, error) {
	if err := o.complete(); err != nil {
		return "", err
	}
	output := filepath.Join(o.Dir, "slipway-manifests-"+o.Version+".tar.gz")
	paths := []string{"components", "controllers", "crds", "inventory", "kustomization.yaml", "monitoring", "rbac", "v1beta1"}
	return output, writeTree(o, output, "slipway-manifests-"+o.Version, paths, map[string]func(string) (string, error){
		"kustomization.yaml": func(text string) (string, error) {
			return replaceOnce(text, `(?m)^  newTag: .*$`, fmt.Sprintf("  newTag: %q", o.tag()))
		},
	})
}

var (
	semanticVersion = regexp.MustCompile(`^v?((?:0|[1-9]\d*)\.(?:0|[1-9]\d*)\.(?:0|[1-9]\d*)(?:[-+][0-9A-Za-z.+-]+)?)$`)
	notInVersion    = regexp.MustCompile(`[^0-9A-Za-z-]+`)
)

// ChartVersion returns the semantic version that Helm requires. Versions without a tag, such as a commit, become 0.0.0-g<version>.
func ChartVersion(version string) string {
	if found := semanticVersion.FindStringSubmatch(version); found != nil {
		return found[1]
	}
	return "0.0.0-g" + notInVersion.ReplaceAllString(version, "-")
}

func replaceOnce(text, pattern, by string) (string, error) {
	expression := regexp.MustCompile(pattern)
	if found := expression.FindAllString(text, -1); len(found) != 1 {
		return "", fmt.Errorf("%d lines match %s instead of one", len(found), pattern)
	}
	return expression.ReplaceAllLiteralString(text, by), nil
}

// writeTree writes files and folders of the source as a compressed archive below one folder. It follows symbolic links, by which
// the chart contains other folders, and changes files at the top by their name.
func writeTree(o Options, output, folder string, paths []string, changes map[string]func(string) (string, error)) error {
	return writeFile(output, func(w io.Writer) error {
		compressor := gzip.NewWriter(w)
		tree := treeWriter{archive: newArchive(compressor, o.Created), changes: changes}
		for _, from := range paths {
			source, name := filepath.Join(o.Source, from), path.Base(from)
			if info, err := os.Stat(source); err != nil {
				return err
			} else if len(paths) == 1 && info.IsDir() {
				name = "" // the folder's content
			}
			if err := tree.add(source, folder, name); err != nil {
				return err
			}
		}
		return errors.Join(tree.archive.close(), compressor.Close())
	})
}

type treeWriter struct {
	archive *archive
	changes map[string]func(string) (string, error)
}

// add adds a file or a folder with its content. The order is that of the names.
func (t treeWriter) add(source, folder, name string) error {
	info, err := os.Stat(source)
	if err != nil {
		return err
	}
	if !info.IsDir() {
		content, err := os.ReadFile(source)
		if change := t.changes[name]; err == nil && change != nil {
			var text string
			if text, err = change(string(content)); err != nil {
				err = fmt.Errorf("%s: %w", source, err)
			}
			content = []byte(text)
		}
		if err != nil {
			return err
		}
		t.archive.file(path.Join(folder, name), 0o644, content)
		return nil
	}
	entries, err := os.ReadDir(source)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), ".") || path.Ext(entry.Name()) == ".go" {
			continue // files of editors
		}
		if err := t.add(filepath.Join(source, entry.Name()), folder, path.Join(name, entry.Name())); err != nil {
			return err
		}
	}
	return nil
}
