// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/test/ports"
	"github.com/slipway-project/slipway/test/programs"
)

// management is a management cluster that a program runs for the test.
type management struct {
	*testing.T
	program, home string
	config        *rest.Config
	client        client.Client
}

func newManagement(t *testing.T, home string) *management {
	t.Helper()
	programs.Binaries(t)
	path, err := slipwayPath()
	must(t, err)
	return &management{T: t, program: path, home: home}
}

func newEmptyManagement(t *testing.T) *management {
	t.Helper()
	return newManagement(t, filepath.Join(t.TempDir(), homeInside))
}

func (m *management) must(err error) {
	m.Helper()
	must(m.T, err)
}

// slipway runs a command and returns its output.
func (m *management) slipway(arguments ...string) []byte {
	m.Helper()
	output, err := m.try(arguments...)
	if err != nil {
		m.Fatal(err)
	}
	return output
}

func (m *management) try(arguments ...string) ([]byte, error) {
	command := exec.Command(m.program, arguments...)
	command.Dir = filepath.Dir(m.home)
	command.Env = append(slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "KUBECONFIG=") }),
		datadir.HomeVariable+"="+m.home, "DOCKER_HOST=unix://"+filepath.Join(filepath.Dir(m.home), "none.sock"))
	var complaint bytes.Buffer
	command.Stderr = &complaint
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("slipway %s: %w\n%s%s", strings.Join(arguments, " "), err, output, complaint.String())
	}
	return output, nil
}

// up starts the management cluster. The port of the API server stays the same unless it is taken.
func (m *management) up(flags ...string) {
	m.Helper()
	// The controllers would otherwise compile Kubernetes for the Machine of hosts.yaml, which has to keep waiting for its programs.
	arguments := append([]string{"up", "--detach", "--disable=builds"}, flags...)
	if port := m.settings().APIServerPort; port != 0 && !isFree(port) {
		arguments = append(arguments, "--api-server-port", strconv.Itoa(ports.Free(m.T)))
	}
	m.Cleanup(func() {
		if _, err := m.try("down"); err != nil {
			m.Error(err)
		}
	})
	m.slipway(arguments...)
	var err error
	if m.config, err = clientcmd.BuildConfigFromFlags("", filepath.Join(m.home, "kubeconfig")); err != nil {
		m.Fatal(err)
	}
	m.config.QPS, m.config.WarningHandler = -1, rest.NoWarnings{}
	if m.client, err = client.New(m.config, client.Options{}); err != nil {
		m.Fatal(err)
	}
}

func (m *management) settings() (settings struct{ APIServerPort, EtcdPort int }) {
	text, err := os.ReadFile(filepath.Join(m.home, "settings.json"))
	if err == nil {
		err = json.Unmarshal(text, &settings)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		m.Fatal(err)
	}
	return settings
}

func isFree(port int) bool {
	listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	return err == nil && listener.Close() == nil
}

// apply applies the objects in a file of dataFolder, after it has replaced pairs of texts.
func (m *management) apply(file string, replacements ...string) {
	m.Helper()
	for _, object := range readObjects(m.T, filepath.Join(dataFolder, file), replacements...) {
		if err := m.client.Apply(m.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("compat-test")); err != nil {
			m.Fatalf("apply %s %s: %v", object.GetKind(), object.GetName(), err)
		}
	}
}

func readObjects(t *testing.T, path string, replacements ...string) (objects []*unstructured.Unstructured) {
	t.Helper()
	text := strings.NewReplacer(replacements...).Replace(string(readFile(t, path)))
	for decoder := utilyaml.NewYAMLOrJSONDecoder(strings.NewReader(text), 4096); ; {
		object := &unstructured.Unstructured{}
		if err := decoder.Decode(&object.Object); errors.Is(err, io.EOF) {
			return objects
		} else if err != nil {
			t.Fatal(err)
		}
		objects = append(objects, object)
	}
}

func (m *management) discovery() *discovery.DiscoveryClient {
	m.Helper()
	asking, err := discovery.NewDiscoveryClientForConfig(m.config)
	m.must(err)
	return asking
}

// shortLived lists kinds whose objects the API server replaces.
var shortLived = []string{"Event", "Lease", "Endpoints", "EndpointSlice", "ComponentStatus"}

// objects returns all stored objects, except short-lived ones.
func (m *management) objects() []unstructured.Unstructured {
	m.Helper()
	groups, err := m.discovery().ServerPreferredResources()
	if err != nil {
		m.Fatal(err)
	}
	var all []unstructured.Unstructured
	for _, group := range groups {
		for _, resource := range group.APIResources {
			if !slices.Contains(resource.Verbs, "list") || slices.Contains(shortLived, resource.Kind) {
				continue
			}
			all = append(all, m.objectsOf(group.GroupVersion, resource.Kind)...)
		}
	}
	return all
}

// objectsOf reads only the metadata of CRDs, whose schemas are larger than all other objects together.
func (m *management) objectsOf(apiVersion, kind string) (objects []unstructured.Unstructured) {
	m.Helper()
	if kind != "CustomResourceDefinition" {
		list := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": apiVersion, "kind": kind + "List"}}
		m.must(m.client.List(m.Context(), list))
		return list.Items
	}
	list := &metav1.PartialObjectMetadataList{TypeMeta: metav1.TypeMeta{APIVersion: apiVersion, Kind: kind + "List"}}
	m.must(m.client.List(m.Context(), list))
	for _, item := range list.Items {
		metadata, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&item.ObjectMeta)
		m.must(err)
		objects = append(objects, unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind, "metadata": metadata}})
	}
	return objects
}

// awaitCluster waits until a Cluster is available with the given number of machines and nodes.
func (m *management) awaitCluster(namespace, name string, machines int) {
	m.Helper()
	var workload client.Client
	m.await(func() (err error) {
		var nodes corev1.NodeList
		// A start of the program costs more than all other requests of an attempt.
		if workload == nil || workload.List(m.Context(), &nodes) != nil {
			if workload, err = m.connect(namespace, name); err == nil {
				err = workload.List(m.Context(), &nodes)
			}
		}
		if err == nil {
			err = m.lacks(namespace, name, len(nodes.Items), machines)
		}
		if err != nil {
			return fmt.Errorf("the Cluster %s/%s does not come up: %w", namespace, name, err)
		}
		return nil
	})
}

// await repeats a check until it passes.
func (m *management) await(check func() error) {
	m.Helper()
	// Attempts start programs, and long waits need the processors for other work.
	for began := time.Now(); ; time.Sleep(min(200*time.Millisecond+time.Since(began)/4, 2*time.Second)) {
		err := check()
		if err == nil {
			return
		}
		if time.Since(began) > patience {
			for _, cluster := range m.list("Cluster") {
				m.Logf("%s", m.slipway("describe", "cluster", cluster.GetName(), "--namespace", cluster.GetNamespace()))
			}
			m.Fatal(err)
		}
	}
}

func (m *management) connect(namespace, name string) (client.Client, error) {
	kubeconfig, err := m.try("get", "kubeconfig", name, "--namespace", namespace)
	if err != nil {
		return nil, err
	}
	config, err := clientcmd.RESTConfigFromKubeConfig(kubeconfig)
	if err != nil {
		return nil, err
	}
	config.Timeout = time.Minute
	return client.New(config, client.Options{})
}

// lacks needs the number of Nodes in the workload cluster, because statuses may be outdated.
func (m *management) lacks(namespace, name string, nodes, machines int) error {
	if nodes != machines {
		return fmt.Errorf("it has %d nodes, not %d", nodes, machines)
	}
	cluster := objectOf("Cluster")
	if err := m.client.Get(m.Context(), client.ObjectKey{Namespace: namespace, Name: name}, cluster); err != nil {
		return err
	}
	list, _, _ := unstructured.NestedSlice(cluster.Object, "status", "conditions")
	for _, wanted := range []string{"Available", "RemoteConnectionProbe", "WorkersAvailable", "ControlPlaneAvailable"} {
		if !slices.ContainsFunc(list, func(one any) bool {
			condition := one.(map[string]any)
			return condition["type"] == wanted && condition["status"] == "True"
		}) {
			return fmt.Errorf("condition %s is not True", wanted)
		}
	}
	available, _, _ := unstructured.NestedInt64(cluster.Object, "status", "workers", "availableReplicas")
	controlPlanes, _, _ := unstructured.NestedInt64(cluster.Object, "status", "controlPlane", "availableReplicas")
	if int(available+controlPlanes) != machines {
		return fmt.Errorf("%d machines are available, not %d", available+controlPlanes, machines)
	}
	return nil
}

func objectOf(kind string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetAPIVersion("cluster.x-k8s.io/v1beta2")
	object.SetKind(kind)
	return object
}

func (m *management) get(kind, namespace, name string) *unstructured.Unstructured {
	m.Helper()
	object := objectOf(kind)
	if err := m.client.Get(m.Context(), client.ObjectKey{Namespace: namespace, Name: name}, object); err != nil {
		m.Fatal(err)
	}
	return object
}

func (m *management) list(kind string) []unstructured.Unstructured {
	m.Helper()
	list := &unstructured.UnstructuredList{Object: objectOf(kind + "List").Object}
	if err := m.client.List(m.Context(), list); err != nil {
		m.Fatal(err)
	}
	return list.Items
}

func (m *management) patch(kind, namespace, name, operations string) {
	m.Helper()
	if err := m.client.Patch(m.Context(), m.get(kind, namespace, name), client.RawPatch(types.JSONPatchType, []byte(operations))); err != nil {
		m.Fatal(err)
	}
}

// remove deletes an object, and waits until it is gone.
func (m *management) remove(object client.Object) {
	m.Helper()
	m.must(m.client.Delete(m.Context(), object))
	m.await(func() error {
		err := m.client.Get(m.Context(), client.ObjectKeyFromObject(object), object)
		if err == nil {
			return fmt.Errorf("%s is not deleted: %v", object.GetName(), object)
		}
		return client.IgnoreNotFound(err)
	})
}
