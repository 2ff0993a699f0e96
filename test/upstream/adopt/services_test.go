// SPDX-License-Identifier: Apache-2.0

package adopt

import (
	"io"
	"net"
	"net/http"
)

// serveServices connects the API server to the addresses of Services, which enableLoopback has made local.
func (s *server) serveServices(socket string) {
	listener, err := net.Listen("unix", socket)
	s.must(err)
	proxy := &http.Server{ReadHeaderTimeout: patience, Handler: http.HandlerFunc(connect)}
	s.t.Cleanup(func() { _ = proxy.Close() })
	go func() { _ = proxy.Serve(listener) }() // it ends with the test
}

func connect(w http.ResponseWriter, request *http.Request) {
	to, err := net.Dial("tcp", request.RequestURI)
	if err != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	defer to.Close()
	from, buffered, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer from.Close()
	_, _ = io.WriteString(from, "HTTP/1.1 200 OK\r\n\r\n") // after an error, the copies end at once
	go func() {
		_, _ = io.Copy(to, buffered)
		_ = to.Close()
	}()
	_, _ = io.Copy(from, to)
}
