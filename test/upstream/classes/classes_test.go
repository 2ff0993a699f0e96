// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sync/errgroup"
)

// allSeeds is the size of a complete run, in which each deliberate difference must occur.
const allSeeds = 500

var (
	seeds   = flag.Int("seeds", allSeeds, "number of cases")
	from    = flag.Int("from", 1, "first seed")
	only    = flag.String("only", "", "run only these seeds of the range, separated by commas")
	oneSeed = flag.Int("seed", 0, "run this case only, and print its inputs")
	// The manager reconciles an object once a second at most, so cases mostly wait.
	cases = flag.Int("cases", 24, "number of cases that run at the same time")
)

func TestClasses(t *testing.T) {
	requireServers(t)
	log := io.Discard
	if *oneSeed != 0 {
		*from, *seeds, log = *oneSeed, 1, os.Stdout
	}
	var (
		running     errgroup.Group
		mu          sync.Mutex
		unexplained []difference
		results     = map[string]int{}
	)
	running.SetLimit(*cases)
	for seed := *from; seed < *from+*seeds; seed++ {
		if *only != "" && !slices.Contains(strings.Split(*only, ","), fmt.Sprint(seed)) {
			continue
		}
		running.Go(func() error {
			namespace := fmt.Sprint("seed-", seed)
			c, err := newComparison(t.Context(), seed, namespace, log)
			if err != nil {
				return err
			}
			c.run(t.Context(), generate(seed, namespace))
			mu.Lock()
			defer mu.Unlock()
			for result, count := range c.results {
				results[result] += count
			}
			for _, d := range c.differences {
				if id := explain(d); id != "" {
					results["deliberate: "+id]++
					continue
				}
				if testing.Verbose() {
					fmt.Println("found:", d)
				}
				unexplained = append(unexplained, d)
			}
			if testing.Verbose() {
				fmt.Println("done: seed", seed)
			}
			return nil
		})
	}
	if err := running.Wait(); err != nil {
		t.Fatal(err)
	}
	for _, result := range sortedKeys(results) {
		fmt.Printf("%6d %s\n", results[result], result)
	}
	for _, known := range deliberateDifferences {
		if *seeds >= allSeeds && *only == "" && results["deliberate: "+known.id] == 0 {
			t.Errorf("the deliberate difference %q did not occur: remove it", known.id)
		}
	}
	if kinds := summarize(unexplained); len(kinds) > 0 {
		fmt.Printf("\n%s\n\n", strings.Join(kinds, "\n"))
		t.Errorf("%d kinds of differences in %d cases; make compare-classes SEED=N prints one case", len(kinds), *seeds)
	}
}

// TestComparisonCanFail gives Slipway other inputs than upstream, so that each aspect must differ.
func TestComparisonCanFail(t *testing.T) {
	requireServers(t)
	const workers = "/spec/topology/workers/machineDeployments/0"
	for name, test := range map[string]struct {
		pointer string
		value   any
		want    string
	}{
		"refusal":     {workers + "/class", "unknown", `refusal by "scale": Slipway only`},
		"spec":        {workers + "/replicas", 8, "object MachineDeployment /spec/replicas: both, with different values"},
		"metadata":    {"/spec/topology/controlPlane/metadata/labels/extra", "x", "object ControlPlane /metadata/labels/extra: Slipway only"},
		"replacement": {workers + "/failureDomain", "other", `replacement MachineDeployment by "scale": Slipway only`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			namespace := "altered-" + name
			c, err := newComparison(t.Context(), 0, namespace, io.Discard)
			if err != nil {
				t.Fatal(err)
			}
			c.run(t.Context(), []edit{{"create", func(in *inputs) { *in = newGenerator(0, namespace).plain() }}})
			settle := c.ours.settle
			c.ours.settle = func(ctx context.Context, on *side, in inputs) (state, error) {
				altered := clone(in.Cluster)
				set(altered, test.pointer, test.value)
				if err := on.write(ctx, in.Cluster, altered, true); err != nil {
					return state{}, err
				}
				return settle(ctx, on, in)
			}
			c.run(t.Context(), []edit{{"scale", func(in *inputs) { set(in.Cluster, workers+"/replicas", 7) }}})
			if !slices.ContainsFunc(c.differences, func(d difference) bool { return d.kind() == test.want && explain(d) == "" }) {
				t.Errorf("%s is not among the unexplained differences:\n%s", test.want, strings.Join(summarize(c.differences), "\n"))
			}
		})
	}
}
