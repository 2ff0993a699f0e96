// SPDX-License-Identifier: Apache-2.0

package store

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// objectsInMemory is a transport that opens no connection. Its lists are empty.
type objectsInMemory map[string][]byte

func (o objectsInMemory) RoundTrip(r *http.Request) (_ *http.Response, err error) {
	w := httptest.NewRecorder()
	w.Header().Set("Last-Modified", "Thu, 01 Jan 2026 00:00:00 GMT")
	switch {
	case r.URL.RawQuery != "":
		_, err = w.WriteString("<Result/>")
	case r.Method == http.MethodPut:
		o[r.URL.Path], err = io.ReadAll(r.Body)
	default:
		_, err = w.Write(o[r.URL.Path])
	}
	return w.Result(), err
}

// The library uploads in another way if the endpoint has Google's name.
func TestGoogleCloudStorage(t *testing.T) {
	client, err := minio.NewCore("storage.googleapis.com", &minio.Options{
		Creds: credentials.NewStaticV4("a", "b", ""), Secure: true, Region: "auto", Transport: objectsInMemory{},
	})
	must(t, err)
	s := &Store{files: s3Bucket{client: client, name: "snapshots"}, patience: defaultPatience}
	info, err := saveAt(t, s, 1, bytes.NewReader(withChecksum(newDatabase(t, 6, 1<<20))))
	must(t, err)
	must(t, s.Verify(t.Context(), demo, info.Name, testKey))
}
