// SPDX-License-Identifier: Apache-2.0

package releases

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"time"
)

// readTimeout is enough for a few megabytes on a slow line.
const readTimeout = 2 * time.Minute

// Read returns a small file without a known checksum, of at most limit bytes. The mirror serves official files only.
func (c *Client) Read(ctx context.Context, address string, official bool, limit int64) ([]byte, error) {
	from, err := url.Parse(address)
	if official {
		from, err = c.location(address)
	}
	if err != nil {
		return nil, reason(ctx, err)
	}
	content, err := c.read(ctx, from, limit)
	if err != nil {
		from.RawQuery = "" // it may be a token
		return nil, fmt.Errorf("download %s: %w", from.Redacted(), err)
	}
	return content, nil
}

func (c *Client) read(ctx context.Context, from *url.URL, limit int64) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, readTimeout, fmt.Errorf("not complete within %s", readTimeout))
	defer cancel()
	response, err := c.get(ctx, from, 0)
	if err != nil {
		return nil, reason(ctx, err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, statusError(response)
	}
	content, err := io.ReadAll(io.LimitReader(response.Body, limit+1))
	if err != nil {
		return nil, reason(ctx, err)
	}
	if int64(len(content)) > limit {
		return nil, fmt.Errorf("it is larger than %d MiB", limit>>20)
	}
	return content, nil
}
