// SPDX-License-Identifier: Apache-2.0

// Package servers runs real API servers for tests: management clusters as slipway up starts them, and bare servers. Both skip the
// test without the Kubernetes binaries, and run etcd without fsync.
//
// A start takes seconds of processor time. So the tests of a package use one Shared server, each in a Namespace of its own. Only
// tests of starts, stops, damage and cluster-wide settings start their own.
package servers

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Shared is a server for all tests of a package, whose TestMain calls Run.
type Shared[Server any] struct {
	// Start is called by the first test that needs the server. The folders and cleanups of its argument outlast that test.
	Start func(testing.TB) *Server

	mu       sync.Mutex
	server   *Server
	cleanups []func()
	failed   bool
}

// Run runs the tests, stops the server and returns the exit code. Unless -parallel is given, that many tests run at a time: Go's
// default of one for each processor is too low for tests that mostly wait.
func (s *Shared[Server]) Run(m *testing.M, parallel int) int {
	if err := flag.Set("test.parallel", strconv.Itoa(parallel)); err != nil { // m.Run parses the command line afterwards
		panic(err)
	}
	code := m.Run()
	for _, cleanup := range slices.Backward(s.cleanups) {
		cleanup()
	}
	if s.failed {
		return 1
	}
	return code
}

// Get returns the server, and starts it if no test has.
func (s *Shared[Server]) Get(t testing.TB) *Server {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.server == nil {
		s.server = s.Start(outlasting{TB: t, cleanups: &s.cleanups, failed: &s.failed})
	}
	return s.server
}

// Take is Get for a test that stops the server, and runs beside no other that uses it. The next Get starts another one.
func (s *Shared[Server]) Take(t testing.TB) *Server {
	t.Helper()
	server := s.Get(t)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.server = nil
	return server
}

// outlasting is a test whose cleanups run after all tests. They can call Error and Logf, which would panic on a test that has ended.
type outlasting struct {
	testing.TB
	cleanups *[]func()
	failed   *bool
}

func (o outlasting) Cleanup(cleanup func()) { *o.cleanups = append(*o.cleanups, cleanup) }

func (o outlasting) Logf(format string, values ...any) { fmt.Printf(format+"\n", values...) }

func (o outlasting) Error(values ...any) {
	*o.failed = true
	fmt.Println(values...)
}

func (o outlasting) TempDir() string {
	folder, err := os.MkdirTemp("", "slipway-test-")
	if err != nil {
		o.Fatal(err)
	}
	o.Cleanup(func() {
		if err := os.RemoveAll(folder); err != nil {
			o.Error(err)
		}
	})
	return folder
}

// Namespace creates a namespace for one test. It stays, because its deletion would only cost time.
func Namespace(t testing.TB, c client.Client) string {
	t.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "test-"}}
	if err := c.Create(t.Context(), namespace); err != nil {
		t.Fatal(err)
	}
	return namespace.Name
}
