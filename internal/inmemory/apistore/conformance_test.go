// SPDX-License-Identifier: Apache-2.0

package apistore

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	gocmp "github.com/google/go-cmp/cmp"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/inmemory/apistore/rules"
)

// startAPIServer starts a kube-apiserver with our CRDs and without controllers, so that only the test
// writes.
func startAPIServer(t *testing.T) client.WithWatch {
	t.Helper()
	const binaries = "SLIPWAY_TEST_BINARIES"
	if os.Getenv(binaries) == "" {
		t.Skipf("set %s to a directory with etcd and kube-apiserver", binaries)
	}
	folder, err := filepath.Abs(os.Getenv(binaries))
	if err != nil {
		t.Fatal(err)
	}
	klog.SetLogger(logr.Discard())
	ctrllog.SetLogger(logr.Discard())
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	environment := &envtest.Environment{BinaryAssetsDirectory: folder, CRDs: definitions, ControlPlaneStartTimeout: 3 * time.Minute}
	// These plugins would change the objects, or wait for controllers that do not run.
	environment.ControlPlane.GetAPIServer().Configure().Append("disable-admission-plugins",
		"DefaultTolerationSeconds", "TaintNodesByCondition", "Priority", "LimitRanger", "PodSecurity", "RuntimeClass")
	config, err := environment.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := environment.Stop(); err != nil {
			t.Error(err)
		}
	})
	config.QPS = -1
	c, err := client.NewWithWatch(config, client.Options{Scheme: testScheme(t)})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

const (
	// seedsVariable selects the seeds: "5000" for the first 5000, "17-17" for one.
	seedsVariable = "SLIPWAY_TEST_SEEDS"
	defaultSeeds  = 60
	// parallelSequences is how many sequences run on the API server at the same time.
	parallelSequences = 8
)

// comparison runs the same operations on a real API server and on a store.
type comparison struct {
	server client.WithWatch
	store  *Store
	// namespaces counts the runs; each has a namespace of its own.
	namespaces int
}

// The store returns the same objects, managed fields, kinds of errors and events as a real API server.
// Operations are random; a sequence with different results is shrunk before it is printed.
//
// SLIPWAY_TEST_SEEDS=5000 runs that many seeds, SLIPWAY_TEST_SEEDS=17-17 a single one.
func TestStoreBehavesLikeAPIServer(t *testing.T) {
	s := &comparison{server: startAPIServer(t), store: newStore(t)}
	definitions, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	judges, err := rules.New(definitions)
	if err != nil {
		t.Fatal(err)
	}
	s.store.Validate = judges.Validate
	type sequence struct {
		name       string
		operations []operation
	}
	var all []sequence
	for name, operations := range fixedSequences() {
		all = append(all, sequence{name, operations})
	}
	slices.SortFunc(all, func(a, b sequence) int { return cmp.Compare(a.name, b.name) })
	first, last := seeds(t)
	for seed := first; seed <= last; seed++ {
		all = append(all, sequence{fmt.Sprintf("seed %d", seed), randomSequence(rand.New(rand.NewPCG(seed, 0x636f6e66)))})
	}
	count, different := 0, 0
	for part := range slices.Chunk(all, 10*parallelSequences) {
		answers := s.runOnServer(t, len(part), func(i int) []operation { return part[i].operations })
		for i, one := range part {
			count += len(one.operations)
			at, _ := firstDifference(answers[i], s.runOnStore(t, answers[i].namespace, one.operations))
			if at < 0 {
				continue
			}
			if different++; different > 5 {
				t.Fatal("more than 5 sequences differ")
			}
			t.Errorf("%s: the store differs from the API server (-server +store):\n%s", one.name, s.shrink(t, one.operations[:min(at+1, len(one.operations))]))
		}
	}
	t.Logf("%d sequences with %d operations", len(all), count)
}

// seeds returns the first and the last seed to run.
func seeds(t *testing.T) (first, last uint64) {
	t.Helper()
	first, last = 1, defaultSeeds
	requested := os.Getenv(seedsVariable)
	if requested == "" {
		return first, last
	}
	if _, err := fmt.Sscanf(requested, "%d-%d", &first, &last); err == nil {
		return first, last
	}
	if _, err := fmt.Sscanf(requested, "%d", &last); err != nil {
		t.Fatalf("%s=%s: give a number of seeds, or the first and the last as in 17-20", seedsVariable, requested)
	}
	return 1, last
}

// recording holds the results of a sequence on one side.
type recording struct {
	namespace string
	answers   []map[string]any
}

// runOnServer runs several sequences at once.
func (s *comparison) runOnServer(t *testing.T, count int, of func(i int) []operation) []recording {
	t.Helper()
	records, failed := make([]recording, count), make([]error, count)
	places := make(chan struct{}, parallelSequences)
	var group sync.WaitGroup
	for i := range count {
		s.namespaces++
		name := fmt.Sprintf("run%d", s.namespaces)
		places <- struct{}{}
		group.Go(func() {
			defer func() { <-places }()
			records[i].namespace = name
			records[i].answers, failed[i] = serverResults(t.Context(), s.server, name, of(i))
		})
	}
	group.Wait()
	if err := errors.Join(failed...); err != nil {
		t.Fatal(err)
	}
	return records
}

// runOnStore runs a sequence on a store of its own.
func (s *comparison) runOnStore(t *testing.T, namespace string, operations []operation) recording {
	t.Helper()
	return recording{namespace, storeResults(t.Context(), s.store.Fork(s.store.now), namespace, operations)}
}

// firstDifference returns the index of the first operation whose results differ, and the difference; -1
// if there is none.
func firstDifference(want, got recording) (int, string) {
	for i := range want.answers {
		if diff := gocmp.Diff(want.answers[i], got.answers[i]); diff != "" {
			return i, diff
		}
	}
	return -1, ""
}

// shrink removes operations and settings that the difference does not need, and prints the rest.
func (s *comparison) shrink(t *testing.T, operations []operation) string {
	t.Helper()
	differ := func(shorter []operation) (int, string) {
		want := s.runOnServer(t, 1, func(int) []operation { return shorter })[0]
		return firstDifference(want, s.runOnStore(t, want.namespace, shorter))
	}
	at, diff := differ(operations)
	if at < 0 {
		return "the difference did not occur again, so it depends on time\n" + formatOperations(operations)
	}
	try := func(shorter []operation) bool {
		now, found := differ(shorter)
		if now < 0 {
			return false
		}
		operations, at, diff = shorter[:min(now+1, len(shorter))], now, found
		return true
	}
	for size := max(1, len(operations)/2); size > 0; size /= 2 {
		for i := len(operations) - 1 - size; i >= 0; i -= size {
			if i+size < len(operations) {
				try(slices.Delete(slices.Clone(operations), i, i+size))
			}
		}
	}
	for i := len(operations) - 1; i >= 0; i-- {
		for j := 0; i < len(operations) && j < len(operations[i].set); {
			simpler := slices.Clone(operations)
			simpler[i].set = slices.Delete(slices.Clone(simpler[i].set), j, j+1)
			if !try(simpler) {
				j++
			}
		}
	}
	what := "the events"
	if at < len(operations) {
		what = "the last"
	}
	return fmt.Sprintf("%sof %s:\n%s", formatOperations(operations), what, diff)
}

func formatOperations(operations []operation) string {
	var out strings.Builder
	for i, one := range operations {
		fmt.Fprintf(&out, "%3d. %s\n", i+1, one)
	}
	return out.String()
}
