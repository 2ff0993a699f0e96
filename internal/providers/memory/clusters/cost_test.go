// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	kubeadm "github.com/slipway-project/slipway/internal/model/bootstrap"
)

// memoryInUse returns the bytes of heap and stacks after a garbage collection.
func memoryInUse() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc + stats.StackInuse
}

// An idle cluster of four machines needs less than 100 KiB and one goroutine.
func TestIdleClusterCost(t *testing.T) {
	const count, most = 100, 100 << 10
	w := newFixture(t)
	token := "abcdef.0123456789abcdef"
	first, further := w.bootstrapDataFor(kubeadm.Init, "v1.37.1", ""), w.bootstrapDataFor(kubeadm.JoinWorker, "v1.37.1", token)
	done := map[Component]time.Time{VM: time.Now(), Node: time.Now(), Etcd: time.Now(), APIServer: time.Now()}
	open := func(number int) {
		one := w.cluster
		one.Key.Name, one.UID = fmt.Sprintf("c%d", number), types.UID(fmt.Sprintf("cost-%d", number))
		one.Address = w.server.ProposeAddress(one.UID)
		var machines []RestoredMachine
		for _, name := range []string{"cp-a", "w-b", "w-c", "w-d"} {
			machine := RestoredMachine{Machine: testMachine(name, "v1.37.1"), Data: bytes.Clone(further), ReadySince: done}
			if name == "cp-a" {
				machine.Data = bytes.Clone(first)
			}
			machines = append(machines, machine)
		}
		if err := w.server.OpenCluster(t.Context(), one, machines, time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	open(0) // objects that all clusters share
	before, goroutines := memoryInUse(), runtime.NumGoroutine()
	for number := 1; number <= count; number++ {
		open(number)
	}
	each, routines := (memoryInUse()-before)/count, runtime.NumGoroutine()-goroutines
	t.Logf("%d KiB and %.1f goroutines per cluster", each>>10, float64(routines)/count)
	if each > most || routines > count+5 {
		t.Errorf("an idle cluster needs %d bytes, and %d clusters need %d goroutines", each, count, routines)
	}
}
