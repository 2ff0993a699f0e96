// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/Masterminds/semver/v3"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/test/testcharts"
)

func newFetcher() *Fetcher {
	return New(func(_ context.Context, source helm.Source, index []byte) (Entry, error) {
		return SelectFromIndex(index, source.Name, source.Version)
	})
}

// expect compares the version, or a part of the error.
func expect(t *testing.T, f *Fetcher, source helm.Source, want string) Package {
	t.Helper()
	source.Name = cmp.Or(source.Name, testcharts.Name)
	found, err := f.Fetch(t.Context(), source)
	_, noVersion := semver.StrictNewVersion(want)
	if err == nil && found.Version != want || err != nil && (noVersion == nil || !strings.Contains(err.Error(), want)) {
		t.Errorf("%s, version %q: got %q, %v; want %s", source.RepoURL, source.Version, found.Version, err, want)
	}
	if regexp.MustCompile("no version matches|no chart of this name|neither a version|: not found").MatchString(fmt.Sprint(err)) && len(source.Archive) == 0 &&
		helm.WithReason("", err).Reason != helm.ReasonChartNotFound {
		t.Errorf("a plan would pass despite: %v", err)
	}
	if err != nil && strings.Contains(err.Error(), "s3cret") {
		t.Errorf("the error has a secret: %v", err)
	}
	return found
}

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func indexWith(address string) string {
	return fmt.Sprintf("entries: {sample: [{version: 1.0.0, urls: [%q]}]}", address)
}

func TestVersions(t *testing.T) {
	r := testcharts.Serve(t, testcharts.Options{})
	for _, version := range []string{"1.2.0", "1.2.1+b", "1.10.0", "2.0.0-rc.1"} {
		r.Add(testcharts.Sample(version))
	}
	for _, address := range []string{r.URL, r.URL + "/", r.OCI, r.OCI + "/"} {
		for version, want := range map[string]string{
			"": "1.10.0", "1.2.0": "1.2.0", "~1.2": "1.2.1+b", "1.2.1+b": "1.2.1+b", ">=2.0.0-0": "2.0.0-rc.1", "3.x": "the newest is 2.0.0-rc.1", "new": "neither",
		} {
			expect(t, newFetcher(), helm.Source{RepoURL: address, Version: version, PlainHTTP: true}, want)
		}
	}
	expect(t, newFetcher(), helm.Source{RepoURL: r.URL, Name: "other"}, "no chart of this name")
	archive := testcharts.Sample("1.0.0").Archive()
	expect(t, newFetcher(), helm.Source{Archive: archive, Version: "1.x"}, "1.0.0")
	expect(t, newFetcher(), helm.Source{Archive: archive, Version: "2.0.0"}, "does not match")
}

func TestOnlyOneChartOfAnIndexIsParsed(t *testing.T) {
	for _, entries := range []string{
		"  a: [\n  sample:\n  - {version: 1.0.0, urls: [a]}\n\n# note\n  - version: 2.0.0\n    urls: [a]\n  z: [",
		"  a: [{urls: &shared [a]}]\n  sample:\n  - {version: 2.0.0, urls: *shared}",
	} {
		if entry, err := SelectFromIndex([]byte("apiVersion: v1\nentries:\n"+entries), "sample", ""); err != nil || entry.Version != "2.0.0" {
			t.Errorf("%q: %+v, %v", entries, entry, err)
		}
	}
}

func TestMistypedNameParsesNothing(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "apiVersion: v1\nentries:\n  samples: [") })
	expect(t, newFetcher(), helm.Source{RepoURL: address}, "no chart of this name")
}

func TestOnlyTheIndexIsDecompressed(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		switch r.URL.Path {
		case "/index.yaml":
			packed := gzip.NewWriter(w)
			fmt.Fprint(packed, indexWith("moved"))
			_ = packed.Close()
		case "/moved":
			http.Redirect(w, r, "/sample.tgz", http.StatusFound)
		default:
			_, _ = w.Write(testcharts.Sample("1.0.0").Archive())
		}
	})
	expect(t, newFetcher(), helm.Source{RepoURL: address}, "1.0.0")
}

func TestCredentialsAndTLS(t *testing.T) {
	r := testcharts.Serve(t, testcharts.Options{TLS: true, Username: "ann", Password: "s3cret"})
	r.Add(testcharts.Sample("1.0.0"))
	folder := t.TempDir()
	t.Setenv("DOCKER_CONFIG", folder)
	if err := os.WriteFile(filepath.Join(folder, "config.json"), r.DockerConfig(), 0o600); err != nil {
		t.Fatal(err)
	}
	for address, anonymous := range map[string]string{r.URL: "401", r.OCI: "credential"} {
		f := newFetcher()
		found := expect(t, f, helm.Source{RepoURL: address, CA: r.CA, DockerConfig: r.DockerConfig()}, "1.0.0")
		expect(t, f, helm.Source{RepoURL: address, InsecureSkipTLSVerify: true, Username: "ann", Password: "s3cret\n"}, "1.0.0")
		expect(t, f, helm.Source{RepoURL: address, CA: r.CA, Digest: found.Digest}, anonymous)
		expect(t, f, helm.Source{RepoURL: address, DockerConfig: r.DockerConfig()}, "unknown authority")
		expect(t, f, helm.Source{RepoURL: strings.Replace(address, "//", "//bob:s3cret@", 1), CA: r.CA}, "401")
		expect(t, f, helm.Source{RepoURL: address, DockerConfig: []byte("s3cret")}, "no config.json")
	}
}

func TestOtherServersGetNoPassword(t *testing.T) {
	other := testcharts.Serve(t, testcharts.Options{}) // refuses all credentials
	other.Add(testcharts.Sample("1.0.0"))
	archive := other.URL + "/sample-1.0.0.tgz"
	for _, link := range []string{archive, "redirect", other.OCI + "/sample:1.0.0"} {
		address := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/redirect" {
				http.Redirect(w, r, archive, http.StatusFound)
			} else if _, _, ok := r.BasicAuth(); ok && r.URL.Path == "/index.yaml" {
				fmt.Fprint(w, indexWith(link))
			}
		})
		expect(t, newFetcher(), helm.Source{RepoURL: address, Username: "ann", Password: "s3cret", PlainHTTP: true}, "1.0.0")
	}
}

func TestRegistryWithTokens(t *testing.T) {
	charts := testcharts.Serve(t, testcharts.Options{})
	charts.Add(testcharts.Sample("1.0.0"))
	address := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if _, password, _ := r.BasicAuth(); r.URL.Path == "/token" && password == "s3cret" {
			fmt.Fprint(w, `{"token": "granted"}`)
		} else if r.Header.Get("Authorization") == "Bearer granted" {
			charts.ServeHTTP(w, r)
		} else {
			w.Header().Set("WWW-Authenticate", `Bearer realm="http://`+r.Host+`/token",service="charts"`)
			w.WriteHeader(http.StatusUnauthorized)
		}
	})
	expect(t, newFetcher(), helm.Source{RepoURL: "oci" + address[len("http"):] + "/charts", Username: "ann", Password: "s3cret", PlainHTTP: true}, "1.0.0")
}

func TestFleetGetsTheSameBytes(t *testing.T) {
	for oci, afterRestart := range map[bool]string{true: "1.0.0", false: "has changed"} {
		r, f, now := testcharts.Serve(t, testcharts.Options{}), newFetcher(), time.Now()
		f.now = func() time.Time { return now }
		chart := testcharts.Sample("1.0.0")
		r.Add(chart)
		source := helm.Source{RepoURL: r.URL}
		if oci {
			source = helm.Source{RepoURL: r.OCI, PlainHTTP: true}
		}
		var fleet sync.WaitGroup
		for range 20 {
			fleet.Go(func() { expect(t, f, source, "1.0.0") })
		}
		fleet.Wait()
		now = now.Add(selectionAge)
		pinned := source
		pinned.Version, pinned.Digest = "1.0.0", expect(t, f, source, "1.0.0").Digest
		neighbor := pinned
		neighbor.Namespace = "other"
		if expect(t, f, neighbor, "1.0.0"); r.Downloads() != 2 {
			t.Errorf("%d downloads, want one for each namespace", r.Downloads())
		}
		chart["values.yaml"] = "greeting: replaced"
		r.Add(chart, testcharts.Sample("1.1.0"))
		expect(t, f, source, "1.0.0")
		now = now.Add(selectionAge)
		expect(t, f, source, "1.1.0")
		expect(t, f, pinned, "1.0.0")
		expect(t, newFetcher(), pinned, afterRestart)
	}
}

func TestRefusals(t *testing.T) {
	local := "file://" + t.TempDir()
	expect(t, newFetcher(), helm.Source{RepoURL: local}, "must be an address")
	for index, want := range map[string]string{
		"s3cret": "not the index", indexWith(local): "unsupported protocol", indexWith("large"): "larger than 16 MiB", indexWith("text"): "is no chart",
	} {
		address := serve(t, func(w http.ResponseWriter, r *http.Request) {
			if fmt.Fprint(w, index); r.URL.Path == "/large" {
				_, _ = w.Write(make([]byte, maxArchive))
			}
		})
		expect(t, newFetcher(), helm.Source{RepoURL: address + "?token=s3cret"}, want)
	}
	for address, allowed := range map[string]bool{"169.254.1.1:80": false, "[fe80::1%eth0]:80": false, "10.0.0.1:443": true} {
		if err := checkAddress(address); (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestProxyOfEachRequest(t *testing.T) {
	t.Setenv("HTTPS_PROXY", "http://proxy.invalid")
	t.Setenv("NO_PROXY", "inside.invalid")
	for host, want := range map[string]bool{"outside.invalid": true, "inside.invalid": false} {
		if proxy, err := proxyFor(&http.Request{URL: &url.URL{Scheme: "https", Host: host}}); err != nil || (proxy != nil) != want {
			t.Errorf("%s: %v, %v", host, proxy, err)
		}
	}
}

func TestCacheIsBounded(t *testing.T) {
	c := cache[int]{capacity: 4}
	c.put("a", 1, 2)
	c.put("b", 2, 2)
	c.get("a")
	c.put("c", 3, 1)
	if _, ok := c.get("b"); ok || c.cost != 3 {
		t.Errorf("got %v, want a and c", c.items)
	}
}

func FuzzChartAndIndex(f *testing.F) {
	for _, seed := range []string{indexWith("a.tgz"), "name: &a 1.0.0\nversion: *a", "[a]", `{"entries": {"sample": [null]}}`} {
		f.Add(seed)
	}
	f.Add("apiVersion: v1\nentries:\n  sample:\n  - {version: 1.0.0, urls: [a]}\n  other: []")
	f.Fuzz(func(t *testing.T, text string) {
		if entry, err := SelectFromIndex([]byte(text), testcharts.Name, ""); err == nil && entry.Version == "" {
			t.Error("an entry without a version")
		}
		if found, err := describe(testcharts.Chart{"Chart.yaml": text}.Archive()); err == nil && (found.Name == "" || found.Version == "") {
			t.Errorf("got %+v", found.Chart)
		}
	})
}
