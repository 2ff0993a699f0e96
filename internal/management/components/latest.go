// SPDX-License-Identifier: Apache-2.0

package components

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/versions"
)

const latestFolder = "latest"

var githubLatest = regexp.MustCompile(`^https://github\.com/([^/]+/[^/]+)/releases/latest/download/([^/]+)$`)

// Latest returns the highest release with a supported contract if the source asks for the latest one, else the source.
// GitHub's own "latest" is the release that was published last, which can be a backport. It is the fallback if the
// releases cannot be listed, as on a mirror without that list; warning says so.
func (s Source) Latest(read func(Source) ([]byte, error)) (chosen Source, warning string, err error) {
	releases, err := s.releases(read)
	if err != nil {
		return s, fmt.Sprintf("cannot list the releases (%v); using the one marked as latest, which may not be the highest", err), nil
	}
	releases = slices.DeleteFunc(releases, func(release Source) bool {
		return !isVersion(release.Version) || version.MustParseSemantic(release.Version).PreRelease() != ""
	})
	if len(releases) == 0 {
		return s, "", nil
	}
	slices.SortFunc(releases, func(a, b Source) int { return versions.Compare(b.Version, a.Version) })
	contracts, warning := releases[0].contracts(read)
	for _, release := range releases {
		// Without an entry, the labels of its CRDs decide.
		if found := contracts[seriesOf(release.Version)]; found == "" || found == contract.V1Beta1 || found == contract.V1Beta2 {
			return release, warning, nil
		}
	}
	return s, "", fmt.Errorf("no release of %s follows the contract %s or %s; the highest, %s, follows %s",
		s, contract.V1Beta1, contract.V1Beta2, releases[0].Version, contracts[seriesOf(releases[0].Version)])
}

func seriesOf(release string) [2]uint {
	parsed := version.MustParseSemantic(release)
	return [2]uint{parsed.Major(), parsed.Minor()}
}

// releases returns the candidates for a source in a folder or release named latest; none for other sources.
func (s Source) releases(read func(Source) ([]byte, error)) (all []Source, err error) {
	if folder, file := filepath.Split(s.Path); s.Implicit && filepath.Base(folder) == latestFolder {
		// clusterctl's repositories have a folder for each version.
		repository := filepath.Dir(filepath.Clean(folder))
		entries, _ := os.ReadDir(repository) // reading the components reports a missing folder
		for _, entry := range entries {
			release := s
			release.Path, release.Version = filepath.Join(repository, entry.Name(), file), entry.Name()
			if _, err := os.Stat(release.Path); err == nil {
				all = append(all, release)
			}
		}
		return all, nil
	}
	parts := githubLatest.FindStringSubmatch(s.URL)
	if parts == nil || !s.Implicit {
		return nil, nil
	}
	text, err := read(Source{URL: "https://api.github.com/repos/" + parts[1] + "/releases", Official: s.Official})
	if err != nil {
		return nil, err
	}
	type asset struct{ Name string }
	var listed []struct {
		Tag               string `json:"tag_name"`
		Draft, Prerelease bool
		Assets            []asset
	}
	if json.Unmarshal(text, &listed) != nil {
		return nil, errors.New("the answer is not GitHub's list of releases")
	}
	for _, one := range listed {
		// The files of a new release appear later than the release.
		if !one.Draft && !one.Prerelease && (one.Assets == nil || slices.Contains(one.Assets, asset{parts[2]})) {
			release := s
			release.URL, release.Version = "https://github.com/"+parts[1]+"/releases/download/"+one.Tag+"/"+parts[2], one.Tag
			all = append(all, release)
		}
	}
	return all, nil
}

// contracts returns the contract of each major and minor version from the metadata.yaml beside the components, if there is one.
func (s Source) contracts(read func(Source) ([]byte, error)) (contracts map[[2]uint]string, warning string) {
	for _, address := range []*string{&s.URL, &s.Path} {
		if *address != "" {
			*address = (*address)[:strings.LastIndex(*address, "/")+1] + "metadata.yaml"
		}
	}
	var metadata struct {
		ReleaseSeries []struct {
			Major, Minor uint
			Contract     string
		}
	}
	raw, err := read(s)
	if err != nil {
		return nil, ""
	}
	if text, err := manifest.Text(raw); err != nil || yaml.Unmarshal([]byte(text), &metadata) != nil || len(metadata.ReleaseSeries) == 0 {
		return nil, fmt.Sprintf("%s has no valid releaseSeries; using the highest release, whatever its contract", s)
	}
	contracts = map[[2]uint]string{}
	for _, series := range metadata.ReleaseSeries {
		contracts[[2]uint{series.Major, series.Minor}] = series.Contract
	}
	return contracts, ""
}
