// SPDX-License-Identifier: Apache-2.0

package mirrortest

import (
	"bytes"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// Faults change how a mirror serves files. The zero value serves them as they are.
type Faults struct {
	// Only limits the faults to paths that contain this text.
	Only string
	// Corrupt changes the last byte of each file.
	Corrupt bool
	// CloseAfter ends each connection after this number of bytes of a file.
	CloseAfter int64
	// StallAfter sends nothing more after this number of bytes of a file, and keeps the connection.
	StallAfter int64
	// NoRange ignores requests for a part of a file.
	NoRange bool
	// Status answers with this HTTP status and a page instead of a file, Times times or always.
	Status, Times int
	// Rate limits the bytes per second of a connection.
	Rate int64
	// Delay is the time before an answer.
	Delay time.Duration
}

// Handler serves the files of a mirror and remembers the requests.
type Handler struct {
	dir    string
	faults Faults

	mutex    sync.Mutex
	requests []string // "PATH" or "PATH RANGE"
	refused  int
}

// Serve returns a handler for a folder.
func Serve(dir string, faults Faults) *Handler { return &Handler{dir: dir, faults: faults} }

// Requests returns the paths of all requests, with the requested range if any.
func (h *Handler) Requests() []string {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	return append([]string(nil), h.requests...)
}

// SetFaults replaces the faults for later requests.
func (h *Handler) SetFaults(faults Faults) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.faults, h.refused = faults, 0
}

// begin records a request and returns its faults.
func (h *Handler) begin(r *http.Request) (faults Faults, refuse bool) {
	h.mutex.Lock()
	defer h.mutex.Unlock()
	h.requests = append(h.requests, strings.TrimSpace(r.URL.Path+" "+r.Header.Get("Range")))
	if !strings.Contains(r.URL.Path, h.faults.Only) {
		return Faults{}, false
	}
	if h.faults.Status != 0 && (h.faults.Times == 0 || h.refused < h.faults.Times) {
		h.refused++
		return h.faults, true
	}
	return h.faults, false
}

// ServeHTTP serves /HOST/PATH.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	faults, refuse := h.begin(r)
	select {
	case <-time.After(faults.Delay):
	case <-r.Context().Done():
		return
	}
	if refuse {
		http.Error(w, "<html><body>"+strings.Repeat("This is a long page. ", 50)+"</body></html>", faults.Status)
		return
	}
	file, err := os.Open(filepath.Join(h.dir, filepath.FromSlash(filepath.Clean("/"+r.URL.Path))))
	if err != nil {
		http.NotFound(w, r)
		return
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || info.IsDir() {
		http.NotFound(w, r)
		return
	}
	if faults.NoRange {
		r.Header.Del("Range")
	}
	var content io.ReadSeeker = file
	if faults.Corrupt {
		data, err := io.ReadAll(file)
		if err != nil || len(data) == 0 {
			http.Error(w, "the file cannot be changed", http.StatusInternalServerError)
			return
		}
		data[len(data)-1] ^= 1
		content = bytes.NewReader(data)
	}
	http.ServeContent(&limitedWriter{ResponseWriter: w, request: r, faults: faults}, r, "", info.ModTime(), content)
}

// limitedWriter closes or stalls the connection after some bytes.
type limitedWriter struct {
	http.ResponseWriter
	request *http.Request
	faults  Faults
	sent    int64
}

func (w *limitedWriter) Write(data []byte) (int, error) {
	limit := w.faults.CloseAfter
	if limit == 0 {
		limit = w.faults.StallAfter
	}
	if w.faults.Rate > 0 {
		time.Sleep(time.Duration(len(data)) * time.Second / time.Duration(w.faults.Rate))
	}
	if limit == 0 || w.sent+int64(len(data)) <= limit {
		w.sent += int64(len(data))
		return w.ResponseWriter.Write(data)
	}
	_, _ = w.ResponseWriter.Write(data[:limit-w.sent])
	_ = http.NewResponseController(w.ResponseWriter).Flush()
	if w.faults.StallAfter > 0 {
		<-w.request.Context().Done()
	}
	panic(http.ErrAbortHandler)
}
