// SPDX-License-Identifier: Apache-2.0

package endpoint

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"syscall"
	"time"
)

const (
	checkEvery = 400 * time.Millisecond
	// doubtAfter and failAfter apply to a server that is slow or not ready. A closed port is a failure at once.
	doubtAfter = time.Second
	failAfter  = 3 * time.Second
)

// monitor checks the local API server.
type monitor struct {
	mutex sync.Mutex
	alive bool
	// unanswered is the start of the first check since the last success, or zero.
	unanswered time.Time
}

func (m *monitor) health(now time.Time) health {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	switch waited := now.Sub(m.unanswered); {
	case !m.alive:
		return failed
	case m.unanswered.IsZero() || waited < doubtAfter:
		return ready
	case waited < failAfter:
		return doubtful
	}
	return failed
}

func (m *monitor) begin(now time.Time) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	if m.unanswered.IsZero() {
		m.unanswered = now
	}
}

func (m *monitor) end(status int, err error) {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	switch {
	// A server that refuses anonymous requests shows only that it runs.
	case status == http.StatusOK, status == http.StatusUnauthorized, status == http.StatusForbidden, status == http.StatusTooManyRequests:
		m.alive, m.unanswered = true, time.Time{}
	case errors.Is(err, syscall.ECONNREFUSED):
		m.alive = false
	}
}

func (m *monitor) run(ctx context.Context, port uint16) {
	// The request stays on this host and has no credentials, so the certificate does not matter.
	client := &http.Client{Timeout: 2 * failAfter, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}
	defer client.CloseIdleConnections()
	for ctx.Err() == nil {
		m.begin(time.Now())
		status, err := get(ctx, client, fmt.Sprintf("https://127.0.0.1:%d/readyz", port))
		m.end(status, err)
		if err != nil || status >= http.StatusInternalServerError {
			time.Sleep(tick) // kubeadm init waits for the address
		} else {
			time.Sleep(checkEvery)
		}
	}
}

func get(ctx context.Context, client *http.Client, url string) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := client.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return response.StatusCode, err
}
