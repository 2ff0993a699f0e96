// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestPins(t *testing.T) {
	known := map[string]bool{}
	for _, program := range slices.Collect(maps.Keys(addresses)) {
		if program == CoreDNSServer {
			continue // the pinned versions are compiled
		}
		var versions []string
		for _, arch := range []string{"amd64", "arm64"} {
			pinned := PinnedVersions(program, arch)
			if len(pinned) == 0 {
				t.Errorf("no version of %s has a pin for %s", program, arch)
			}
			if versions != nil && !slices.Equal(versions, pinned) {
				t.Errorf("%s has pins for %v and %v, depending on the architecture", program, versions, pinned)
			}
			versions = pinned
			for _, version := range pinned {
				known[Release(program, version, arch).URL] = true
			}
		}
	}
	if pinned := PinnedVersions("", "amd64"); len(pinned) > 0 {
		t.Errorf("a program without official releases has pins for %v", pinned)
	}
	for url := range pins() {
		if !known[url] {
			t.Errorf("pins.txt: %s is not the address of a program", url)
		}
	}
}

func TestCompareVersions(t *testing.T) {
	ordered := []string{"v1.9.1", "v1.37.0-alpha.1", "v1.37.0-rc.0", "v1.37.0", "v1.37.2", "1.37.10", "v1.38"}
	for i := range ordered[1:] {
		if compareVersions(ordered[i], ordered[i+1]) >= 0 || compareVersions(ordered[i+1], ordered[i]) <= 0 {
			t.Errorf("%s is not before %s", ordered[i], ordered[i+1])
		}
	}
}

func FuzzParseChecksums(f *testing.F) {
	f.Add("sha256:" + strings.Repeat("a", 64) + " https://dl.k8s.io/v1/file\n# comment\n")
	f.Add(strings.Repeat("A", 128) + " http://host:80/%2e%2e/x")
	f.Fuzz(func(t *testing.T, text string) {
		checksums, err := ParseChecksums(strings.NewReader(text))
		if err != nil {
			return
		}
		for url, checksum := range checksums {
			if again, err := ParseChecksum(checksum); err != nil || again != checksum {
				t.Errorf("%q does not parse to itself: %q, %v", checksum, again, err)
			}
			if path, err := pathOf(url); err != nil || !filepath.IsLocal(path) || strings.Contains(path, "/.") {
				t.Errorf("%q has the path %q, %v", url, path, err)
			}
		}
	})
}

func FuzzParseContentRange(f *testing.F) {
	for _, header := range []string{"bytes 0-9/10", "bytes 5-9/*", "bytes */10", "bytes 9-5/10", "bytes 0-99999999999999999999/1"} {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, header string) {
		first, total, ok := parseContentRange(header)
		if ok && (first < 0 || total < -1 || (total >= 0 && first > 0 && first >= total)) {
			t.Errorf("%q: first %d of %d", header, first, total)
		}
	})
}

func FuzzParseMirror(f *testing.F) {
	for _, text := range []string{"", "https://a/b/", "file:///srv", "http://user:password@host:80//", "%zz"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		mirror, err := parseMirror(text)
		if err != nil || mirror == nil {
			return
		}
		client := Client{Mirror: text}
		official := Release(RuncRuntime, "v1.4.3", "amd64").URL
		from, err := client.location(official)
		if err != nil || !strings.HasSuffix(from.String(), strings.TrimPrefix(official, "https:/")) || from.Host != mirror.Host {
			t.Errorf("%q: got %v, %v", text, from, err)
		}
	})
}

func TestCheckSpace(t *testing.T) {
	name := filepath.Join(t.TempDir(), "file")
	if err := checkSpace(name, 1); err != nil {
		t.Error(err)
	}
	if err := checkSpace(name, 1<<60); err == nil || !strings.Contains(err.Error(), "SLIPWAY_CACHE") {
		t.Errorf("got %v", err)
	}
}

// TestProxyVariables runs itself in another process, because Go reads the variables only once.
func TestProxyVariables(t *testing.T) {
	const variable = "SLIPWAY_TEST_PROXY"
	if os.Getenv(variable) != "" {
		request, err := http.NewRequest(http.MethodGet, Release(KubernetesServer, "v1.37.3", "amd64").URL, nil)
		if err != nil {
			t.Fatal(err)
		}
		proxy, err := defaultTransport().(*http.Transport).Proxy(request)
		fmt.Println("proxy:", proxy, err)
		return
	}
	command := exec.Command(os.Args[0], "-test.run=^TestProxyVariables$")
	command.Env = append(os.Environ(), variable+"=1", "HTTPS_PROXY=http://127.0.0.1:3128", "NO_PROXY=")
	output, err := command.CombinedOutput()
	if err != nil || !strings.Contains(string(output), "proxy: http://127.0.0.1:3128 <nil>") {
		t.Errorf("got %s, %v", output, err)
	}
}
