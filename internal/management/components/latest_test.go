// SPDX-License-Identifier: Apache-2.0

package components

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const (
	awsList     = "https://api.github.com/repos/kubernetes-sigs/cluster-api-provider-aws/releases"
	awsReleases = "https://github.com/kubernetes-sigs/cluster-api-provider-aws/releases/"
	// The last release is a backport.
	releaseList = `[{"tag_name": "v2.9.4"}, {"tag_name": "v4.0.0", "draft": true}, {"tag_name": "v3.2.0-rc.0"}, {"tag_name": "api/v9.0.0"},
		{"tag_name": "v3.1.0", "assets": []}, {"tag_name": "v3.0.1", "prerelease": true}, {"tag_name": "v3.0.0"},
		{"tag_name": "v2.10.1", "assets": [{"name": "infrastructure-components.yaml"}]}, {"tag_name": "v2.10.0"}]`
	seriesList = "releaseSeries:\r\n- {major: 3, minor: 0, contract: v1}\r\n- {major: 2, minor: 10, contract: v1beta2}\r\n"
)

func TestLatestIsTheHighestSupportedRelease(t *testing.T) {
	const metadata = awsReleases + "download/v3.0.0/metadata.yaml"
	for name, test := range map[string]struct {
		argument      string
		served        map[string]string
		want, problem string
	}{
		"a newer contract":    {"aws", map[string]string{awsList: releaseList, metadata: "\ufeff" + seriesList}, "download/v2.10.1", ""},
		"no metadata":         {"aws:latest", map[string]string{awsList: releaseList}, "download/v3.0.0", ""},
		"invalid metadata":    {"aws", map[string]string{awsList: releaseList, metadata: "releaseSeries:\n\t- a"}, "download/v3.0.0", "no valid releaseSeries"},
		"a URL":               {awsReleases + "latest/download/infrastructure-components.yaml", map[string]string{awsList: releaseList}, "download/v3.0.0", ""},
		"a chosen version":    {"aws:v2.9.4", map[string]string{awsList: releaseList}, "download/v2.9.4", ""},
		"no list":             {"aws", nil, "latest/download", "may not be the highest"},
		"the page of a proxy": {"aws", map[string]string{awsList: "<html>"}, "latest/download", "not GitHub's list"},
		"nothing supported":   {"aws", map[string]string{awsList: `[{"tag_name": "v3.0.0"}]`, metadata: seriesList}, "latest/download", "the highest, v3.0.0, follows v1"},
	} {
		source, err := Config{}.Locate(test.argument)
		if err != nil {
			t.Fatal(err)
		}
		got, problem, err := source.Latest(func(s Source) ([]byte, error) {
			if text, found := test.served[s.URL]; found && s.Official == source.Official {
				return []byte(text), nil
			}
			return nil, fs.ErrNotExist
		})
		if err != nil {
			problem = err.Error()
		}
		if got.URL != awsReleases+test.want+"/infrastructure-components.yaml" || !strings.Contains(problem, test.problem) || (problem == "") != (test.problem == "") {
			t.Errorf("%s: got %s, %q", name, got, problem)
		}
	}
}

func TestLatestInALocalRepository(t *testing.T) {
	repository := t.TempDir()
	for path, text := range map[string]string{
		"v2.9.4/c.yaml": "", "v2.10.1/c.yaml": "", "v2.11.0/other.yaml": "", "v3.0.0/c.yaml": "", "v3.0.0/metadata.yaml": seriesList, "old/c.yaml": "",
	} {
		path = filepath.Join(repository, path)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	source, err := Config{urls: map[string]string{"infrastructure-rack": repository + "/latest/c.yaml"}}.Locate("rack")
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := source.Latest(func(s Source) ([]byte, error) { return os.ReadFile(s.Path) })
	if want := (Source{Path: repository + "/v2.10.1/c.yaml", Name: "infrastructure-rack", Version: "v2.10.1", Implicit: true}); got != want || err != nil {
		t.Errorf("got %#v, %v", got, err)
	}
}

func FuzzLatest(f *testing.F) {
	f.Add(releaseList, seriesList)
	f.Fuzz(func(t *testing.T, list, metadata string) {
		source, _ := Config{}.Locate("aws")
		got, _, _ := source.Latest(func(s Source) ([]byte, error) {
			if s.URL == awsList {
				return []byte(list), nil
			}
			return []byte(metadata), nil
		})
		if got != source && got.URL != awsReleases+"download/"+got.Version+"/infrastructure-components.yaml" || strings.ContainsAny(got.Version, "/?# ") {
			t.Errorf("got %#v", got)
		}
	})
}
