// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/controllers/clusterresourceset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
	"github.com/slipway-project/slipway/test/wiring"
)

// testEnv has a cluster with one Node, whose kubelet and controllers the test plays.
type testEnv struct {
	*wiring.Env
	cluster *clusterv1.Cluster
}

func newTestEnv(t *testing.T) testEnv {
	e := testEnv{Env: wiring.New(t, servers.CRDs(t, "Cluster", "ClusterResourceSet", "ClusterResourceSetBinding", "Host")...), cluster: demo()}
	e.Must(hostsv1.AddToScheme(e.Client.Scheme()))
	e.Must(errors.Join(engine.Add(e.Engine, Controller()), engine.Add(e.Engine, clusterresourceset.BindingController())))
	e.Start()
	e.Create(new(readyNode("a", "10.0.0.1")))
	e.createSet("network", "ApplyOnce", network.Manifest())
	e.createCluster()
	return e
}

func (e testEnv) createCluster() {
	e.Create(e.cluster)
	e.cluster.Status = demo().Status
	e.Must(e.Client.Status().Update(e.Context(), e.cluster))
}

func (e testEnv) createSet(name, strategy, text string) {
	named := metav1.ObjectMeta{Namespace: "default", Name: name}
	e.Create(&corev1.ConfigMap{ObjectMeta: named, Data: map[string]string{"a": text}})
	e.Create(&addonsv1.ClusterResourceSet{ObjectMeta: named, Spec: addonsv1.ClusterResourceSetSpec{
		Strategy: strategy, ClusterSelector: metav1.LabelSelector{MatchLabels: demo().Labels}, Resources: []addonsv1.ResourceRef{{Kind: "ConfigMap", Name: name}},
	}})
}

func merge(format string, values ...any) client.Patch {
	return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, values...))
}

func (e testEnv) annotate(key, value string) {
	e.Must(e.Client.Patch(e.Context(), e.cluster, merge(`{"metadata":{"annotations":{%q:%q}}}`, key, value)))
}

func (e testEnv) deliverImages() {
	node := new(readyNode("a", ""))
	names := strings.Join(append([]string{manifests.StorageImage, manifests.LoadBalancerImage, manifests.MetricsImage, manifests.BusyboxImage},
		network.PoliciesImage), `","`)
	e.Must(e.Client.Status().Patch(e.Context(), node, merge(`{"status":{"nodeInfo":{"bootID":"2"},"images":[{"names":["%s"]}]}}`, names)))
}

func (e testEnv) await(state addons.State, names ...string) {
	e.Helper()
	eventually.NoProblem(e, fmt.Sprint(names, " ", state), func() string {
		if state == addons.Installed && slices.Contains(names, addons.Metrics) {
			ready := merge(`{"status":{"replicas":1,"readyReplicas":1}}`)
			e.Must(client.IgnoreNotFound(e.Client.Status().Patch(e.Context(), ours(addons.Metrics, "Deployment"), ready)))
		}
		e.Get("demo", e.cluster)
		if report := addons.ReportOf(e.cluster); slices.ContainsFunc(names, func(name string) bool { return report.Addons[name].State != state }) {
			return fmt.Sprint(report)
		}
		return ""
	})
}

func ours(name, kind string) *unstructured.Unstructured {
	objects := parsed()[name]
	return objects[slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == kind })].DeepCopy()
}

// expect checks whether an object exists and contains a text.
func (e testEnv) expect(want bool, object *unstructured.Unstructured, text string) {
	e.Helper()
	live := object.DeepCopy()
	err := e.Client.Get(e.Context(), client.ObjectKeyFromObject(live), live)
	if got := err == nil && strings.Contains(fmt.Sprint(live.Object), text); got != want {
		e.Fatalf("%s %s with %q: got %t: %v, %v", live.GetKind(), live.GetName(), text, got, live.Object, err)
	}
}

func (e testEnv) apply(object *unstructured.Unstructured) {
	e.Helper()
	e.Must(e.Client.Apply(e.Context(), client.ApplyConfigurationFromUnstructured(object.DeepCopy()), client.FieldOwner("kubectl")))
}

// The report leaves the state Changing only when a plan has no writes for the add-on, so each wait also shows that it settles.
func TestLifeOfAddons(t *testing.T) {
	e := newTestEnv(t)
	e.await(addons.Lacking, addons.All...)
	e.deliverImages()
	e.await(addons.Installed, addons.Policies, addons.Storage, addons.LoadBalancer)
	e.expect(false, ours(addons.Metrics, "APIService"), "")
	e.await(addons.Installed, addons.Metrics)
	e.expect(true, ours(addons.Policies, "DaemonSet"), network.PoliciesFlag)
	e.expect(true, pool(nil, nil)[0], "10.0.0.200-10.0.0.220")
	e.expect(true, ours(addons.Policies, "DaemonSet"), "startupProbe")
	e.expect(true, parse(manifests.SpeakersKey(""))[0], "secretkey")
	e.applyNetworkAgain()
	e.damage()
	e.move()
	e.restore()
	e.metricsServerOfHelm3()
	e.ownMetricsServer()
	e.ownLoadBalancer()
	e.ownStorage()

	e.annotate(addons.PoliciesAnnotation, "false")
	e.await("", addons.All...)
	e.expect(true, ours(addons.Policies, "DaemonSet"), "")
	e.expect(false, ours(addons.Policies, "DaemonSet"), network.PoliciesFlag)
	e.expect(false, ours(addons.Storage, "StorageClass"), "")
	e.expect(true, ours(addons.Storage, "Namespace"), "phase:Active")
	e.expect(true, ours(addons.Metrics, "APIService"), "name:theirs")
}

// applyNetworkAgain does what a set with the strategy Reconcile also does after a restore, or with a new ConfigMap.
func (e testEnv) applyNetworkAgain() {
	e.createSet(network.ConfigMapName, "Reconcile", network.Manifest())
	eventually.NoProblem(e, "the set is applied", func() string {
		binding := &addonsv1.ClusterResourceSetBinding{}
		e.Get("demo", binding)
		for _, set := range binding.Spec.Bindings {
			if set.ClusterResourceSetName == network.ConfigMapName && len(set.Resources) == 1 && ptr.Deref(set.Resources[0].Applied, false) {
				return ""
			}
		}
		return fmt.Sprint(binding.Spec, binding.Annotations)
	})
	e.expect(true, ours(addons.Policies, "ClusterRole"), "networkpolicies")
	e.expect(true, ours(addons.Policies, "DaemonSet"), network.PoliciesImage)
}

func (e testEnv) damage() {
	key := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: speakersKey.Namespace, Name: speakersKey.Name}}
	const owner = `{"apiVersion":"apps/v1","kind":"Deployment","name":"controller","uid":"1"}`
	e.Must(e.Client.Patch(e.Context(), key, merge(`{"metadata":{"ownerReferences":[`+owner+`]}}`)))
	agents, provisioner := ours(addons.Policies, "DaemonSet"), ours(addons.Storage, "Deployment")
	e.Must(e.Client.Delete(e.Context(), agents))
	e.Must(e.Client.Patch(e.Context(), provisioner, merge(`{"spec":{"replicas":0}}`)))
	eventually.NoProblem(e, "the workloads return", func() string {
		err := errors.Join(e.Client.Get(e.Context(), client.ObjectKeyFromObject(agents), agents), e.Client.Get(e.Context(), speakersKey, key),
			e.Client.Get(e.Context(), client.ObjectKeyFromObject(provisioner), provisioner))
		if replicas, _, _ := unstructured.NestedInt64(provisioner.Object, "spec", "replicas"); err != nil || replicas != 1 || len(key.OwnerReferences) > 0 {
			return fmt.Sprint(err, replicas, key.OwnerReferences)
		}
		return ""
	})
	e.await(addons.Installed, addons.All...)
}

// move gives the Cluster another UID, as a move or a pivot does. It also drops the report, whose return shows that the controller is done.
func (e testEnv) move() {
	versions := func() (list []string) {
		for _, object := range slices.Concat(parsed()[addons.Policies], parsed()[addons.Storage], pool(nil, nil)) {
			live := object.DeepCopy()
			e.Must(e.Client.Get(e.Context(), client.ObjectKeyFromObject(live), live))
			list = append(list, live.GetKind()+" "+live.GetResourceVersion())
		}
		return list
	}
	before := versions()
	e.Must(e.Client.Delete(e.Context(), e.cluster))
	*e.cluster = *demo()
	e.createCluster()
	e.await(addons.Installed, addons.All...)
	if after := versions(); !slices.Equal(before, after) {
		e.Errorf("the objects were %v, and are %v", before, after)
	}
}

// restore brings back data from a time with metrics and without storage.
func (e testEnv) restore() {
	server := ours(addons.Metrics, "Deployment")
	e.Must(e.Client.Get(e.Context(), client.ObjectKeyFromObject(server), server))
	e.annotate(addons.SelectionAnnotation, "storage,load-balancer")
	e.await("", addons.Metrics)
	e.annotate(clusterv1.EtcdRestoreAnnotation, restoreAt("Starting"))
	server.SetResourceVersion("")
	e.Create(server)
	class := ours(addons.Storage, "StorageClass")
	e.Must(e.Client.Delete(e.Context(), class))
	e.annotate(clusterv1.EtcdRestoreAnnotation, restoreAt("Done"))
	eventually.NoProblem(e, "the cluster has the selected add-ons again", func() string {
		removed := e.Client.Get(e.Context(), client.ObjectKeyFromObject(server), server)
		returned := e.Client.Get(e.Context(), client.ObjectKeyFromObject(class), class)
		if !apierrors.IsNotFound(removed) || returned != nil {
			return fmt.Sprint(removed, returned)
		}
		return ""
	})
	e.annotate(addons.SelectionAnnotation, strings.Join(addons.Optional, ","))
	e.await(addons.Installed, addons.All...)
}

func (e testEnv) metricsServerOfHelm3() {
	service := parse("apiVersion: v1\nkind: Service\nmetadata: {namespace: kube-system, name: metrics-server}\nspec: {ports: [{port: 8443}]}")[0]
	e.Create(service)
	e.await(addons.Aside, addons.Metrics)
	e.expect(true, ours(addons.Metrics, "APIService"), "name:metrics-server namespace:kube-system port:8443")
	e.expect(false, ours(addons.Metrics, "Deployment"), "")
	e.Must(e.Client.Delete(e.Context(), service))
	e.await(addons.Installed, addons.Metrics)
	e.expect(true, ours(addons.Metrics, "APIService"), "name:slipway-metrics-server")
}

func (e testEnv) ownMetricsServer() {
	const text = `
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io}
spec: {group: metrics.k8s.io, version: v1beta1, groupPriorityMinimum: 100, versionPriority: 100, service: {namespace: default, name: theirs}}`
	theirs := parse(text)[0]
	e.apply(theirs)
	e.await(addons.Aside, addons.Metrics)
	e.expect(false, ours(addons.Metrics, "Deployment"), "")
	e.Must(e.Client.Delete(e.Context(), theirs))
	e.await(addons.Installed, addons.Metrics)
	e.createSet("metrics", "ApplyOnce", text)
	e.await(addons.Aside, addons.Metrics)
}

func (e testEnv) ownLoadBalancer() {
	service := parse("apiVersion: v1\nkind: Service\nmetadata: {namespace: default, name: web}\nspec: {type: LoadBalancer, ports: [{port: 80}]}")[0]
	e.Create(service)
	e.Must(e.Client.Status().Patch(e.Context(), service, merge(`{"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.1"}]}}}`), client.FieldOwner("kube-vip")))
	e.await(addons.Aside, addons.LoadBalancer)
	e.Must(e.Client.Delete(e.Context(), service))
	e.await(addons.Installed, addons.LoadBalancer)

	copied := pool(nil, nil)[0]
	e.Must(e.Client.Get(e.Context(), client.ObjectKeyFromObject(copied), copied))
	copied.SetName("copy")
	copied.SetResourceVersion("")
	e.Create(copied)
	for _, object := range parse(strings.ReplaceAll(manifests.Manifest(addons.LoadBalancer), "IPAddressPool represents", "In another version, it is")) {
		if object.GetName() == "ipaddresspools.metallb.io" {
			e.apply(object)
			e.expect(true, object, "In another version")
		}
	}
	e.await(addons.Aside, addons.LoadBalancer)
	e.expect(false, ours(addons.LoadBalancer, "DaemonSet"), "")
	e.expect(false, pool(nil, nil)[0], "")
	e.expect(true, copied, "")
}

func (e testEnv) ownStorage() {
	e.expect(true, ours(addons.Storage, "StorageClass"), defaultClassAnnotation+":true")
	e.Create(&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "own", Annotations: map[string]string{defaultClassAnnotation: "true"}}, Provisioner: "a"})
	e.await(addons.Aside, addons.Storage)
	e.expect(true, ours(addons.Storage, "StorageClass"), defaultClassAnnotation+":false")
	volume := parse(`
apiVersion: v1
kind: PersistentVolume
metadata: {name: data, annotations: {pv.kubernetes.io/provisioned-by: slipway.dev/local-path}}
spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], hostPath: {path: /a}}`)[0]
	e.Create(volume)
	e.annotate(addons.SelectionAnnotation, "")
	e.await(addons.Retained, addons.Storage)
	e.expect(true, ours(addons.Storage, "Deployment"), "")
	e.Must(e.Client.Patch(e.Context(), volume, merge(`{"metadata":{"finalizers":null}}`)))
	e.Must(e.Client.Delete(e.Context(), volume))
}
