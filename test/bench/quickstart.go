// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	dockerclient "github.com/moby/moby/client"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// The phases of baseline.sh, and phaseInfrastructure, which it does not have.
const (
	phaseInfrastructure = "infrastructure"
	phaseBooted         = "booted"
	phaseInitialized    = "initialized"
	phaseNetwork        = "network"
	phaseJoined         = "joined"
	phaseReady          = "ready"
)

// phaseComplete is the end of slipway create cluster --wait.
const phaseComplete = "complete"

var quickstartPhases = []phase{
	{phaseInfrastructure, "the load balancer has its address"},
	{phaseBooted, "control-plane container has booted"},
	{phaseInitialized, "`kubeadm init` is done"},
	{phaseNetwork, "pod network is applied"},
	{phaseJoined, "`kubeadm join` is done on all workers"},
	{phaseReady, "all nodes are Ready"},
	{phaseComplete, "**CoreDNS and the default add-ons run**"},
}

// measureQuickstart creates and deletes clusters with and without Slipway, alternating.
func (b *benchmark) measureQuickstart(ctx context.Context) (string, error) {
	tables, err := b.creationsInTurns(ctx, quickstartPhases, func() (phaseTimes, error) {
		setup, err := b.writeSetup(ctx, b.version)
		if err != nil {
			return nil, err
		}
		return runBaseline(ctx, func(string) error { return nil }, "test/bench/baseline.sh", containers.NodeImage(b.version), fmt.Sprint(b.workers), setup)
	}, func() (phaseTimes, error) {
		file, err := b.writeQuickstartFile()
		if err != nil {
			return nil, err
		}
		defer func() { _ = os.Remove(file) }()
		return b.measureCreation(ctx, time.Now(), b.completedPhases, "apply", "-f", file, "--yes")
	})
	if err != nil {
		return "", err
	}
	state, err := standalone.Status(ctx, b.home)
	if err != nil {
		return "", err
	}
	images, err := inspectImages(ctx, containers.NodeImage(b.version), containers.DefaultLoadBalancerImage)
	if err != nil {
		return "", err
	}
	return b.quickstartTables(tables, state, images), nil
}

// writeQuickstartFile writes the cluster of make quickstart with the name, the version and the size of the benchmark.
func (b *benchmark) writeQuickstartFile() (string, error) {
	text, err := os.ReadFile("examples/quickstart.yaml")
	cluster := &clusterv1.Cluster{}
	if err := cmp.Or(err, yaml.UnmarshalStrict(text, cluster)); err != nil {
		return "", err
	}
	cluster.Name, cluster.Spec.Topology.Version = clusterName, b.version
	cluster.Spec.Topology.Workers.MachineDeployments[0].Replicas = new(int32(b.workers))
	file, err := os.CreateTemp("", "slipway-bench-*.json")
	if err != nil {
		return "", err
	}
	return file.Name(), cmp.Or(json.NewEncoder(file).Encode(plan.Intent(clustertree.ClusterKind, cluster)), file.Close())
}

// phaseReader returns the completed phases from the objects of the management cluster.
type phaseReader func(ctx context.Context, management client.Client) ([]string, error)

// measureCreation creates a cluster with a command of Slipway, and deletes it.
func (b *benchmark) measureCreation(ctx context.Context, start time.Time, completedPhases phaseReader, command ...string) (phaseTimes, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	management, err := newCachedClient(ctx, b.kubeconfig())
	if err != nil {
		return nil, err
	}
	created := make(chan error, 1)
	go func() {
		_, err := b.slipway(ctx, append(command, "--wait=10m")...)
		created <- err
	}()
	times := phaseTimes{}
	for done := false; !done || times[phaseReady] == 0; {
		select {
		case err := <-created:
			if err != nil {
				return nil, err
			}
			done, times[phaseComplete] = true, time.Since(start)
		case <-time.After(100 * time.Millisecond):
		}
		elapsed := time.Since(start)
		completed, err := completedPhases(ctx, management)
		if err != nil {
			return nil, err
		}
		times.record(completed, elapsed)
	}
	_, err = b.slipway(ctx, "delete", "cluster", clusterName, "--wait=2m")
	return times, err
}

// completedPhases reads the objects of the management cluster.
func (b *benchmark) completedPhases(ctx context.Context, management client.Client) ([]string, error) {
	clusters, dockerMachines, machines := &clusterv1.ClusterList{}, &infrav1.DockerMachineList{}, &clusterv1.MachineList{}
	bindings := &addonsv1.ClusterResourceSetBindingList{}
	for _, list := range []client.ObjectList{clusters, dockerMachines, bindings, machines} {
		if err := management.List(ctx, list); err != nil {
			return nil, fmt.Errorf("read the cluster's objects: %w", err)
		}
	}
	completed := map[string]bool{}
	for _, cluster := range clusters.Items {
		provisioned := cluster.Status.Initialization.InfrastructureProvisioned
		completed[phaseInfrastructure] = provisioned != nil && *provisioned
	}
	joined := 0
	for _, machine := range dockerMachines.Items {
		bootstrapped := meta.IsStatusConditionTrue(machine.Status.Conditions, infrav1.BootstrapCompletedCondition)
		if _, labeled := machine.Labels[clusterv1.MachineControlPlaneLabel]; labeled {
			provisioned := machine.Status.Initialization.Provisioned
			completed[phaseBooted], completed[phaseInitialized] = provisioned != nil && *provisioned, bootstrapped
		} else if bootstrapped {
			joined++
		}
	}
	completed[phaseJoined] = b.workers > 0 && joined == b.workers
	ready := 0
	for _, machine := range machines.Items {
		if meta.IsStatusConditionTrue(machine.Status.Conditions, clusterv1.NodeReadyCondition) {
			ready++
		}
	}
	completed[phaseReady] = ready == b.workers+1
	for _, binding := range bindings.Items {
		for _, set := range binding.Spec.Bindings {
			notApplied := func(r addonsv1.ResourceBinding) bool { return r.Applied == nil || !*r.Applied }
			if len(set.Resources) > 0 && !slices.ContainsFunc(set.Resources, notApplied) {
				completed[phaseNetwork] = true
			}
		}
	}
	return trueKeys(completed), nil
}

func (b *benchmark) quickstartTables(creations string, finalState standalone.State, images []image) string {
	var text tableWriter
	text.line("%s", b.introduction("bench-quickstart", fmt.Sprintf("%s, 1 control plane and %d workers", b.version, b.workers)))
	text.WriteString(creations)
	text.line("| Management cluster | |")
	text.line("|---|---:|")
	text.line("| `slipway up` with an empty data directory, until ready | %.1f s |", b.startTime.Seconds())
	text.line("| resident memory when ready, without clusters | %s |", residentMemory(b.emptyState))
	text.line("| resident memory after the last cluster was deleted | %s |", residentMemory(finalState))
	text.line("\n| Image | Size, unpacked |")
	text.line("|---|---:|")
	for _, image := range images {
		text.line("| `%s` | %d MB |", image.name, image.bytes/1_000_000)
	}
	return text.String()
}

func residentMemory(state standalone.State) string {
	var total int64
	var parts []string
	for _, process := range state.Processes {
		total += process.ResidentBytes
		parts = append(parts, fmt.Sprintf("%s %d", process.Name, process.ResidentBytes>>20))
	}
	return fmt.Sprintf("%d MiB (%s)", total>>20, strings.Join(parts, ", "))
}

// image is a container image and its unpacked size.
type image struct {
	name  string
	bytes int64
}

func inspectImages(ctx context.Context, names ...string) ([]image, error) {
	api, err := dockerclient.New(dockerclient.FromEnv)
	if err != nil {
		return nil, fmt.Errorf("connect to the container engine: %w", err)
	}
	defer api.Close()
	var images []image
	for _, name := range names {
		found, err := api.ImageInspect(ctx, name)
		if err != nil {
			return nil, fmt.Errorf("read image %s: %w", name, err)
		}
		images = append(images, image{name: name, bytes: found.Size})
	}
	return images, nil
}
