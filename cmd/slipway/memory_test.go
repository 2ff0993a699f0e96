// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/model/conditions"
)

// testManagement is a management cluster with all controllers and without a container engine.
type testManagement struct {
	*testing.T
	client client.Client
	// step is called repeatedly during a wait.
	step func()
	// restartControllers runs the controllers in another process.
	restartControllers func()
}

func startTestManagement(t *testing.T) *testManagement {
	t.Helper()
	binaries := os.Getenv("SLIPWAY_TEST_BINARIES")
	if binaries == "" {
		t.Skip("set SLIPWAY_TEST_BINARIES to a folder with etcd and the Kubernetes programs")
	}
	log.SetLogger(logr.Discard())
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none.sock"))
	objects, err := objectsFor(cli.Installation{})
	if err != nil {
		t.Fatal(err)
	}
	running, err := standalone.Start(t.Context(), standalone.Options{Home: filepath.Join(t.TempDir(), "home"), BinariesDir: binaries, Objects: objects, Log: logr.Discard()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := running.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	config := rest.CopyConfig(running.AdminConfig())
	config.QPS = -1
	c, err := client.NewWithWatch(config, client.Options{Scheme: known})
	if err != nil {
		t.Fatal(err)
	}
	stop := startControllers(t, running.KubeconfigPath())
	t.Cleanup(func() { stop() })
	return &testManagement{T: t, client: c, step: func() { time.Sleep(50 * time.Millisecond) }, restartControllers: func() {
		stop()
		stop = startControllers(t, running.KubeconfigPath())
	}}
}

// kubeconfigVariable makes the test binary a process that runs the controllers of that management cluster.
const kubeconfigVariable = "SLIPWAY_TEST_CONTROLLERS"

// TestControllersProcess is that process.
func TestControllersProcess(t *testing.T) {
	path := os.Getenv(kubeconfigVariable)
	if path == "" {
		t.Skip("only for TestClusterInMemory")
	}
	log.SetLogger(logr.Discard())
	config, err := clientcmd.BuildConfigFromFlags("", path)
	if err != nil {
		t.Fatal(err)
	}
	// Use only the rights that the controllers declare.
	config.Impersonate.UserName = standalone.ControllersUser
	err = runControllers(t.Context(), cli.ControllerOptions{
		Config: config, ManagementID: "test", DefaultNetwork: true, InMemory: true, MetricsAddress: "0", HealthAddress: "0", Log: logr.Discard(),
		Ready: func() { fmt.Println("ready") },
	})
	if err != nil {
		t.Fatal(err)
	}
}

// startControllers runs the controllers in another process, until stop kills it.
func startControllers(t *testing.T, kubeconfig string) (stop func()) {
	t.Helper()
	command := exec.Command(os.Args[0], "-test.run=^TestControllersProcess$")
	command.Env = append(os.Environ(), kubeconfigVariable+"="+kubeconfig)
	output, err := command.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := command.Start(); err != nil {
		t.Fatal(err)
	}
	waitForLine(t, bufio.NewScanner(output), "ready")
	return func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	}
}

// apply writes the objects of a file.
func (f *testManagement) apply(path string) {
	f.Helper()
	f.applyChanged(path, func(*unstructured.Unstructured) {})
}

// applyInNamespace applies examples/memory.yaml in another namespace.
func (f *testManagement) applyInNamespace(namespace string) {
	f.Helper()
	f.applyChanged("../../examples/memory.yaml", func(object *unstructured.Unstructured) { object.SetNamespace(namespace) })
}

func (f *testManagement) applyChanged(path string, change func(*unstructured.Unstructured)) {
	f.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		f.Fatal(err)
	}
	for decoder := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096); ; {
		object := &unstructured.Unstructured{}
		if err := decoder.Decode(&object.Object); errors.Is(err, io.EOF) {
			return
		} else if err != nil {
			f.Fatal(err)
		}
		change(object)
		if err := f.client.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("test")); err != nil {
			f.Fatalf("apply %s %s: %v", object.GetKind(), object.GetName(), err)
		}
	}
}

// waitTimeout is much longer than needed, for busy hosts.
const waitTimeout = 5 * time.Minute

func (f *testManagement) waitUntil(state string, check func() string) {
	f.Helper()
	began, problem := time.Now(), ""
	// Count at most a second for each step: more means that the host did not schedule this process.
	for last, granted := began, time.Duration(0); granted < waitTimeout; f.step() {
		now := time.Now()
		last, granted = now, granted+min(now.Sub(last), time.Second)
		if problem = check(); problem == "" {
			f.Logf("%s after %s", state, time.Since(began).Round(10*time.Millisecond))
			return
		}
	}
	f.Fatalf("timeout after %s: %s: %s", waitTimeout, state, problem)
}

// availabilityProblem returns the reason why the cluster is not Available with these machines.
func (f *testManagement) availabilityProblem(controlPlanes, workers int, version string) string {
	cluster := &clusterv1.Cluster{}
	if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: "default", Name: "memory"}, cluster); err != nil {
		return err.Error()
	}
	machines := &clusterv1.MachineList{}
	if err := f.client.List(f.Context(), machines, client.InNamespace("default")); err != nil {
		return err.Error()
	}
	if len(machines.Items) != controlPlanes+workers {
		return fmt.Sprintf("got %d Machines, want %d", len(machines.Items), controlPlanes+workers)
	}
	for _, machine := range machines.Items {
		if ready := conditions.Find(machine.Status.Conditions, clusterv1.AvailableCondition); machine.Spec.Version != version || ready == nil || ready.Status != metav1.ConditionTrue {
			return fmt.Sprintf("Machine %s has version %s: %+v", machine.Name, machine.Spec.Version, machine.Status.Conditions)
		}
	}
	if available := conditions.Find(cluster.Status.Conditions, clusterv1.AvailableCondition); available == nil || available.Status != metav1.ConditionTrue {
		return fmt.Sprintf("the Cluster is not Available: %+v", cluster.Status.Conditions)
	}
	return ""
}

func (f *testManagement) patch(object client.Object, name, patch string) {
	f.Helper()
	object.SetNamespace("default")
	object.SetName(name)
	if err := f.client.Patch(f.Context(), object, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		f.Fatal(err)
	}
}

// nodeUIDs returns the UIDs of the cluster's nodes, read with its admin kubeconfig.
func (f *testManagement) nodeUIDs() (map[string]types.UID, error) {
	secret := &corev1.Secret{}
	if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: "default", Name: "memory-kubeconfig"}, secret); err != nil {
		return nil, err
	}
	config, err := workload.RESTConfig(secret.Data["value"])
	if err != nil {
		return nil, err
	}
	c, err := client.New(config, client.Options{})
	if err != nil {
		return nil, err
	}
	list := &corev1.NodeList{}
	if err := c.List(f.Context(), list); err != nil {
		return nil, err
	}
	uids := map[string]types.UID{}
	for _, node := range list.Items {
		uids[node.Name] = node.UID
	}
	return uids, nil
}

// applyExample applies examples/memory.yaml and returns its Kubernetes version.
func (f *testManagement) applyExample() (version string) {
	f.Helper()
	f.apply("../../examples/memory.yaml")
	controlPlane := &controlplanev1.KubeadmControlPlane{}
	if err := f.client.Get(f.Context(), client.ObjectKey{Namespace: "default", Name: "memory-control-plane"}, controlPlane); err != nil {
		f.Fatal(err)
	}
	return controlPlane.Spec.Version
}

// A cluster in memory becomes Available, is scaled, upgraded, recovered by another process, and deleted, with all
// controllers and without a container engine.
func TestClusterInMemory(t *testing.T) {
	f := startTestManagement(t)
	testClusterInMemory(f, testSnapshotsInMemory)
	testPoolInMemory(f)
}

func testClusterInMemory(f *testManagement, beforeUpgrade ...func(*testManagement)) {
	f.Helper()
	first := f.applyExample()
	f.waitUntil("made", func() string { return f.availabilityProblem(3, 2, first) })

	f.patch(&clusterv1.MachineDeployment{}, "memory-workers", `{"spec":{"replicas":4}}`)
	f.waitUntil("scaled", func() string { return f.availabilityProblem(3, 4, first) })

	// The next process restores the cluster from the objects in the management cluster.
	before, err := f.nodeUIDs()
	if err != nil {
		f.Fatal(err)
	}
	f.restartControllers()
	f.waitUntil("recovered", func() string {
		after, err := f.nodeUIDs()
		if err != nil {
			return err.Error()
		}
		return cmp.Diff(before, after)
	})
	f.waitUntil("still Available", func() string { return f.availabilityProblem(3, 4, first) })

	for _, test := range beforeUpgrade {
		test(f)
	}
	f.patch(&controlplanev1.KubeadmControlPlane{}, "memory-control-plane", `{"spec":{"version":"v1.37.1"}}`)
	f.patch(&clusterv1.MachineDeployment{}, "memory-workers", `{"spec":{"template":{"spec":{"version":"v1.37.1"}}}}`)
	f.waitUntil("upgraded", func() string { return f.availabilityProblem(3, 4, "v1.37.1") })

	if err := f.client.Delete(f.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "memory"}}); err != nil {
		f.Fatal(err)
	}
	f.waitUntil("deleted", f.remainingObjects)
}

// remainingObjects returns the first kind with objects; empty if all are deleted.
func (f *testManagement) remainingObjects() string {
	for _, list := range []client.ObjectList{
		&clusterv1.ClusterList{}, &controlplanev1.KubeadmControlPlaneList{}, &clusterv1.MachineDeploymentList{}, &clusterv1.MachineSetList{},
		&clusterv1.MachineList{}, &infrav1.DevMachineList{}, &infrav1.DevClusterList{}, &clusterv1.MachinePoolList{}, &infrav1.DevMachinePoolList{},
	} {
		if err := f.client.List(f.Context(), list); err != nil {
			return err.Error()
		}
		if left := meta.LenList(list); left > 0 {
			return fmt.Sprintf("%d remaining in %T", left, list)
		}
	}
	return ""
}
