// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"net/http"
	"strconv"
	"time"

	"k8s.io/client-go/rest"
)

// watchTimeout replaces the five to ten minutes of client-go, which spread clients over several API servers.
const watchTimeout = 24 * time.Hour

// longWatches keeps watches open. Without its watch cache the API server sends no bookmarks. So the next watch of a kind that has
// not changed would begin at a version that etcd has compacted, and the client would read all objects again.
type longWatches struct{ next http.RoundTripper }

func withLongWatches(config *rest.Config) *rest.Config {
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return longWatches{next} })
	return config
}

func (l longWatches) RoundTrip(request *http.Request) (*http.Response, error) {
	if query := request.URL.Query(); query.Get("watch") == "true" && query.Has("timeoutSeconds") {
		query.Set("timeoutSeconds", strconv.Itoa(int(watchTimeout.Seconds())))
		request = request.Clone(request.Context())
		request.URL.RawQuery = query.Encode()
	}
	return l.next.RoundTrip(request)
}

// WrappedRoundTripper lets client-go close idle connections.
func (l longWatches) WrappedRoundTripper() http.RoundTripper { return l.next }
