// SPDX-License-Identifier: Apache-2.0

package extract

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/serializer/protobuf"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/servers"
)

const management = `{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: demo},
  spec: {controlPlaneRef: {apiGroup: controlplane.example.com, kind: ControlPlane, name: demo}}}

{apiVersion: v1, kind: Secret, metadata: {name: demo-kubeconfig}, stringData: {value: %q}}

{apiVersion: v1, kind: Secret, metadata: {name: demo-sa}, stringData: {encryption.yaml: %q}}

{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {name: all}, spec: {store: {folder: %q}, recipients: [%s]}}`

// TestExtractSpeed measures the whole command. docs/development/benchmarks.md has the method.
func TestExtractSpeed(t *testing.T) {
	long.Benchmark(t, "bench-extract")
	const runs, objects = 3, 200
	folder, from, to := t.TempDir(), startSaved(t, "--quota-backend-bytes", fmt.Sprint(4<<30)), startServer(t)
	program, err := programs.Slipway(folder)
	key, kubeconfig := filepath.Join(folder, "key"), filepath.Join(folder, "kubeconfig")
	must(t, err, os.WriteFile(key, []byte(from.key.String()), 0o600), os.WriteFile(kubeconfig, to.Kubeconfig(t, to.Address()), 0o600))
	to.Install(t, servers.CRDs(t, "Cluster", "EtcdSnapshotPolicy")...)
	to.create(t, "default", fmt.Sprintf(management, to.Kubeconfig(t, to.Address()), encryptionConfig, from.folder, from.key.Recipient()))
	sizes := []int64{1 << 30 / 10, 1 << 30}
	for i := range len(sizes) * runs {
		text := namespaceObject
		for j := range objects {
			text += fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: s%d}, stringData: {password: %s}}\n\n", j, strings.Repeat(rand.Text(), 40))
		}
		from.create(t, fmt.Sprint("shop-", i), text)
	}
	from.Stop(t)
	keys := 0
	for i, size := range sizes {
		keys = fill(t, from.server, keys, size)
		info := from.save(t, from.server)
		var times []time.Duration
		var peaks []int64
		for run := range runs {
			namespace := fmt.Sprint("shop-", i*runs+run)
			command := exec.CommandContext(t.Context(), program, "snapshot", "extract", namespace, "--key", key, "--kubeconfig", kubeconfig, "--yes")
			began := time.Now()
			if output, err := command.CombinedOutput(); err != nil || to.get(t, "v1", "Secret", namespace, fmt.Sprint("s", objects-1)) == nil {
				t.Fatalf("%v\n%s", err, output)
			}
			usage, _ := command.ProcessState.SysUsage().(*syscall.Rusage)
			times, peaks = append(times, time.Since(began).Round(100*time.Millisecond)), append(peaks, usage.Maxrss>>10)
		}
		t.Logf("%4d MiB with %d keys: median %s of %s, at most %d MiB of %v", info.Size>>20, keys, slices.Sorted(slices.Values(times))[runs/2], times,
			slices.Max(peaks), peaks)
	}
}

// fill adds ConfigMaps of 1.5 KiB in a thousand other namespaces, and returns their number.
func fill(t *testing.T, s server, keys int, size int64) int {
	etcd, encoder := s.etcd(t), protobuf.NewSerializer(scheme.Scheme, scheme.Scheme)
	for {
		status, err := etcd.Status(t.Context(), s.EtcdURL())
		if must(t, err); status.DbSizeInUse >= size {
			return keys
		}
		var puts []clientv3.Op
		for range 128 {
			keys++
			o := &corev1.ConfigMap{
				TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: configKind}, Data: map[string]string{"a": strings.Repeat(rand.Text(), 56)},
				ObjectMeta: metav1.ObjectMeta{Namespace: fmt.Sprint("other-", keys%1000), Name: fmt.Sprint("c", keys)},
			}
			var value bytes.Buffer
			must(t, encoder.Encode(o, &value))
			puts = append(puts, clientv3.OpPut("/registry/configmaps/"+o.Namespace+"/"+o.Name, value.String()))
		}
		_, err = etcd.Txn(t.Context()).Then(puts...).Commit()
		must(t, err)
	}
}
