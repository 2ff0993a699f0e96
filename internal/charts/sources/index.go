// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
)

// Entry is one version of a chart in a repository.
type Entry struct {
	Version, URL string
	// Digest only saves downloads. Like Helm, Slipway accepts an index with missing or outdated digests.
	Digest string
}

// SelectFromIndex finds a version or range in an index.yaml. Errors do not quote the text, which can come from any server
// that the controllers reach.
func SelectFromIndex(index []byte, name, version string) (Entry, error) {
	if lacksChart(index, name) {
		return Entry{}, errNoChart
	}
	entry, err := selectFrom(partOfChart(index, name), name, version)
	if errors.Is(err, errNoIndex) { // another layout, or an alias of another chart's entry
		return selectFrom(index, name, version)
	}
	return entry, err
}

var errNoIndex = errors.New("index.yaml is not the index of a chart repository; repoURL must be the address that helm repo add takes")

// lacksChart finds a mistyped name without parsing the index, which could end at the memory limit.
func lacksChart(index []byte, name string) bool {
	hasKey := func(end string) bool { return bytes.Contains(index, []byte(name+end)) }
	return bytes.Contains(index, []byte("\nentries:")) && !slices.ContainsFunc([]string{":", " :", `"`, "'"}, hasKey)
}

// nextKey matches a key at the level of the charts, or above.
var nextKey = regexp.MustCompile(`\n {0,2}[^\s#-]`)

// partOfChart reduces an index in Helm's layout to one chart, or returns nil. Parsing all of a 27 MB index takes 400 MiB.
func partOfChart(index []byte, name string) []byte {
	_, entries, _ := bytes.Cut(index, []byte("\nentries:"))
	start := bytes.Index(entries, []byte("\n  "+name+":\n"))
	if start < 0 {
		return nil
	}
	part := entries[start+1:]
	if end := nextKey.FindIndex(part); end != nil {
		part = part[:end[0]]
	}
	return append([]byte("entries:\n"), part...)
}

func selectFrom(index []byte, name, version string) (Entry, error) {
	var parsed struct {
		Entries map[string][]struct {
			Version, Digest string
			URLs            []string
		}
	}
	unmarshal := yamlv3.Unmarshal
	if json.Valid(index) {
		unmarshal = json.Unmarshal
	}
	if unmarshal(index, &parsed) != nil || parsed.Entries == nil {
		return Entry{}, errNoIndex
	}
	var entries []Entry
	var versions []string
	for _, one := range parsed.Entries[name] {
		if len(one.URLs) > 0 && len(one.Version)+len(one.URLs[0])+len(one.Digest) <= 8192 {
			entries = append(entries, Entry{one.Version, one.URLs[0], "sha256:" + strings.TrimPrefix(one.Digest, "sha256:")})
			versions = append(versions, one.Version)
		}
	}
	i, err := selectVersion(versions, version)
	if err != nil {
		return Entry{}, err
	}
	return entries[i], nil
}

// indexed is an HTTP repository.
type indexed struct {
	*connection
	fetcher *Fetcher
}

func (r indexed) find(ctx context.Context) (Entry, error) {
	index, err := r.get(ctx, r.address.JoinPath("index.yaml"), maxIndex, nil)
	if err != nil {
		return Entry{}, err
	}
	key := cacheKey(r.source, r.source.Version, checksum(index))
	if entry, ok := r.fetcher.entries.get(key); ok {
		return entry, nil
	}
	entry, err := r.fetcher.selector(ctx, r.source, index)
	if err == nil {
		r.fetcher.entries.put(key, entry, 1)
	}
	return entry, err
}

func (r indexed) download(ctx context.Context, entry Entry) ([]byte, error) {
	reference, err := url.Parse(entry.URL)
	if err != nil {
		return nil, fmt.Errorf("index.yaml has an invalid URL for version %s", entry.Version)
	}
	if reference.Scheme == "oci" {
		return r.downloadFromRegistry(ctx, reference, entry.Version)
	}
	address := r.address.JoinPath("index.yaml").ResolveReference(reference)
	if reference.Host == "" {
		address.RawQuery = cmp.Or(address.RawQuery, r.address.RawQuery) // object stores take their token there
	}
	// Some servers declare an archive as an encoded tar file, which Go would unpack without this header.
	// GitHub's API answers with JSON unless the request names a binary type.
	return r.get(ctx, address, maxArchive, http.Header{"Accept-Encoding": {"identity"}, "Accept": {"application/gzip,application/octet-stream"}})
}

// downloadFromRegistry serves repositories that keep their index after moving the charts to a registry.
func (r indexed) downloadFromRegistry(ctx context.Context, address *url.URL, version string) ([]byte, error) {
	source := r.source
	name, tag, _ := strings.Cut(address.Path, ":")
	source.RepoURL, source.Name, source.Version = "oci://"+address.Host, name, cmp.Or(tag, version)
	if address.Host != r.address.Host {
		source.Username, source.Password = "", ""
	}
	server, err := connect(ctx, source)
	if err != nil {
		return nil, err
	}
	defer server.transport.CloseIdleConnections()
	from, err := newRegistry(server)
	if err != nil {
		return nil, err
	}
	entry, err := from.find(ctx)
	if err != nil {
		return nil, err
	}
	return from.download(ctx, entry)
}

func (r indexed) get(ctx context.Context, address *url.URL, limit int, header http.Header) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return nil, err
	}
	maps.Copy(request.Header, header)
	response, err := (&http.Client{Transport: r, CheckRedirect: checkRedirect}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s answers %d %s", address, response.StatusCode, http.StatusText(response.StatusCode))
	}
	return readAtMost(response.Body, limit, address.String())
}

// RoundTrip decides about credentials for each request, because Go's redirects pass them to subdomains and other ports.
func (r indexed) RoundTrip(request *http.Request) (*http.Response, error) {
	if origin(request.URL) == origin(r.address) && r.credential.Username+r.credential.Password != "" {
		request = request.Clone(request.Context())
		request.SetBasicAuth(r.credential.Username, r.credential.Password)
	}
	return r.transport.RoundTrip(request)
}
