// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/Masterminds/semver/v3"
	yamlv3 "go.yaml.in/yaml/v3"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

const (
	// maxUnpacked is Helm's own limit.
	maxUnpacked = 100 << 20
	maxMetadata = 512 << 10
	maxName     = 250
)

func fromArchive(source helm.Source) (Package, error) {
	found, err := describe(source.Archive)
	if err != nil {
		return Package{}, err
	}
	if source.Version != "" {
		if _, err := selectVersion([]string{found.Version}, source.Version); err != nil {
			return Package{}, fmt.Errorf("the archive has version %s, which does not match %q", found.Version, source.Version)
		}
	}
	return found, checkDigest(source, found)
}

// describe reads the name and the version. Only the limited process unpacks the rest.
func describe(archive []byte) (Package, error) {
	text, err := readMetadata(archive)
	if err != nil {
		return Package{}, fmt.Errorf("the archive is no chart as helm package writes it: %w", err)
	}
	// A Node expands no aliases.
	var document yamlv3.Node
	if yamlv3.Unmarshal(text, &document) != nil || len(document.Content) == 0 {
		return Package{}, errors.New("Chart.yaml in the archive is not valid YAML")
	}
	found := helm.Chart{Name: field(document.Content[0], "name").Value, Version: field(document.Content[0], "version").Value, Digest: checksum(archive)}
	if _, err := semver.NewVersion(found.Version); err != nil || found.Name == "" || max(len(found.Name), len(found.Version)) > maxName {
		return Package{}, errors.New("Chart.yaml in the archive needs a name and a version such as 1.2.3")
	}
	return Package{found, archive}, nil
}

// field returns an empty node if the mapping lacks the key.
func field(mapping *yamlv3.Node, key string) *yamlv3.Node {
	for i := len(mapping.Content) - 2; i >= 0; i -= 2 {
		if mapping.Content[i].Value == key {
			return cmp.Or(mapping.Content[i+1].Alias, mapping.Content[i+1])
		}
	}
	return &yamlv3.Node{}
}

func readMetadata(archive []byte) ([]byte, error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, err
	}
	for files := tar.NewReader(io.LimitReader(unpacked, maxUnpacked)); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil, errors.New("it has no folder with a Chart.yaml")
		} else if err != nil {
			return nil, err
		}
		if _, name, _ := strings.Cut(strings.ReplaceAll(header.Name, `\`, "/"), "/"); name == "Chart.yaml" {
			return readAtMost(files, maxMetadata, name)
		}
	}
}

func readAtMost(reader io.Reader, limit int, name string) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(reader, int64(limit)+1))
	if len(content) > limit {
		return nil, fmt.Errorf("%s is larger than %g MiB", name, float64(limit)/(1<<20))
	}
	return content, err
}
