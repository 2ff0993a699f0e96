// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"fmt"
	"net/http"
	"runtime"
	"time"
)

// Probe reports why files cannot be downloaded, or nil if they can. It requests each file
// and ends the transfer at once. Files without a known checksum need the official one.
// Without files, it requests one of each official host.
func (c *Client) Probe(ctx context.Context, files ...File) error {
	if len(files) == 0 {
		for _, program := range []Program{KubernetesServer, EtcdServer} {
			files = append(files, Release(program, PinnedVersions(program, "amd64")[0], runtime.GOARCH))
		}
	}
	limit := c.ProbeTimeout
	if limit <= 0 {
		limit = 2500 * time.Millisecond
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer within %s", limit))
	defer cancel()
	results := make(chan error, len(files))
	for _, f := range files {
		go func() { results <- c.probe(ctx, f) }()
	}
	for range files {
		if err := <-results; err != nil {
			return err // the others end with the context
		}
	}
	return nil
}

func (c *Client) probe(ctx context.Context, f File) error {
	from, err := c.location(f.URL)
	if err != nil {
		return err
	}
	response, err := c.get(ctx, from, 0)
	if err == nil {
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			err = statusError(response)
		}
	}
	if err != nil {
		return fmt.Errorf("%s: %w", from.Redacted(), reason(ctx, err))
	}
	path, err := c.path(f)
	if err == nil {
		_, err = c.expected(ctx, f, path)
	}
	return err
}
