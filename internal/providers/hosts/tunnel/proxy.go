// SPDX-License-Identifier: Apache-2.0

package tunnel

import (
	"cmp"
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const (
	dialTimeout = 20 * time.Second
	// headStart is the time after which the next Host is tried too. A dead one stays silent for longer than a probe waits.
	headStart = 700 * time.Millisecond
	mostHosts = 4
)

// ServeHTTP answers CONNECT. The bytes after it are TLS between the client and the API server.
func (t *Tunnels) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	user, password, _ := (&http.Request{Header: http.Header{"Authorization": r.Header["Proxy-Authorization"]}}).BasicAuth()
	var cluster client.ObjectKey
	cluster.Namespace, cluster.Name, _ = strings.Cut(user, ".")
	if r.Method != http.MethodConnect || !hmac.Equal([]byte(password), []byte(t.password(cluster))) {
		w.WriteHeader(http.StatusProxyAuthRequired)
		return
	}
	far, failure := t.connect(r.Context(), cluster, r.Host)
	if failure == nil {
		defer far.Close()
	}
	near, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer near.Close()
	if failure != nil { // clients report only the status line
		fmt.Fprintf(near, "HTTP/1.1 502 %s\r\nContent-Length: 0\r\n\r\n", phrase.OneLine(failure.Error()))
		return
	}
	fmt.Fprint(near, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		_, _ = io.Copy(far, buffered)
		_ = far.Close()
	}()
	_, _ = io.Copy(near, far)
}

func (t *Tunnels) connect(ctx context.Context, cluster client.ObjectKey, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	found, err := t.find(ctx, cluster)
	switch {
	case err != nil:
	case found.endpoint != "" && address != found.endpoint:
		return nil, errors.New("this way leads only to " + found.endpoint)
	case found.direct, len(found.hosts) == 0 && found.mayRoute && len(found.servers) > 0:
		return t.toServers(ctx, cluster, found)
	case len(found.hosts) == 0:
		err = errors.New("no Host of the cluster answers; see slipway host check")
	default:
		var conn net.Conn
		if conn, err = t.first(ctx, cluster, found, t.dial); err == nil {
			return conn, nil
		}
	}
	return nil, fmt.Errorf("no connection through SSH: %w", err)
}

// first begins with the Host that has connected last.
func (t *Tunnels) first(ctx context.Context, cluster client.ObjectKey, found way, dial Dialer) (net.Conn, error) {
	slices.SortFunc(found.hosts, func(a, b hostsv1.Host) int { return cmp.Compare(a.Name, b.Name) })
	last, _ := t.preferred.Load(cluster)
	at := max(0, slices.IndexFunc(found.hosts, func(host hostsv1.Host) bool { return host.Name == last }))
	found.hosts = slices.Concat(found.hosts[at:], found.hosts[:at])
	first := t.race(ctx, cluster, found, dial)
	if first.err != nil {
		if len(found.hosts) > mostHosts {
			t.preferred.Store(cluster, found.hosts[mostHosts].Name)
		}
		return nil, fmt.Errorf("Host %s: %w", first.host, first.err)
	}
	t.preferred.Store(cluster, first.host)
	return first.conn, nil
}

type attempt struct {
	host string
	conn net.Conn
	err  error
}

// race returns the first connection. Else it returns the failure of the first Host, so that conditions keep their text.
func (t *Tunnels) race(ctx context.Context, cluster client.ObjectKey, w way, throughHost Dialer) attempt {
	results, failure := make(chan attempt), attempt{host: w.hosts[0].Name, err: errors.New("no answer")}
	try := func(host *hostsv1.Host, dial Dialer) {
		conn, err := dial(ctx, host, w.endpoint)
		select {
		case results <- attempt{host.Name, conn, err}:
		case <-ctx.Done():
			if err == nil {
				_ = conn.Close()
			}
		}
	}
	for next, running := 0, 0; ctx.Err() == nil; next++ {
		switch {
		case next < min(len(w.hosts), mostHosts):
			running++
			go try(&w.hosts[next], throughHost)
		case w.mayRoute:
			running, w.mayRoute = running+1, false
			routed := w
			go try(&hostsv1.Host{}, func(ctx context.Context, _ *hostsv1.Host, _ string) (net.Conn, error) {
				return t.dialDirectly(ctx, cluster, routed)
			})
		case running == 0:
			return failure
		}
		select {
		case result := <-results:
			running--
			if result.err == nil {
				return result
			} else if result.host == failure.host {
				failure = result
			}
			_, noLogin := errors.AsType[*hosts.Problem](result.err)
			w.mayRoute = w.mayRoute && (noLogin || apierrors.IsForbidden(result.err))
		case <-time.After(headStart):
		}
	}
	return failure
}

// dialDirectly serves a user with a route, but without the keys or a way to the jump host.
func (t *Tunnels) dialDirectly(ctx context.Context, cluster client.ObjectKey, w way) (net.Conn, error) {
	if len(w.servers) > 0 {
		return t.toServers(ctx, cluster, w)
	}
	return (&net.Dialer{Timeout: directTimeout}).DialContext(ctx, "tcp", w.endpoint)
}
