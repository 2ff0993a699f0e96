// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"cmp"
	"context"
	"fmt"

	"github.com/moby/moby/client"
)

// HostSize describes the machine of an engine.
type HostSize struct {
	Processors, MemoryBytes int64
	// Architecture has Go's name, as the label of a Node.
	Architecture string
}

// HostSize reads it from the engine.
func (c *Client) HostSize(ctx context.Context) (HostSize, error) {
	ctx, cancel := context.WithTimeout(ctx, 4*connectTimeout)
	defer cancel()
	result, err := c.api.Info(ctx, client.InfoOptions{})
	if err != nil {
		return HostSize{}, fmt.Errorf("read the size of the container engine's host: %w", withHint(err))
	}
	architecture := cmp.Or(map[string]string{"x86_64": "amd64", "aarch64": "arm64"}[result.Info.Architecture], result.Info.Architecture)
	return HostSize{Processors: int64(result.Info.NCPU), MemoryBytes: result.Info.MemTotal, Architecture: architecture}, nil
}
