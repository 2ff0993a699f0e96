// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"oras.land/oras-go/v2/registry/remote"
	"oras.land/oras-go/v2/registry/remote/auth"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

const maxTags = 100_000

// chartLayers are the media types of a chart's archive, since and before Helm 3.7.
var chartLayers = []string{"application/vnd.cncf.helm.chart.content.v1.tar+gzip", "application/tar+gzip"}

// registry is a chart in an OCI registry.
type registry struct {
	*remote.Repository
	source helm.Source
	// known has the entries of the tags that ranges have selected; may be nil.
	known *cache[Entry]
}

func newRegistry(c *connection) (registry, error) {
	chart, err := remote.NewRepository(c.address.Host + path.Join("/", c.address.Path, c.source.Name))
	if err != nil {
		return registry{}, err
	}
	c.transport.DisableCompression = true // digests and sizes refer to the stored bytes
	chart.PlainHTTP = c.source.PlainHTTP
	chart.Client = &auth.Client{
		Client:     &http.Client{Transport: c.transport, CheckRedirect: checkRedirect},
		Credential: auth.StaticCredential(c.address.Host, c.credential), Cache: auth.NewCache(),
	}
	return registry{Repository: chart, source: c.source}, nil
}

func (r registry) find(ctx context.Context) (Entry, error) {
	if r.source.Digest != "" {
		// The content stays available after its tag has moved.
		return Entry{Digest: r.source.Digest}, nil
	}
	tag, err := r.tag(ctx)
	if err != nil {
		return Entry{}, err
	}
	if r.known == nil || r.Reference.Reference != "" || tag == strings.ReplaceAll(r.source.Version, "_", "+") {
		return r.entryOf(ctx, tag)
	}
	// Docker Hub counts each manifest against a quota, and a range is asked again and again.
	entry, found := r.known.get(cacheKey(r.source, tag))
	if !found {
		if entry, err = r.entryOf(ctx, tag); err == nil {
			r.known.put(cacheKey(r.source, tag), entry, 1)
		}
	}
	return entry, err
}

func (r registry) entryOf(ctx context.Context, tag string) (Entry, error) {
	// Tags cannot contain a plus sign.
	_, body, err := r.FetchReference(ctx, strings.ReplaceAll(tag, "+", "_"))
	if err != nil {
		return Entry{}, err
	}
	defer body.Close()
	var manifest ocispec.Manifest
	if err := json.NewDecoder(io.LimitReader(body, maxMetadata)).Decode(&manifest); err != nil {
		return Entry{}, fmt.Errorf("read the manifest of %s: %w", tag, err)
	}
	for _, layer := range manifest.Layers {
		if slices.Contains(chartLayers, layer.MediaType) {
			return Entry{Digest: layer.Digest.String()}, nil
		}
	}
	return Entry{}, fmt.Errorf("%s in %s is no Helm chart", tag, r.Reference)
}

// tag lists tags only for a range, because some registries do not allow it.
func (r registry) tag(ctx context.Context) (string, error) {
	if r.Reference.Reference != "" {
		return r.Reference.Reference, nil
	}
	wanted := strings.ReplaceAll(r.source.Version, "_", "+")
	if _, err := semver.StrictNewVersion(strings.TrimPrefix(wanted, "v")); err == nil {
		return wanted, nil
	}
	var versions []string
	err := r.Tags(ctx, "", func(tags []string) error {
		if len(versions)+len(tags) > maxTags {
			return fmt.Errorf("the chart has more than %d tags; name an exact version", maxTags)
		}
		for _, tag := range tags {
			// A tag such as 20240101 would otherwise be the newest version.
			if len(tag) <= maxName && (strings.Count(tag, ".") >= 2 || tag == wanted) {
				versions = append(versions, strings.ReplaceAll(tag, "_", "+"))
			}
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	i, err := selectVersion(versions, wanted)
	if err != nil {
		return "", err
	}
	return versions[i], nil
}

func (r registry) download(ctx context.Context, entry Entry) ([]byte, error) {
	_, body, err := r.Blobs().FetchReference(ctx, entry.Digest)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	archive, err := readAtMost(body, maxArchive, "the archive")
	if err == nil && checksum(archive) != entry.Digest {
		return nil, fmt.Errorf("the registry's answer does not have the digest %s", entry.Digest)
	}
	return archive, err
}
