// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/test/long"
	"github.com/slipway-project/slipway/test/s3server"
)

// restoreTest is a cluster with Pods, health checks and a policy for snapshots.
type restoreTest struct {
	*managementCluster
	w                      *workloadCluster
	controlPlanes, workers int
	keyFile                string
}

const snapshotPolicy = `apiVersion: etcd.slipway.dev/v1alpha1
kind: EtcdSnapshotPolicy
metadata: {name: all}
spec: {schedule: {every: 30d}, recipients: [%s], store: %s}
`

func (m *managementCluster) folderStore() string {
	folder := m.test.TempDir()
	if err := os.WriteFile(filepath.Join(folder, ".slipway-snapshots"), nil, 0o600); err != nil {
		m.t.Fatal(err)
	}
	return fmt.Sprintf("{folder: %q}", folder)
}

func (m *managementCluster) s3Store() string {
	server := s3server.Start(m.t)
	m.mustKubectl("", "create", "secret", "generic", "s3",
		"--from-literal=AWS_ACCESS_KEY_ID="+server.AccessKey, "--from-literal=AWS_SECRET_ACCESS_KEY="+server.SecretKey)
	return fmt.Sprintf("{s3: {endpoint: %q, bucket: %s, credentialsSecret: {name: s3}}}", server.Endpoint, server.Bucket)
}

func newRestoreTest(m *managementCluster, store string, controlPlanes int, flags ...string) *restoreTest {
	m.mustSlipway(append([]string{
		"create", "cluster", "demo", "--kubernetes-version", version, "--wait=9m",
		"--control-plane-machine-count", fmt.Sprint(controlPlanes), "--worker-machine-count", "1",
	}, flags...)...)
	w := m.waitForCluster(keyOf("demo"), controlPlanes, 1)
	m.mustKubectl(fmt.Sprintf(healthChecks, "demo"), "apply", "-f", "-")
	return w.addSnapshots(store, controlPlanes)
}

// addSnapshots gives the cluster "demo" with one worker a policy and Pods.
func (w *workloadCluster) addSnapshots(store string, controlPlanes int) *restoreTest {
	m, t := w.management, w.management.t
	r := &restoreTest{m, w, controlPlanes, 1, filepath.Join(m.test.TempDir(), "key")}
	m.mustSlipway("backup", "key", r.keyFile)
	key, err := os.ReadFile(r.keyFile)
	if err != nil {
		t.Fatal(err)
	}
	m.mustKubectl(fmt.Sprintf(snapshotPolicy, regexp.MustCompile(`age1\w+`).Find(key), store), "apply", "-f", "-")
	r.w.startPods(t, 1)
	return r
}

func (r *restoreTest) write(value string) {
	r.w.mustKubectl(r.t, "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: data}\ndata: {value: "+value+"}\n---\n"+
		"apiVersion: v1\nkind: Secret\nmetadata: {name: data}\nstringData: {value: "+value+"}", "apply", "-f", "-")
}

// snapshot saves the value "saved", and then overwrites it.
func (r *restoreTest) snapshot() (name string) {
	r.write("saved")
	r.mustSlipway("snapshot", "create", "demo")
	r.write("later")
	return strings.Fields(strings.Split(r.mustSlipway("snapshot", "list", "demo"), "\n")[1])[0]
}

// workerState has the Machines of the workers, and the processes of the test's Pods as their node lists them.
func (r *restoreTest) workerState() []string {
	state := r.w.machineNames(r.t, false)
	for _, pod := range slices.Concat(r.w.runningPods(r.t, "pause"), r.w.runningPods(r.t, "server")) {
		container := strings.TrimPrefix(pod.Status.ContainerStatuses[0].ContainerID, "containerd://")
		task, err := r.w.exec(r.t, pod.Spec.NodeName, "ctr -n k8s.io tasks list | grep '^"+container+" .*RUNNING'")
		if err != nil {
			r.t.Fatalf("Pod %s does not run: %v", pod.Name, err)
		}
		state = append(state, fmt.Sprint(pod.UID, strings.Fields(task)))
	}
	return state
}

// expectReturn checks that the cluster is whole after an event, with a value, the same workers and the same processes.
func (r *restoreTest) expectReturn(value string, event func()) {
	r.t.Helper()
	before := r.workerState()
	r.recordVolumes()
	event()
	r.waitForCluster(r.w.key, r.controlPlanes, r.workers)
	r.w.expectVoters(r.t, r.controlPlanes)
	data := &corev1.ConfigMap{}
	if err := r.w.api.Get(r.t.Context(), keyOf("data"), data); err != nil || data.Data["value"] != value {
		r.t.Errorf("the cluster has %q (%v); want %q", data.Data["value"], err, value)
	}
	secret := &corev1.Secret{}
	if err := r.w.api.Get(r.t.Context(), keyOf("data"), secret); err != nil || string(secret.Data["value"]) != value {
		r.t.Errorf("the Secret has %q (%v); want %q", secret.Data["value"], err, value)
	}
	if after := r.workerState(); !slices.Equal(before, after) {
		r.t.Errorf("workers and Pods were %q, and are %q", before, after)
	}
	if got := r.kubectl("", "get", "secret", "demo-etcd-restore", "--ignore-not-found", "-o", "jsonpath={.data}"); got.stdout != "" || got.exitCode != 0 {
		r.t.Error("the key of the snapshot remains in the management cluster")
	}
}

// recoverCluster runs the command, and logs the time to the first write.
func (r *restoreTest) recoverCluster(flags ...string) {
	r.t.Helper()
	start, writable, api := time.Now(), make(chan time.Duration, 1), newClient(r.t, r.w.kubeconfig)
	go func(ctx context.Context) {
		for ctx.Err() == nil && createProbe(ctx, api) != nil {
			time.Sleep(250 * time.Millisecond)
		}
		writable <- time.Since(start)
	}(r.t.Context())
	got := r.slipway(append([]string{"recover", "cluster", "demo", "--yes", "--wait=7m"}, flags...)...)
	if logf(r.t, "%s", got); got.exitCode != 0 {
		r.t.FailNow()
	}
	logf(r.t, "writable after %.0f s, complete after %.0f s", (<-writable).Seconds(), time.Since(start).Seconds())
}

func createProbe(ctx context.Context, api client.Client) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return api.Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", GenerateName: "probe-"}})
}

func (r *restoreTest) destroy(count int) {
	for _, machine := range r.w.machineNames(r.t, true)[:count] {
		r.w.killMachine(r.t, machine)
	}
}

func (r *restoreTest) deleteCluster() {
	r.recordVolumes()
	r.mustSlipway("delete", "cluster", "demo", "--wait")
}

// testRecover brings back a cluster whose only control plane is destroyed.
func (r *restoreTest) testRecover(t *testing.T) {
	m := r.managementCluster
	r.snapshot()
	m.expectRefusal(m.slipway("recover", "cluster", "demo", "--yes"), "etcd has a quorum")
	m.expectRefusal(m.slipway("snapshot", "restore", "demo", "--from", "none", "--yes"), `no snapshot "none"`)
	r.expectReturn("saved", func() {
		r.destroy(1)
		eventually(t, reportTimeout, "why proposes the recovery", func() string {
			if got := m.slipway("why", "cluster/demo"); !containsAll(got.stdout, []string{"delete no Machine", "slipway recover cluster demo"}) {
				return got.String()
			}
			return ""
		})
		m.expectRefusal(m.slipway("recover", "cluster", "demo", "--yes"), "--key")
		r.recoverCluster("--key", r.keyFile)
	})
}

// TestLostQuorum destroys two of three control planes, then all, and then deletes the Cluster.
func TestLostQuorum(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	r := newRestoreTest(m, m.s3Store(), 3)
	r.stage("two destroyed", func(t *testing.T) {
		r.snapshot()
		r.expectReturn("later", func() {
			r.destroy(2)
			eventually(t, rolloutTimeout, "why proposes the recovery", func() string {
				got := m.slipway("why", "cluster/demo")
				if !containsAll(got.stdout, []string{"etcd needs 2 of 3 members", "slipway recover cluster demo", "may be lost"}) {
					return got.String()
				}
				t.Log(got)
				return ""
			})
			r.recoverCluster()
		})
	})
	r.stage("all destroyed", func(t *testing.T) {
		expectSettings := r.editSettings(t)
		r.snapshot()
		r.expectReturn("saved", func() {
			old := r.w.machineNames(t, true)
			r.destroy(3)
			r.recoverCluster("--key", r.keyFile)
			if names := r.w.machineNames(t, true); slices.ContainsFunc(names, func(name string) bool { return slices.Contains(old, name) }) {
				t.Errorf("the Machines %v reuse names of %v", names, old)
			}
		})
		expectSettings()
	})
	r.w.testPods(t, 1)
	r.w.expectAddonsManaged(t)
	r.stage("deleted", r.testDeletedCluster)
	r.deleteCluster()
}
