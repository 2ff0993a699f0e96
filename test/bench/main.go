// SPDX-License-Identifier: Apache-2.0

// Command bench measures the figures of docs/performance.md. Its modes are:
//
//	quickstart  the creation of a cluster until its default add-ons run, by phase
//	hosts       the same on empty hosts, over SSH
//	upgrade     scaling, upgrade and repair of a cluster, by phase, the availability of its API meanwhile, and the CPU time
//	            and memory of the management cluster
//	distance    creation, upgrade, scaling and repair with delays and losses between the management cluster and the cluster
//	scale       the cost of many clusters in memory, without containers, and of the same clusters with a ClusterClass
//	compare     the creation of many clusters in memory, their cost when settled and a restart, beside another build of Slipway
//	            and, with -upstream, Cluster API's managers
//	burst       the time for a new worker in one cluster in memory while many others are created
//	growth      the cost of a cluster in memory while the fleet grows tenfold
//	move        a move of many clusters in memory to a second management cluster
//
// The first three also measure a baseline: a script that does the same with kubeadm and without Slipway (baseline.sh,
// baseline-hosts.sh, baseline-upgrade.sh).
//
// It runs bin/slipway with its own data directory, on a network without a route out of the host, and removes everything at
// the end. It prints the tables; with -write it also replaces them in a file.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// clusterName is the name of the cluster of the modes with containers.
const clusterName = "bench"

// benchmark is one run of this command.
type benchmark struct {
	// The flags.
	version      string
	fromVersion  string
	onlyInPlace  bool
	workers      int
	runs         int
	clusters     int
	jsonPath     string
	base         string
	upstream     bool
	onlyCreation bool

	// program is the slipway to run, and binaries its folder of Kubernetes programs; empty for the one that it builds.
	program, binaries string
	// ownProgram is this build, while program is a side of a comparison.
	ownProgram string
	// inMemory is true if the run needs no container engine.
	inMemory bool
	// home is the data directory of the management cluster, and id its ID, a label of all its containers.
	home string
	id   string
	// startTime is the duration of slipway up, and emptyState the state after it.
	startTime  time.Duration
	emptyState standalone.State
	// managers are processes that count besides those of the management cluster.
	managers []standalone.Process
	// initialLoad is the load average before the run.
	initialLoad string
}

// A mode runs a set of measurements, and returns their tables.
type mode func(b *benchmark, ctx context.Context) (string, error)

var modes = map[string]mode{
	"quickstart": (*benchmark).measureQuickstart,
	"burst":      (*benchmark).measureBurst,
	"compare":    (*benchmark).measureComparison,
	"distance":   (*benchmark).measureDistances,
	"growth":     (*benchmark).measureGrowth,
	"hosts":      (*benchmark).measureHosts,
	"move":       (*benchmark).measureMove,
	"scale":      (*benchmark).measureScale,
	"upgrade":    (*benchmark).measureUpgrade,
}

func main() {
	b := benchmark{program: "bin/slipway"}
	var modeName string
	flag.StringVar(&modeName, "mode", "quickstart", "measurements: quickstart, hosts, upgrade, distance, scale, burst, growth, compare or move")
	flag.StringVar(&b.version, "kubernetes-version", catalog.PinnedVersions()[0], "Kubernetes version")
	flag.StringVar(&b.fromVersion, "from-version", catalog.PinnedVersions()[1], "Kubernetes version before the upgrade")
	flag.BoolVar(&b.onlyInPlace, "only-in-place", false, "in mode upgrade, compare updates in place only with replacement, or with -base")
	flag.IntVar(&b.workers, "workers", 2, "number of workers in the modes quickstart and hosts")
	flag.IntVar(&b.runs, "runs", 3, "number of runs; the tables show medians")
	flag.IntVar(&b.clusters, "clusters", 50, "number of clusters in the modes scale, burst, growth, compare and move, at least 2")
	flag.StringVar(&b.jsonPath, "json", "", "file for the results of mode scale as JSON")
	flag.StringVar(&b.base, "base", "", "the other slipway of the modes compare, quickstart and hosts, and of -only-in-place")
	flag.StringVar(&b.program, "program", b.program, "the slipway to measure")
	flag.BoolVar(&b.upstream, "upstream", false, "add Cluster API's managers to mode compare")
	flag.BoolVar(&b.onlyCreation, "only-creation", false, "leave the settled fleet and the restart out of mode compare")
	flag.Parse()
	ctrllog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process during the cleanup
	selected, known := modes[modeName]
	if !known {
		fmt.Fprintf(os.Stderr, "bench: unknown mode %q: use quickstart, hosts, upgrade, distance, scale, burst, growth, compare or move\n", modeName)
		os.Exit(2)
	}
	b.inMemory = slices.Contains([]string{"scale", "burst", "growth", "compare", "move"}, modeName)
	if (modeName == "compare") != (b.base != "") && modeName != "quickstart" && modeName != "hosts" && !b.onlyInPlace {
		fmt.Fprintln(os.Stderr, "bench: -mode compare needs -base, and only quickstart, hosts and upgrade with -only-in-place take it too")
		os.Exit(2)
	}
	if b.onlyCreation && modeName != "compare" && os.Getenv(processesVariable) == "" {
		fmt.Fprintln(os.Stderr, "bench: -only-creation is for -mode compare")
		os.Exit(2)
	}
	if b.clusters < 2 || b.runs < 1 {
		fmt.Fprintln(os.Stderr, "bench: -clusters must be at least 2, and -runs at least 1")
		os.Exit(2)
	}
	if err := b.run(ctx, selected); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		stop()
		os.Exit(1)
	}
}

// start starts the management cluster of the data directory.
func (b *benchmark) start(ctx context.Context) (err error) {
	b.id = ""
	start := time.Now()
	if _, err := b.slipway(ctx, "up", "--detach", "--kubernetes-version", b.version, "--binaries", b.binaries); err != nil {
		return err
	}
	b.startTime = time.Since(start)
	b.emptyState, err = standalone.Status(ctx, b.home)
	b.id = b.emptyState.ManagementClusterID
	return err
}

func (b *benchmark) run(ctx context.Context, measure mode) (err error) {
	if os.Getenv(processesVariable) != "" {
		return b.measureBesideUpstream(ctx)
	}
	if b.home, err = os.MkdirTemp("", "slipway-bench-"); err != nil {
		return fmt.Errorf("create data directory: %w", err)
	}
	b.initialLoad = loadAverage()
	// An interrupted run cleans up too.
	defer func() { err = errors.Join(err, b.cleanUp(context.WithoutCancel(ctx))) }()
	if err := b.start(ctx); err != nil {
		return err
	}
	tables, err := measure(b, ctx)
	if err != nil {
		return err
	}
	fmt.Print(tables)
	return nil
}

// logf reports progress.
func logf(format string, values ...any) { fmt.Fprintf(os.Stderr, format+"\n", values...) }

// slipway runs a command and returns its output.
func (b *benchmark) slipway(ctx context.Context, arguments ...string) (string, error) {
	command := exec.CommandContext(ctx, b.program, arguments...)
	// SIGTERM allows the command to end cleanly.
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	command.Env = append(slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "KUBECONFIG=") }),
		datadir.HomeVariable+"="+b.home, containers.IsolatedVariable+"=true")
	var stdout, stderr bytes.Buffer
	command.Stdout, command.Stderr = &stdout, &stderr
	if err := command.Run(); err != nil {
		return "", fmt.Errorf("run slipway %s: %w\n%s", strings.Join(arguments, " "), err, stderr.String())
	}
	return stdout.String(), nil
}
