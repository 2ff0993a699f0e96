// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine/shards"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/servers"
)

// faultsVariable is the number of times that a process is killed, paused or stopped, in turn.
const (
	faultsVariable     = "SLIPWAY_TEST_SHARE_FAULTS"
	faultsSeedVariable = "SLIPWAY_TEST_SHARE_SEED"
)

// clusterUser creates, scales and deletes clusters in memory.
type clusterUser struct {
	*testManagement
	// desiredWorkers is the number of workers by cluster; each cluster also has one control-plane machine.
	desiredWorkers map[string]int32
	// requestedMachines counts all machines that were ever requested.
	requestedMachines int32
	createdClusters   int
}

func (h *clusterUser) add(workers int32) {
	h.Helper()
	h.createdClusters++
	name := fmt.Sprintf("cluster-%d", h.createdClusters)
	example, err := os.ReadFile("../../examples/memory.yaml")
	if err != nil {
		h.Fatal(err)
	}
	text := regexp.MustCompile(`\bmemory\b`).ReplaceAllString(string(example), name)
	text = strings.NewReplacer("replicas: 3", "replicas: 1", "replicas: 2", fmt.Sprintf("replicas: %d", workers), "pool: workers", "pool: "+name).Replace(text)
	path := filepath.Join(h.TempDir(), name+".yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		h.Fatal(err)
	}
	h.apply(path)
	h.desiredWorkers[name] = workers
	h.requestedMachines += 1 + workers
}

func (h *clusterUser) scale(name string, workers int32) {
	h.Helper()
	h.patch(&clusterv1.MachineDeployment{}, name+"-workers", fmt.Sprintf(`{"spec":{"replicas":%d}}`, workers))
	h.requestedMachines += max(workers-h.desiredWorkers[name], 0)
	h.desiredWorkers[name] = workers
}

func (h *clusterUser) remove(name string) {
	h.Helper()
	if err := h.client.Delete(h.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}}); err != nil {
		h.Fatal(err)
	}
	delete(h.desiredWorkers, name)
}

// randomCluster returns one of the existing clusters.
func (h *clusterUser) randomCluster(random *rand.Rand) string {
	names := slices.Sorted(maps.Keys(h.desiredWorkers))
	return names[random.IntN(len(names))]
}

// randomChange creates, scales or deletes a cluster.
func (h *clusterUser) randomChange(random *rand.Rand) {
	h.Helper()
	name := h.randomCluster(random)
	switch {
	case len(h.desiredWorkers) > 3 && random.IntN(6) == 0:
		h.remove(name)
	case len(h.desiredWorkers) < 6 && random.IntN(4) == 0:
		h.add(1)
	default:
		h.scale(name, random.Int32N(4))
	}
}

// mismatch returns the first difference from the requested state; empty for none.
func (h *clusterUser) mismatch() string {
	clusters, machines, hosts := &clusterv1.ClusterList{}, &clusterv1.MachineList{}, &infrav1.DevMachineList{}
	for _, list := range []client.ObjectList{clusters, machines, hosts} {
		if err := h.client.List(h.Context(), list, client.InNamespace("default")); err != nil {
			return err.Error()
		}
	}
	if len(clusters.Items) != len(h.desiredWorkers) {
		return fmt.Sprintf("got %d Clusters, want %d", len(clusters.Items), len(h.desiredWorkers))
	}
	have := map[string]int32{}
	for _, machine := range machines.Items {
		have[machine.Spec.ClusterName]++
		if is := conditions.Find(machine.Status.Conditions, clusterv1.AvailableCondition); is == nil || is.Status != metav1.ConditionTrue {
			return fmt.Sprintf("Machine %s is not Available: %+v", machine.Name, is)
		}
	}
	want := int32(0)
	for name, workers := range h.desiredWorkers {
		want += 1 + workers
		if have[name] != 1+workers {
			return fmt.Sprintf("%s has %d Machines, want %d", name, have[name], 1+workers)
		}
	}
	if len(machines.Items) != int(want) || len(hosts.Items) != int(want) {
		return fmt.Sprintf("got %d Machines and %d DevMachines, want %d", len(machines.Items), len(hosts.Items), want)
	}
	return ""
}

// TestProcessesShareClusters kills, pauses and stops three processes in turn, while a user creates, scales and deletes
// clusters. No process writes to a cluster of another one, every cluster has a process again within the lease duration,
// and the final state is the requested one. The API server's audit log has the writes of the processes.
func TestProcessesShareClusters(t *testing.T) {
	given := os.Getenv(faultsVariable)
	if given == "" {
		t.Skipf("takes 20 seconds for each fault: set %s to their number", faultsVariable)
	}
	faults, err := strconv.Atoi(given)
	if err != nil {
		t.Fatalf("%s: %v", faultsVariable, err)
	}
	binaries, log := withAuditLog(t, programs.BinariesWithoutFsync(t))
	p := newProcesses(t, servers.StartManagementFrom(t, binaries, append(installedObjects(t, cli.Installation{}), sharingObjects()...)...))
	h := &clusterUser{testManagement: p.inNamespace("default"), desiredWorkers: map[string]int32{}}
	for range 3 {
		p.start()
	}
	for range 3 {
		h.add(1)
	}
	h.waitUntil("shared by three processes", func() string { return cmp.Or(p.sharingProblem(), h.mismatch()) })
	expectPersonal(t, p.server.AdminConfig(), h.key("cluster-1"), "", "O=slipway:admins:")

	busy := p.watchServerStalls()
	seed := uint64(time.Now().UnixNano())
	if again := os.Getenv(faultsSeedVariable); again != "" {
		if seed, err = strconv.ParseUint(again, 10, 64); err != nil {
			t.Fatalf("%s: %v", faultsSeedVariable, err)
		}
	}
	t.Logf("to repeat these faults: %s=%d", faultsSeedVariable, seed)
	random := rand.New(rand.NewPCG(seed, 0))
	for fault := range faults {
		h.randomChange(random)
		struck := h.randomCluster(random)
		h.scale(struck, random.Int32N(4))
		time.Sleep(time.Duration(random.IntN(1000)) * time.Millisecond) // so that the fault interrupts work
		which := p.holderOf(struck)
		switch fault % 3 {
		case 0:
			p.kill(which)
		case 1:
			p.pause(which, func(has func() int) {
				h.waitUntil("the others took over the clusters of the paused process", func() string {
					if count := has(); count > 0 {
						return fmt.Sprintf("it has %d shards", count)
					}
					return ""
				})
				h.randomChange(random)
			})
		case 2:
			began := time.Now()
			if left, late := p.stop(which), busy.within(began, time.Now()); left > 0 && late == 0 {
				t.Errorf("a stopped process did not release %d shards", left)
			} else if left > 0 {
				t.Logf("a stopped process did not release %d shards; the API server did not answer for %s", left, late)
			}
		}
		if h.desiredWorkers[struck] > 0 {
			h.scale(struck, h.desiredWorkers[struck]-1)
		} else if _, exists := h.desiredWorkers[struck]; exists {
			h.scale(struck, 1)
		}
		h.waitUntil([]string{"shared after a kill", "shared after a pause", "shared after a stop"}[fault%3], p.sharingProblem)
	}
	h.waitUntil("final state", h.mismatch)

	history := newAuditHistory(readAuditLog(t, log), p.credentials)
	history.checkShardHolders(t)
	const margin = 3 * time.Second // for requests, each of which may take half a second
	longest, story := history.longestWithoutHolder(p.events, busy)
	t.Logf("%d kills, %d pauses and %d stops; the longest time without a process for a shard is %s (%s); the limit is %s and %s",
		(faults+2)/3, (faults+1)/3, faults/3, longest.Round(time.Millisecond), story, shards.LeaseDuration, margin)
	t.Logf("excluded time in which the API server did not answer within half a second: %s", busy.within(time.Time{}, time.Now()).Round(time.Second))
	if longest > shards.LeaseDuration+margin || longest == 0 {
		t.Errorf("a shard had no process for %s", longest)
	}
	t.Logf("%d Machines were created, and %d requested", history.createdMachines, h.requestedMachines)
	if history.createdMachines > int(h.requestedMachines) {
		t.Error("more Machines were created than requested")
	}
}
