// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"io"
	"net/http"
	"sync"
	"sync/atomic"

	utilnet "k8s.io/apimachinery/pkg/util/net"
)

// liveWatch is the transport of the Node cache. It knows whether the watch runs on a connection whose silence would end it.
type liveWatch struct {
	next  http.RoundTripper
	pings bool
	open  atomic.Int32
	// ended receives the error that ended a watch, or nil.
	ended chan error
}

// newLiveWatch makes an unused transport ping its silent HTTP/2 connections, so that a dead one fails as soon as a probe would.
func newLiveWatch(transport http.RoundTripper, t timing) *liveWatch {
	w := &liveWatch{next: transport, ended: make(chan error, 1)}
	for {
		wrapper, ok := transport.(utilnet.RoundTripperWrapper)
		if !ok {
			break
		}
		transport = wrapper.WrappedRoundTripper()
	}
	// No other link shares the transport, because each has its own dialer.
	if base, ok := transport.(*http.Transport); ok && t.settledProbeInterval > 0 {
		margin := t.probeTimeout / 10 // a probe that is due makes the ping unnecessary
		base.HTTP2, w.pings = &http.HTTP2Config{SendPingTimeout: t.probeInterval + margin, PingTimeout: t.probeTimeout - margin}, true
	}
	return w
}

func (w *liveWatch) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := w.next.RoundTrip(request)
	getsPings := err == nil && w.pings && response.ProtoMajor == 2
	if getsPings && response.StatusCode == http.StatusOK && request.URL.Query().Has("watch") {
		w.open.Add(1)
		response.Body = &watchBody{ReadCloser: response.Body, watch: w}
	}
	return response, err
}

// live returns the channel for the end of the running watch; nil if none runs.
func (w *liveWatch) live() <-chan error {
	select {
	case <-w.ended: //nolint:errcheck // the end of an earlier watch no longer matters
	default:
	}
	if w.open.Load() == 0 {
		return nil
	}
	return w.ended
}

type watchBody struct {
	io.ReadCloser
	watch *liveWatch
	once  sync.Once
}

func (b *watchBody) Read(into []byte) (int, error) {
	n, err := b.ReadCloser.Read(into)
	if err != nil {
		b.end(err)
	}
	return n, err
}

func (b *watchBody) Close() error {
	b.end(nil)
	return b.ReadCloser.Close()
}

func (b *watchBody) end(err error) {
	b.once.Do(func() {
		b.watch.open.Add(-1)
		select {
		case b.watch.ended <- err:
		default:
		}
	})
}
