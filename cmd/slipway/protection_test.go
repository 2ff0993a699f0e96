// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
)

// testDeletionProtection deletes the cluster of examples/memory.yaml in dry runs. The namespace other has no Cluster.
func testDeletionProtection(f *testManagement, namespace, other string) {
	f.Helper()
	in := func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: namespace, Name: name} }
	cluster, infrastructure := &clusterv1.Cluster{ObjectMeta: in("memory")}, &infrav1.DevCluster{ObjectMeta: in("memory")}
	controlPlane := &controlplanev1.KubeadmControlPlane{ObjectMeta: in("memory-control-plane")}
	annotate := func(object client.Object, key, value string) {
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%s}}}`, key, value))
		if err := f.client.Patch(f.Context(), object, patch); err != nil {
			f.Fatal(err)
		}
	}
	remove := func(object client.Object) error { return f.client.Delete(f.Context(), object, client.DryRunAll) }
	// expect waits until exactly these deletions are refused.
	expect := func(refused ...string) {
		f.waitUntil(fmt.Sprintf("deletions refused: %v", refused), func() string {
			results := map[string]error{
				"cluster": remove(cluster), "control plane": remove(controlPlane), "infrastructure": remove(infrastructure),
				"collection":      f.client.DeleteAllOf(f.Context(), &clusterv1.Cluster{}, client.InNamespace(namespace), client.DryRunAll),
				"namespace":       remove(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}),
				"other namespace": remove(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: other}}),
			}
			hint := " memory -n " + namespace + " " + clusterv1.DeletionProtectionAnnotation + "-"
			for _, name := range refused {
				if err := results[name]; !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "kubectl annotate cluster"+hint) {
					return fmt.Sprintf("delete %s: %v", name, err)
				}
				delete(results, name)
			}
			for name, err := range results {
				if err != nil {
					return fmt.Sprintf("delete %s: %v", name, err)
				}
			}
			return ""
		})
	}
	annotate(cluster, clusterv1.DeletionProtectionAnnotation, `""`)
	expect("cluster", "collection", "namespace", "control plane", "infrastructure")
	annotate(controlPlane, clusterv1.DeleteForMoveAnnotation, `""`)
	expect("cluster", "collection", "namespace", "infrastructure")
	annotate(controlPlane, clusterv1.DeleteForMoveAnnotation, "null")
	annotate(cluster, clusterv1.DeletionProtectionAnnotation, `"false"`)
	expect()
}

// testNamespaceKeepsSSHKey deletes a namespace with a Host in dry runs. No controller of Hosts may run in it.
func testNamespaceKeepsSSHKey(f *testManagement) {
	f.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "rack"}}
	host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: namespace.Name, Name: "server"}}
	host.Spec.SSHServer = hostsv1.SSHServer{Address: "server.invalid", User: "root", KeySecret: "key", HostKey: "ssh-ed25519 AAAA"}
	for _, object := range []client.Object{namespace, host} {
		if err := f.client.Create(f.Context(), object); err != nil {
			f.Fatal(err)
		}
	}
	for _, step := range []struct {
		phase   hostsv1.ClaimPhase
		refused bool
	}{{hostsv1.ClaimActive, true}, {hostsv1.ClaimReleasing, true}, {hostsv1.ClaimQuarantined, false}, {"", false}} {
		host.Spec.Claim = nil
		if step.phase != "" {
			host.Spec.Claim = &hostsv1.HostClaim{ID: "1", Cluster: "prod", Machine: "prod-a", Phase: step.phase}
		}
		if err := f.client.Update(f.Context(), host); err != nil {
			f.Fatal(err)
		}
		f.waitUntil(fmt.Sprintf("refused for the phase %q: %t", step.phase, step.refused), func() string {
			err := f.client.Delete(f.Context(), namespace, client.DryRunAll)
			advised := apierrors.IsForbidden(err) && strings.Contains(err.Error(), "slipway delete cluster prod -n rack --wait")
			if step.refused && advised || !step.refused && err == nil {
				return ""
			}
			return fmt.Sprint("delete the namespace: ", err)
		})
	}
}
