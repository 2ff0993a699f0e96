// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/pki"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/servers"
)

// sharedServer has no controllers. Each test runs its own for its namespace, so that it can restart them.
var sharedServer = servers.Shared[standalone.ManagementCluster]{Start: func(t testing.TB) *standalone.ManagementCluster {
	return servers.StartManagement(t, installedObjects(t, cli.Installation{})...)
}}

func installedObjects(t testing.TB, installation cli.Installation) []client.Object {
	t.Helper()
	programs.Binaries(t) // skip before the work
	objects, err := objectsFor(installation)
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

func newTestClient(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	known, err := newScheme()
	if err != nil {
		t.Fatal(err)
	}
	config = rest.CopyConfig(config)
	config.QPS = -1
	c, err := client.NewWithWatch(config, client.Options{Scheme: known})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// testManagement is one namespace of a management cluster without a container engine.
type testManagement struct {
	*testing.T
	client    client.Client
	config    *rest.Config
	namespace string
	// step is called before each check of a wait. It may be nil.
	step func()
	// restartControllers runs the controllers in another process.
	restartControllers func()
}

// startTestManagement runs all controllers for a new namespace of the shared server.
func startTestManagement(t *testing.T) *testManagement {
	t.Helper()
	server := sharedServer.Get(t)
	return manageNamespace(t, server, servers.Namespace(t, newTestClient(t, server.AdminConfig())))
}

func manageNamespace(t *testing.T, server *standalone.ManagementCluster, namespace string) *testManagement {
	t.Helper()
	stop := startControllers(t, server.KubeconfigPath(), namespace)
	t.Cleanup(func() { stop() })
	config := server.AdminConfig()
	return &testManagement{T: t, client: newTestClient(t, config), config: config, namespace: namespace, restartControllers: func() {
		stop()
		stop = startControllers(t, server.KubeconfigPath(), namespace)
	}}
}

// controllersVariable makes the test binary a process that runs the controllers. Its value is NAMESPACE:KUBECONFIG.
const controllersVariable = "SLIPWAY_TEST_CONTROLLERS"

// TestControllersProcess is that process.
func TestControllersProcess(t *testing.T) {
	namespace, path, _ := strings.Cut(os.Getenv(controllersVariable), ":")
	if path == "" {
		t.Skip("another test starts this one in a process of its own")
	}
	go func() { // the input also ends if the tests are killed
		_, _ = io.Copy(io.Discard, os.Stdin)
		os.Exit(1)
	}()
	config, err := clientcmd.BuildConfigFromFlags("", path)
	if err != nil {
		t.Fatal(err)
	}
	// Use only the rights that the controllers declare.
	config.Impersonate.UserName = pki.ControllersUser
	err = runControllers(t.Context(), cli.ControllerOptions{
		Config: config, ManagementID: "test", DefaultNetwork: true, InMemory: true, MetricsAddress: "0", HealthAddress: "0", Log: logr.Discard(),
		Namespace: namespace, Ready: func() { fmt.Println("ready") },
	})
	if err != nil {
		t.Fatal(err)
	}
}

// startControllers runs the controllers in another process, until stop kills it.
func startControllers(t *testing.T, kubeconfig, namespace string) (stop func()) {
	t.Helper()
	command := exec.Command(os.Args[0], "-test.run=^TestControllersProcess$")
	command.Env = append(os.Environ(), controllersVariable+"="+namespace+":"+kubeconfig, "DOCKER_HOST=unix://"+filepath.Join(t.TempDir(), "none.sock"))
	_, inputErr := command.StdinPipe()
	output, err := command.StdoutPipe()
	if err := errors.Join(inputErr, err); err != nil {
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

// apply writes the objects of a file to the namespace of the test, except the objects of kube-system.
func (f *testManagement) apply(path string) {
	f.Helper()
	f.applyChanged(path, func(*unstructured.Unstructured) {})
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
		if object.GetNamespace() != metav1.NamespaceSystem {
			object.SetNamespace(f.namespace)
		}
		change(object)
		if err := f.client.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("test")); err != nil {
			f.Fatalf("apply %s %s: %v", object.GetKind(), object.GetName(), err)
		}
	}
}

func (f *testManagement) patch(object client.Object, name, patch string) {
	f.Helper()
	object.SetNamespace(f.namespace)
	object.SetName(name)
	if err := f.client.Patch(f.Context(), object, client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		f.Fatal(err)
	}
}

func (f *testManagement) key(name string) client.ObjectKey {
	return client.ObjectKey{Namespace: f.namespace, Name: name}
}

func (f *testManagement) meta(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: f.namespace, Name: name}
}

func (f *testManagement) list(list client.ObjectList, options ...client.ListOption) error {
	return f.client.List(f.Context(), list, append(options, client.InNamespace(f.namespace))...)
}

func (f *testManagement) waitUntil(state string, check func() string) {
	f.Helper()
	began := time.Now()
	eventually.NoProblem(f, state, func() string {
		if f.step != nil {
			f.step()
		}
		return check()
	})
	f.Logf("%s after %s", state, time.Since(began).Round(10*time.Millisecond))
}
