// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// world is a settled cluster on hosts before its pivot.
type world struct {
	Options
	cluster                      *clusterv1.Cluster
	node                         *corev1.Node
	machines                     []clusterv1.Machine
	infrastructure, controlPlane string
	// source and target are further objects.
	source, target []client.Object
	changed        bool
}

func newWorld(t *testing.T) *world {
	t.Setenv("SLIPWAY_CACHE", t.TempDir())
	quiet := func(string) {}
	return &world{
		Options: Options{
			Key: client.ObjectKey{Namespace: "default", Name: "home"}, Image: "registry.example.com/slipway:v1", Patience: time.Nanosecond,
			Begin: quiet, Detail: quiet, Note: quiet, CheckTarget: func(context.Context) error { return nil },
		},
		cluster:        &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "home"}},
		node:           &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a", Labels: map[string]string{controlPlaneRole: ""}}},
		infrastructure: "{kind: HostCluster}", controlPlane: "{kind: KubeadmControlPlane}",
	}
}

func (w *world) run(t *testing.T) error {
	t.Helper()
	known, tree := runtime.NewScheme(), clustertree.Tree{Cluster: w.cluster, Machines: w.machines}
	parse := func(text string) *contract.Object {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), object); err != nil {
			t.Fatal(err)
		}
		return &contract.Object{Unstructured: object}
	}
	tree.Infrastructure, tree.ControlPlane = parse(w.infrastructure), parse(w.controlPlane)
	if err := errors.Join(scheme.AddToScheme(known), helmv1.AddToScheme(known),
		clusterv1.AddToScheme(known), hostsv1.AddToScheme(known), etcdv1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	const definition = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[1]s, labels: {clusterctl.cluster.x-k8s.io: ""}},
  spec: {group: %[1]s, scope: Namespaced, names: {kind: %[3]s}, versions: [{name: %[2]s, storage: true}]}}`
	w.source = append(w.source, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: metav1.NamespaceSystem, UID: "source"}},
		parse(fmt.Sprintf(definition, "cluster.x-k8s.io", "v1beta2", "Cluster")).Unstructured,
		parse(fmt.Sprintf(definition, "addons.cluster.x-k8s.io", "v1alpha1", "HelmChartProxy")).Unstructured,
		parse(fmt.Sprintf(definition, "etcd.slipway.dev", "v1alpha1", "EtcdSnapshotPolicy")).Unstructured)
	w.target = append(w.target, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: metav1.NamespaceSystem, UID: "target"}})
	w.Source = fake.NewClientBuilder().WithScheme(known).WithObjects(w.cluster).WithObjects(w.source...).Build()
	w.Target = fake.NewClientBuilder().WithScheme(known).WithObjects(w.node).WithObjects(w.target...).Build()
	w.SaveKubeconfig = func() error { w.changed = true; return nil }
	w.ReadTree = func(context.Context) (clustertree.Tree, error) { return tree, nil }
	w.Install = func(ctx context.Context, _ []string, objects []client.Object) (err error) {
		for _, object := range objects {
			err = errors.Join(err, w.Target.Create(ctx, object))
		}
		w.changed = true
		return err
	}
	_, err := Run(t.Context(), w.Options)
	return err
}

func (w *world) addMachineOnHost() {
	machine, host := &clusterv1.Machine{}, &hostsv1.Host{}
	machine.Namespace, machine.Name, machine.Spec.Version = "default", "m", "v1.36.0"
	machine.Spec.InfrastructureRef.Kind, machine.Spec.InfrastructureRef.Name = hostsv1.HostMachineKind, "m"
	host.Namespace, host.Name, host.Status.System.Architecture = "default", "h", "arm64"
	host.Spec.Claim = &hostsv1.HostClaim{Machine: "m", Phase: hostsv1.ClaimActive}
	w.source = append(w.source, machine, host)
}

func (w *world) addPolicy(store etcdv1.Store) {
	w.source = append(w.source, &etcdv1.EtcdSnapshotPolicy{ObjectMeta: w.cluster.ObjectMeta, Spec: etcdv1.EtcdSnapshotPolicySpec{Store: store}})
}

func TestChecksComeFirst(t *testing.T) {
	for want, change := range map[string]func(*world){
		"is paused":        func(w *world) { w.cluster.Spec.Paused = new(true) },
		"is in memory":     func(w *world) { w.infrastructure = "{kind: DevCluster, spec: {backend: {inMemory: {}}}}" },
		"AWSCluster; push": func(w *world) { w.infrastructure, w.Image = "{kind: AWSCluster}", "" },
		"no node of Cluster": func(w *world) {
			w.node.Spec.Taints = []corev1.Taint{{Key: "dedicated", Effect: corev1.TaintEffectNoSchedule}}
		},
		"name it with --image": func(w *world) {
			w.Image, w.Program, w.node.Status.NodeInfo.Architecture = "", os.Args[0], "s390x"
		},
		"from another installation": func(w *world) {
			w.target = append(w.target, &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: controllersKey.Namespace, Name: controllersKey.Name}})
		},
		"2 of 3 are up to date": func(w *world) {
			w.controlPlane = "{kind: KubeadmControlPlane, spec: {replicas: 3}, status: {upToDateReplicas: 2, readyReplicas: 3}}"
		},
		"--kubernetes-version v1.36.0 --architecture arm64": (*world).addMachineOnHost,
		"saves to /snapshots":                               func(w *world) { w.addPolicy(etcdv1.Store{Folder: "/snapshots"}) },
		"saves to http://[::1]:9000": func(w *world) {
			w.DryRun = true
			w.addPolicy(etcdv1.Store{S3: &etcdv1.S3Store{Endpoint: "http://[::1]:9000"}})
		},
		"would not reach localhost:5000, the repository": func(w *world) {
			chart := &helmv1.HelmChartProxy{ObjectMeta: w.cluster.ObjectMeta}
			chart.Spec.RepoURL, w.source = "oci://localhost:5000/charts", append(w.source, chart)
		},
		"a restore has to end first": func(w *world) {
			w.cluster.Annotations = map[string]string{clusterv1.EtcdRestoreAnnotation: `{"id": 1, "step": "Registering"}`}
		},
		"the maintenance of a host has to end first": func(w *world) {
			w.machines = append(w.machines, clusterv1.Machine{Spec: clusterv1.MachineSpec{ClusterName: w.cluster.Name}, ObjectMeta: metav1.ObjectMeta{
				Namespace: "default", Name: "m", Annotations: map[string]string{hostcare.RecordAnnotation: `{"step":"Away","maintenance":true}`},
				Labels: map[string]string{clusterv1.ClusterNameLabel: w.cluster.Name, clusterv1.MachineControlPlaneLabel: ""},
			}})
		},
		"complete that first": func(w *world) {
			w.Update, w.cluster.Annotations = true, map[string]string{clusterv1.MoveAnnotation: "{}"}
		},
		"no pivot has prepared": func(w *world) { w.cluster.Annotations = map[string]string{clusterv1.MoveAnnotation: "{}"} },
	} {
		w := newWorld(t)
		change(w)
		err := w.run(t)
		stored := &clusterv1.Cluster{}
		if !strings.Contains(fmt.Sprint(err), want) || w.changed || w.Source.Get(t.Context(), w.Key, stored) != nil || protection.Protected(stored) {
			t.Errorf("got %v after a change: %t; want %q before any change", err, w.changed, want)
		}
	}
}

// Present nodes may have an image that future ones cannot pull.
func TestNothingMovesWithoutTheImage(t *testing.T) {
	w := newWorld(t)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: controllersKey.Namespace, Name: "p", Labels: map[string]string{"app": controllersKey.Name}}}
	pod.Spec = corev1.PodSpec{NodeName: "a", Containers: []corev1.Container{{Image: w.Image}}}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}}}
	w.target = append(w.target, pod)
	if err := w.run(t); !strings.Contains(fmt.Sprint(err), "node a cannot pull the image") {
		t.Errorf("got %v", err)
	}
	deployment, err := readControllers(t.Context(), w.Target)
	if err != nil || deployment == nil {
		t.Fatalf("no Deployment: %v", err)
	}
	if policy := deployment.Spec.Template.Spec.Containers[0].ImagePullPolicy; policy != corev1.PullAlways {
		t.Errorf("the pull policy is %s", policy)
	}
	if own := ownOf(deployment); own.Key != w.Key || own.Image != "" || !own.OnHosts {
		t.Errorf("the Deployment describes %+v", own)
	}
}

func TestNoteOnTheEndpointOfAHost(t *testing.T) {
	cluster, machine := &clusterv1.Cluster{}, &clusterv1.Machine{}
	machine.Labels, machine.Spec.InfrastructureRef.Kind = map[string]string{clusterv1.MachineControlPlaneLabel: ""}, hostsv1.HostMachineKind
	machine.Status.Addresses = []clusterv1.MachineAddress{{Address: "192.0.2.1"}}
	for host, fixed := range map[string]bool{"192.0.2.1": true, "192.0.2.100": false} {
		cluster.Spec.ControlPlaneEndpoint = clusterv1.APIEndpoint{Host: host, Port: 6443}
		if note := singleControlPlaneNote(cluster, machine); strings.Contains(note, "--in-place") != fixed {
			t.Errorf("%s: %s", host, note)
		}
	}
}
