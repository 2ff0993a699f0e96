// SPDX-License-Identifier: Apache-2.0

// Package sources gets packaged charts from HTTP repositories and OCI registries. It uses only the credentials of each
// request, and keeps downloads in memory.
package sources

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

const (
	maxArchive   = 16 << 20
	maxIndex     = 64 << 20
	fetchTimeout = 2 * time.Minute
	// selectionAge is the time after which a repository's versions are read again.
	selectionAge = time.Minute
)

// Package is a chart with its archive, which callers must not change.
type Package struct {
	helm.Chart
	Archive []byte
}

// Selector runs SelectFromIndex. Parsed YAML can be a hundred times larger than its text, so that needs a limited process.
type Selector func(ctx context.Context, source helm.Source, index []byte) (Entry, error)

// Fetcher is safe for concurrent use.
type Fetcher struct {
	selector   Selector
	now        func() time.Time
	downloads  *jobs.Slots
	flights    singleflight.Group
	selections cache[selection]
	entries    cache[Entry]
	archives   cache[Package]
}

type selection struct {
	digest string
	time   time.Time
}

// repository is an HTTP repository or an OCI registry, for one source.
type repository interface {
	find(ctx context.Context) (Entry, error)
	download(ctx context.Context, entry Entry) ([]byte, error)
}

// New returns a Fetcher with an empty cache.
func New(selector Selector) *Fetcher {
	return &Fetcher{
		selector: selector, now: time.Now, downloads: jobs.NewSlots(4),
		selections: cache[selection]{capacity: 4096}, entries: cache[Entry]{capacity: 1024}, archives: cache[Package]{capacity: 64 << 20},
	}
}

// Fetch returns the chart of a source. Concurrent calls share one download.
func (f *Fetcher) Fetch(ctx context.Context, source helm.Source) (Package, error) {
	if len(source.Archive) > 0 {
		found, err := fromArchive(source)
		if err != nil {
			return Package{}, helm.WithReason(helm.ReasonChartInvalid, err)
		}
		return found, nil
	}
	flight := f.flights.DoChan(cacheKey(source, source.Version, source.Digest), func() (any, error) {
		// The download outlasts its first caller, because others may wait for it.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), fetchTimeout)
		defer cancel()
		return f.cachedOrRemote(ctx, source)
	})
	select {
	case <-ctx.Done():
		return Package{}, ctx.Err()
	case result := <-flight:
		if result.Err != nil {
			return Package{}, &helm.Error{Reason: reasonOf(result.Err), Message: fmt.Sprintf("get chart %s: %s", source.Name, publicText(result.Err))}
		}
		return result.Val.(Package), nil
	}
}

// cacheKey includes the namespace and the credentials: knowing a digest gives no access to a private chart.
func cacheKey(source helm.Source, parts ...string) string {
	source.Version, source.Digest = "", ""
	return checksum(fmt.Appendf(nil, "%#v %q", source, parts))
}

func checksum(content []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(content)) }

func (f *Fetcher) cachedOrRemote(ctx context.Context, source helm.Source) (Package, error) {
	wanted := source.Digest
	if last, ok := f.selections.get(cacheKey(source, source.Version)); ok && wanted == "" && f.now().Sub(last.time) < selectionAge {
		wanted = last.digest
	}
	if found, ok := f.archives.get(cacheKey(source, wanted)); ok {
		return found, nil
	}
	found, err := f.fromRemote(ctx, source)
	if err != nil {
		return Package{}, err
	}
	f.archives.put(cacheKey(source, found.Digest), found, cap(found.Archive)+4096)
	if source.Digest == "" {
		f.selections.put(cacheKey(source, source.Version), selection{found.Digest, f.now()}, 1)
	}
	return found, checkDigest(source, found)
}

func (f *Fetcher) fromRemote(ctx context.Context, source helm.Source) (Package, error) {
	free, err := f.downloads.Take(ctx, source.Namespace)
	if err != nil {
		return Package{}, fmt.Errorf("wait for other downloads: %w", err)
	}
	defer free()
	server, err := connect(ctx, source)
	if err != nil {
		return Package{}, err
	}
	defer server.transport.CloseIdleConnections()
	var from repository = indexed{server, f}
	if server.address.Scheme == "oci" {
		charts, err := newRegistry(server)
		if err != nil {
			return Package{}, err
		}
		charts.known = &f.entries
		from = charts
	}
	entry, err := from.find(ctx)
	if err != nil {
		return Package{}, err
	}
	if found, ok := f.archives.get(cacheKey(source, entry.Digest)); ok {
		return found, nil
	}
	archive, err := from.download(ctx, entry)
	if err != nil {
		return Package{}, err
	}
	found, err := describe(archive)
	// The repository's spelling finds the chart again, also if Chart.yaml has another.
	found.Version = cmp.Or(entry.Version, found.Version)
	return found, err
}

func checkDigest(source helm.Source, found Package) error {
	if source.Digest != "" && source.Digest != found.Digest {
		return fmt.Errorf("the content of version %s has changed from %s to %s; publish it as a new version", found.Version, source.Digest, found.Digest)
	}
	return nil
}
