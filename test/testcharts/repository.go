// SPDX-License-Identifier: Apache-2.0

package testcharts

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// Options protect a Repository.
type Options struct {
	TLS                bool
	Username, Password string
}

// Repository serves the same charts as an HTTP repository at URL, and as a registry at OCI.
type Repository struct {
	URL, OCI string
	// CA is the certificate in PEM, with TLS.
	CA []byte

	options   Options
	host      string
	mu        sync.Mutex
	digests   map[string]string // by version
	files     map[string]file   // by path
	downloads int
}

type file struct {
	mediaType string
	content   []byte
}

const (
	registryPath = "/v2/charts/" + Name
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	configType   = "application/vnd.cncf.helm.config.v1+json"
	archiveType  = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
)

// Serve starts an empty repository, and stops it with the test.
func Serve(t testing.TB, options Options) *Repository {
	r := &Repository{options: options, digests: map[string]string{}, files: map[string]file{"/v2/": {}}}
	r.Add()
	server := httptest.NewUnstartedServer(r)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	if options.TLS {
		server.StartTLS()
		r.CA = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	} else {
		server.Start()
	}
	t.Cleanup(server.Close)
	r.host = server.Listener.Addr().String()
	r.URL, r.OCI = server.URL+"/charts", "oci://"+r.host+"/charts"
	return r
}

func (f file) digest() string { return fmt.Sprintf("sha256:%x", sha256.Sum256(f.content)) }

func (f file) descriptor() string {
	return fmt.Sprintf(`{"mediaType": %q, "digest": %q, "size": %d}`, f.mediaType, f.digest(), len(f.content))
}

// Add publishes charts, and replaces versions that exist.
func (r *Repository) Add(charts ...Chart) {
	r.mu.Lock()
	defer r.mu.Unlock()
	tag := strings.NewReplacer("+", "_").Replace
	for _, chart := range charts {
		version, archive := chart.Version(), file{archiveType, chart.Archive()}
		config := file{configType, fmt.Appendf(nil, `{"apiVersion": "v2", "name": %q, "version": %q}`, Name, version)}
		manifest := file{manifestType, fmt.Appendf(nil, `{"schemaVersion": 2, "config": %s, "layers": [%s]}`, config.descriptor(), archive.descriptor())}
		r.digests[version], r.files["/charts/"+Name+"-"+version+".tgz"] = archive.digest(), archive
		r.files[registryPath+"/blobs/"+archive.digest()], r.files[registryPath+"/blobs/"+config.digest()] = archive, config
		r.files[registryPath+"/manifests/"+tag(version)], r.files[registryPath+"/manifests/"+manifest.digest()] = manifest, manifest
	}
	index := []byte("apiVersion: v1\nentries:\n  " + Name + ":\n")
	var tags []string
	for _, version := range slices.Sorted(maps.Keys(r.digests)) {
		sum := strings.TrimPrefix(r.digests[version], "sha256:")
		index = fmt.Appendf(index, "  - {apiVersion: v2, name: %s, version: %s, digest: %q, urls: [%[1]s-%[2]s.tgz]}\n", Name, version, sum)
		tags = append(tags, strconv.Quote(tag(version)))
	}
	r.files["/charts/index.yaml"] = file{"application/yaml", index}
	r.files[registryPath+"/tags/list"] = file{"application/json", fmt.Appendf(nil, `{"tags": [%s]}`, strings.Join(tags, ","))}
}

// DockerConfig returns a config.json with the credentials.
func (r *Repository) DockerConfig() []byte {
	return fmt.Appendf(nil, `{"auths": {%q: {"auth": %q}}}`, r.host, base64.StdEncoding.EncodeToString([]byte(r.options.Username+":"+r.options.Password)))
}

// Downloads counts the archives that were sent.
func (r *Repository) Downloads() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.downloads
}

// ServeHTTP also refuses credentials that the repository does not need.
func (r *Repository) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	if username, password, _ := request.BasicAuth(); username != r.options.Username || password != r.options.Password {
		w.Header().Set("WWW-Authenticate", `Basic realm="charts"`)
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	r.mu.Lock()
	found, ok := r.files[request.URL.Path]
	if found.mediaType == archiveType && request.Method == http.MethodGet {
		r.downloads++
	}
	r.mu.Unlock()
	if !ok {
		http.NotFound(w, request)
		return
	}
	if strings.HasSuffix(request.URL.Path, ".tgz") && !strings.Contains(request.Header.Get("Accept"), "application/octet-stream") {
		found.content = []byte(`{"name": "an asset"}`) // as GitHub's API answers
	}
	w.Header().Set("Content-Type", found.mediaType)
	w.Header().Set("Docker-Content-Digest", found.digest())
	http.ServeContent(w, request, "", time.Time{}, bytes.NewReader(found.content))
}
