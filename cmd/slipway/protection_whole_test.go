// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"maps"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/test/programs"
	"github.com/slipway-project/slipway/test/servers"
)

const dependenciesPolicy = "slipway-deletion-protection-dependencies"

// protectionTest has the cluster of examples/memory.yaml with a pool, a Host and backups. The controllers run as they do on Kubernetes.
type protectionTest struct {
	*testManagement
	kubeconfig, version string
}

func TestProtection(t *testing.T) {
	t.Parallel()
	installed := installedObjects(t, cli.Installation{})
	server := servers.StartManagement(t, installed...)
	processes := newProcesses(t, server)
	processes.startController("controllers --in-memory-clusters")
	p := protectionTest{testManagement: processes.inNamespace(servers.Namespace(t, processes.client)), kubeconfig: server.KubeconfigPath()}
	p.config, p.version = server.AdminConfig(), p.applyExample()
	p.apply(poolExample)
	p.addDependencies()
	p.waitUntil("created", func() string { return p.availabilityProblem(3, 4, p.version) })
	p.testWarnings()

	p.protect(true)
	p.testOtherControllers()
	p.testOtherProviders()
	// Without their names in the policies, the controllers are like the ones of an administrator who starts them with a personal kubeconfig.
	p.must(install.Objects(t.Context(), p.config, protection.Guards([]string{"nobody"})))
	p.testOwnWork()
	testProtectedTopology(processes.inNamespace(servers.Namespace(t, p.client)))

	before := p.irreplaceable()
	p.deleteEachObject()
	p.must(install.Objects(t.Context(), p.config, installed))
	p.waitUntil("still Available", func() string { return p.availabilityProblem(3, 2, p.version) })
	if diff := cmp.Diff(before, p.irreplaceable()); diff != "" {
		t.Fatalf("machines and keys (-before +after):\n%s", diff)
	}

	// The deletion of the policies ends with the protection, and the next protection brings them back.
	p.protect(false)
	p.waitUntil("policies gone", func() string { return p.guardsProblem(false) })
	p.protect(true)
	p.mustKubectl("annotate", "configmap", protection.IndexName, "-n", metav1.NamespaceSystem, protection.Consent) // as after an uninstallation
	p.mustKubectl("delete", "configmap", protection.IndexName, "-n", metav1.NamespaceSystem)
	p.protect(false)
	p.mustKubectl("delete", "cluster/memory", "--wait=false")
	p.waitUntil("deleted", p.remainingObjects)
	p.mustKubectl("delete", "crd/machinepools.cluster.x-k8s.io", "--dry-run=server")
}

func (f *testManagement) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (p protectionTest) kubectl(input string, arguments ...string) (string, error) {
	cache := filepath.Join(filepath.Dir(p.kubeconfig), "kubectl")
	arguments = append([]string{"--kubeconfig", p.kubeconfig, "--cache-dir", cache, "-n", p.namespace}, arguments...)
	command := exec.CommandContext(p.Context(), filepath.Join(programs.Binaries(p), "kubectl"), arguments...)
	command.Stdin = strings.NewReader(input)
	output, err := command.CombinedOutput()
	return string(output), err
}

func (p protectionTest) mustKubectl(arguments ...string) string {
	p.Helper()
	output, err := p.kubectl("", arguments...)
	if err != nil {
		p.Fatalf("kubectl %v: %v\n%s", arguments, err, output)
	}
	return output
}

func (p protectionTest) applyLines(lines ...string) {
	p.Helper()
	if output, err := p.kubectl("---\n"+strings.Join(lines, "\n---\n"), "apply", "--server-side", "-f", "-"); err != nil {
		p.Fatal(output)
	}
}

// referredKeys belong to the cluster only through other objects.
var referredKeys = []string{"ssh", "jump", "age", "bucket"}

// addDependencies gives the Host and the store the address of a listener that never answers.
func (p protectionTest) addDependencies() {
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	p.must(err)
	p.Cleanup(func() { _ = silent.Close() })
	login := func(key string) string {
		return fmt.Sprintf("address: 127.0.0.1, port: %d, user: root, hostKey: ssh-ed25519 AAAA, keySecret: %s", silent.Addr().(*net.TCPAddr).Port, key)
	}
	const host = "{apiVersion: infrastructure.slipway.dev/v1alpha1, kind: Host, metadata: {name: %s, annotations: {cluster.x-k8s.io/paused: ''}}, spec: {%s}}"
	objects := []string{
		fmt.Sprintf(host, "used", login("ssh")+", jump: {"+login("jump")+"}, claim: {id: '1', cluster: memory, machine: m, phase: Active}"),
		fmt.Sprintf(host, "spare", login("unused")),
		`{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {name: hourly}, spec: {clusterSelector: {}, keySecret: {name: age},
  recipients: [age1` + strings.Repeat("q", 58) + `],
  store: {s3: {endpoint: "http://` + silent.Addr().String() + `", bucket: etcd, credentialsSecret: {name: bucket}}}}}`,
		`{apiVersion: v1, kind: Secret, metadata: {name: memory-volume-key}, stringData: {key: a}}`,
	}
	for _, name := range append([]string{"unused"}, referredKeys...) {
		objects = append(objects, "{apiVersion: v1, kind: Secret, metadata: {name: "+name+"}, stringData: {key: a}}")
	}
	p.applyLines(objects...)
}

func (p protectionTest) testWarnings() {
	machine := p.mustKubectl("get", "machines", "-o=jsonpath={.items[0].metadata.name}")
	for object, want := range map[string]string{
		"secret/memory-ca": "only a copy", "secret/ssh": "only a copy", "secret/age": "only a copy", "host/used": "runs a node",
		"machinedeployment/memory-workers": "all its Machines", "machinepool/" + poolName: "all its Machines", "devmachine/" + machine: "without a drain",
		"kubeadmcontrolplane/memory-control-plane": "cannot run without", "crd/clusters.cluster.x-k8s.io": "all objects of its kind",
		"secret/unused": "", "secret/memory-kubeconfig": "", "host/spare": "", "machine/" + machine: "", "cluster/memory": "",
	} {
		p.waitUntil("the warning for "+object, func() string {
			got := p.mustKubectl("delete", object, "--dry-run=server")
			if !strings.Contains(got, want) || want == "" && strings.Contains(got, "slipway:") {
				return fmt.Sprintf("got %q, want %q", got, want)
			}
			return ""
		})
	}
}

// protect returns when the API server acts accordingly.
func (p protectionTest) protect(on bool) {
	p.Helper()
	p.mustKubectl("annotate", "--overwrite", "cluster/memory", fmt.Sprintf("%s=%t", clusterv1.DeletionProtectionAnnotation, on))
	for _, object := range []string{"secret/memory-ca", "crd/clusters.cluster.x-k8s.io", "kubeadmcontrolplane/memory-control-plane"} {
		p.waitUntil(fmt.Sprintf("%s is protected: %t", object, on), func() string {
			if output, err := p.kubectl("", "delete", object, "--dry-run=server"); on != strings.Contains(output, "is protected from deletion") || on != (err != nil) {
				return output
			}
			return ""
		})
	}
	if on {
		p.waitUntil("policies kept", func() string { return p.guardsProblem(true) })
	}
}

// guardsProblem is empty if all guards have their finalizer, or if none exists.
func (p protectionTest) guardsProblem(wanted bool) string {
	for _, guard := range protection.Guards(nil) {
		err := p.client.Get(p.Context(), client.ObjectKeyFromObject(guard), guard)
		if wanted && !slices.Contains(guard.GetFinalizers(), protection.Finalizer) || !wanted && !apierrors.IsNotFound(err) {
			return fmt.Sprintf("%T %s has the finalizers %v (%v)", guard, guard.GetName(), guard.GetFinalizers(), err)
		}
	}
	return ""
}

// testOtherControllers deletes as the garbage collector, as an earlier version of the controllers, and as a provider or a GitOps tool.
func (p protectionTest) testOtherControllers() {
	machineOf := func(label string) client.Object {
		list := &clusterv1.MachineList{}
		p.must(p.list(list, client.HasLabels{label}))
		return &list.Items[0]
	}
	const collector, account = "system:kube-controller-manager", "system:serviceaccount:tools:tool"
	worker, pooled, key := machineOf(clusterv1.MachineSetNameLabel), machineOf(clusterv1.MachinePoolNameLabel), &corev1.Secret{ObjectMeta: p.meta("memory-ca")}
	for _, test := range []struct {
		user    string
		object  client.Object
		allowed bool
	}{
		{collector, worker, true}, {collector, key, false}, {controllerUsers()[1], worker, true},
		{account, pooled, true}, {account, worker, false}, {account, &clusterv1.MachinePool{ObjectMeta: p.meta(poolName)}, false}, {"ada", pooled, false},
	} {
		config := rest.CopyConfig(p.config)
		config.Impersonate = rest.ImpersonationConfig{UserName: test.user, Groups: []string{"system:masters"}}
		err := newTestClient(p.T, config).Delete(p.Context(), test.object, client.DryRunAll)
		if test.allowed && err != nil || !test.allowed && foreign.ForbiddenByPolicy(err) != dependenciesPolicy {
			p.Errorf("%s deletes %T %s: %v", test.user, test.object, test.object.GetName(), err)
		}
	}
	if err := p.client.DeleteAllOf(p.Context(), worker, client.InNamespace(p.namespace)); foreign.ForbiddenByPolicy(err) != dependenciesPolicy {
		p.Fatalf("delete all Machines: %v", err)
	}
	got := p.mustKubectl("patch", "secret/memory-ca", "--dry-run=server", "-p", `{"stringData":{"tls.key":"other"}}`)
	ofHost := p.mustKubectl("patch", "secret", "ssh", "--dry-run=server", "-p", `{"stringData": {"key": "b"}}`)
	unused := p.mustKubectl("patch", "secret", "unused", "--dry-run=server", "-p", `{"stringData": {"key": "b"}}`)
	if !strings.Contains(ofHost, "overwrites a key") || strings.Contains(unused, "Warning") {
		p.Errorf("the change of an SSH key prints %q, and that of an unused one %q", ofHost, unused)
	}
	if !strings.Contains(got, "overwrites a key") {
		p.Errorf("a changed key gets no warning: %s", got)
	}
}

// testOtherProviders has a protected Cluster of two providers that do not run, of which one has no label.
func (p protectionTest) testOtherProviders() {
	definition := func(kind, provider string) string {
		return fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
  metadata: {name: %[1]ss.example.com, labels: {cluster.x-k8s.io/provider: %[3]q}}, spec: {group: example.com, scope: Namespaced,
  names: {kind: %[2]s, plural: %[1]ss}, versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}`,
			strings.ToLower(kind), kind, provider)
	}
	p.applyLines(definition("RackCluster", "infrastructure-rack"), definition("RackLogin", "infrastructure-rack"), definition("OwnPlane", ""),
		definition("CloudCluster", "infrastructure-cloud"), definition("Widget", ""),
		`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: rack, annotations: {slipway.dev/deletion-protection: "true"}}, spec: {
  infrastructureRef: {apiGroup: example.com, kind: RackCluster, name: a}, controlPlaneRef: {apiGroup: example.com, kind: OwnPlane, name: a}}}`)
	expect := func(refused ...string) {
		p.waitUntil(fmt.Sprint("refused CRDs: ", refused), func() string {
			for _, name := range []string{"rackclusters", "racklogins", "ownplanes", "cloudclusters", "widgets"} {
				output, err := p.kubectl("", "delete", "crd", name+".example.com", "--dry-run=server")
				if wanted := slices.Contains(refused, name); wanted != (err != nil) || wanted != strings.Contains(output, "Cluster "+p.namespace+"/rack,") {
					return output
				}
			}
			return ""
		})
	}
	expect("rackclusters", "racklogins", "ownplanes")
	p.mustKubectl("annotate", "cluster/rack", clusterv1.DeletionProtectionAnnotation+"-")
	expect()
	p.mustKubectl("delete", "crd/rackclusters.example.com", "crd/ownplanes.example.com", "cluster/rack")
}

// testOwnWork lets the controllers scale down, roll out and repair, and follows the advice of a refusal.
func (p *protectionTest) testOwnWork() {
	p.version = "v1.37.1"
	p.patch(&controlplanev1.KubeadmControlPlane{}, "memory-control-plane", `{"spec":{"version":"v1.37.1"}}`)
	const smallerAndNewer = `{"spec":{"replicas":1,"template":{"spec":{"version":"v1.37.1"}}}}`
	p.patch(&clusterv1.MachineDeployment{}, "memory-workers", smallerAndNewer)
	p.patch(&clusterv1.MachinePool{}, poolName, smallerAndNewer)
	p.waitUntil("scaled down and upgraded", func() string { return p.availabilityProblem(3, 2, p.version) })

	replace := func(how string, start func(name string)) {
		name := p.mustKubectl("get", "machines", "-l", clusterv1.MachineSetNameLabel, "-o=jsonpath={.items[0].metadata.name}")
		start(name)
		p.waitUntil(how, func() string {
			if err := p.client.Get(p.Context(), p.key(name), &clusterv1.Machine{}); !apierrors.IsNotFound(err) {
				return fmt.Sprint("Machine ", name, " exists: ", err)
			}
			return p.availabilityProblem(3, 2, p.version)
		})
	}
	replace("repaired", func(name string) {
		p.applyLines(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineHealthCheck, metadata: {name: workers},
  spec: {clusterName: memory, selector: {matchLabels: {pool: workers}}}}`)
		p.mustKubectl("annotate", "machine", name, clusterv1.RemediateMachineAnnotation+"=")
	})
	replace("replaced with consent", func(name string) {
		refusal, _ := p.kubectl("", "delete", "machine", name)
		_, advice, found := strings.Cut(refusal, "first run: kubectl ")
		if !found {
			p.Fatalf("the deletion of a Machine gets: %s", refusal)
		}
		p.mustKubectl(strings.Fields(advice)...)
		p.mustKubectl("delete", "machine", name, "--wait=false")
	})
}

// testProtectedTopology removes the groups of a protected Cluster from its file, and then deletes it.
func testProtectedTopology(f *testManagement) {
	f.apply("../../examples/class/memory.yaml")
	cluster := &clusterv1.Cluster{ObjectMeta: f.meta("memory"), Spec: clusterv1.ClusterSpec{Topology: clusterv1.Topology{
		ClassRef: clusterv1.ClusterClassRef{Name: "memory"}, Version: "v1.37.1", Workers: clusterv1.WorkersTopology{
			MachineDeployments: []clusterv1.MachineDeploymentTopology{{Class: "worker", Name: "a", Replicas: new(int32(1))}},
			MachinePools:       []clusterv1.MachinePoolTopology{{Class: "pool", Name: "b"}},
		},
	}}}
	cluster.Annotations = map[string]string{clusterv1.DeletionProtectionAnnotation: "true"}
	f.must(f.client.Create(f.Context(), cluster))
	f.waitUntil("created from a class", func() string { return f.availabilityProblem(1, 2, "v1.37.1") })
	if err := f.client.DeleteAllOf(f.Context(), &clusterv1.MachineDeployment{}, client.InNamespace(f.namespace)); !apierrors.IsForbidden(err) {
		f.Fatalf("delete the group: %v", err)
	}
	f.patch(cluster, cluster.Name, `{"spec":{"topology":{"workers":null}}}`)
	f.waitUntil("groups removed", func() string { return f.availabilityProblem(1, 0, "v1.37.1") })
	f.patch(cluster, cluster.Name, `{"metadata":{"annotations":{"slipway.dev/deletion-protection":null}}}`)
	f.must(f.client.Delete(f.Context(), cluster))
	f.waitUntil("deleted at once after the protection", f.remainingObjects)
}

// allObjects returns the objects of all kinds that discovery has, except events and the ones that Kubernetes itself has created.
func (p protectionTest) allObjects() (all []*unstructured.Unstructured) {
	server, err := discovery.NewDiscoveryClientForConfig(p.config)
	p.must(err)
	lists, err := server.ServerPreferredResources()
	p.must(err)
	for _, served := range discovery.FilteredBy(discovery.SupportsAllVerbs{Verbs: []string{"list", "delete"}}, lists) {
		for _, resource := range served.APIResources {
			list := &unstructured.UnstructuredList{}
			list.SetGroupVersionKind(schema.FromAPIVersionAndKind(served.GroupVersion, resource.Kind+"List"))
			p.must(p.client.List(p.Context(), list))
			for i, object := range list.Items {
				if fields := object.GetManagedFields(); resource.Kind != "Event" && slices.ContainsFunc(fields, isNotKubernetes) {
					all = append(all, &list.Items[i])
				}
			}
		}
	}
	return all
}

func isNotKubernetes(entry metav1.ManagedFieldsEntry) bool {
	return !strings.HasPrefix(entry.Manager, "kube-") && !strings.HasPrefix(entry.Manager, "api-priority") && entry.Manager != "clusterrole-aggregation-controller"
}

// irreplaceable returns the UIDs and states of the machines, the keys and the Host in use.
func (p protectionTest) irreplaceable() map[string]string {
	found := map[string]string{}
	keys := append([]string{"memory-ca", "memory-etcd", "memory-proxy", "memory-sa", "memory-volume-key"}, referredKeys...)
	for _, object := range p.allObjects() {
		kind, name := object.GetKind(), object.GetName()
		isKept := strings.HasSuffix(kind, "Machine") || kind == "Secret" && slices.Contains(keys, name) || kind == "Host" && name == "used"
		if isKept && object.GetNamespace() == p.namespace {
			found[kind+"/"+name] = fmt.Sprint(object.GetUID(), object.GetDeletionTimestamp(), object.Object["data"])
		}
	}
	if want := 2*5 + len(keys) + 1; len(found) != want {
		p.Errorf("got %v, want %d objects", slices.Sorted(maps.Keys(found)), want)
	}
	return found
}

// deleteEachObject chooses the worst order: the admission policies first, then the other objects without a namespace but for the controllers'
// rights, and the Secrets after the objects that name them. It also compares the answers with Index.Holder, which plans use.
func (p protectionTest) deleteEachObject() {
	stored := &corev1.ConfigMap{}
	p.must(p.client.Get(p.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: protection.IndexName}, stored))
	rounds := [5][]*unstructured.Unstructured{}
	for _, object := range p.allObjects() {
		round := 2
		switch group := object.GroupVersionKind().Group; {
		case group == admissionv1.GroupName:
			round = 0
		case group == "rbac.authorization.k8s.io" || object.GetKind() == "ServiceAccount" || object.GetKind() == "Lease":
			round = 4
		case object.GetKind() == "Secret":
			round = 3
		case object.GetNamespace() != p.namespace:
			round = 1
		}
		rounds[round] = append(rounds[round], object)
	}
	accepted := map[string]int{}
	for round, objects := range rounds {
		for _, object := range objects {
			err := p.client.Delete(p.Context(), object.DeepCopy(), client.PropagationPolicy(metav1.DeletePropagationBackground))
			holder := protection.Index(stored.Data).Holder(object)
			if (holder != "") != (foreign.ForbiddenByPolicy(err) == dependenciesPolicy) || client.IgnoreNotFound(err) != nil && !apierrors.IsForbidden(err) {
				p.Errorf("%s %s has the holder %q, and its deletion gets: %v", object.GetKind(), object.GetName(), holder, err)
			}
			if err == nil {
				accepted[object.GetKind()]++
			}
		}
		// The API server has noticed the first round when the deleted policy for warnings is silent.
		p.waitUntil(fmt.Sprint("round ", round, " of ", len(objects), " deletions"), func() string {
			output, _ := p.kubectl("", "delete", "crd/clusters.cluster.x-k8s.io", "--dry-run=server")
			if strings.Contains(output, "slipway-losses") || !strings.Contains(output, "is protected from deletion") {
				return output
			}
			return ""
		})
	}
	p.Logf("accepted deletions: %v", accepted)
}
