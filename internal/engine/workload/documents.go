// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"context"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/slipway-project/slipway/internal/engine"
)

var _ engine.DocumentReader = (*Connections)(nil)

const documentTimeout, maxDocumentBytes = 5 * time.Second, 1 << 20

// Document implements engine.DocumentReader.
func (c *Connections) Document(ctx context.Context, cluster engine.Key, path string) []byte {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, documentTimeout)
	defer cancel()
	response, err := httpGet(ctx, link.httpClient.Transport, strings.TrimSuffix(link.readyzURL, "/readyz")+path)
	if err != nil {
		return nil
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxDocumentBytes))
	if err != nil || response.StatusCode != http.StatusOK {
		return nil
	}
	return body
}
