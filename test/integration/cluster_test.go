// SPDX-License-Identifier: Apache-2.0

package integration

import (
	"crypto/rand"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/controllers/defaultnetwork"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/test/eventually"
)

// A Cluster without a control plane object gets a kubeconfig, once, as soon as its certificate
// authority exists. The kubeconfig is deleted with the Cluster.
func TestKubeconfigWithoutControlPlane(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 0)
	pair, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	f.create(credentials.PairSecret(f.namespace, "demo", credentials.ClusterCA, pair))
	conn := &transport{resync: time.Second}
	startControllers(t, conn, f.namespace)
	f.waitForClusterClaim()
	kubeconfig := &corev1.Secret{}
	key := client.ObjectKey{Namespace: f.namespace, Name: "demo-kubeconfig"}
	eventually.NoProblem(t, "the kubeconfig exists", func() string {
		if err := f.client.Get(t.Context(), key, kubeconfig); err != nil {
			return err.Error()
		}
		return ""
	})
	if parsed, err := credentials.ParseKubeconfig(kubeconfig.Data["value"]); err != nil || parsed.Server != "https://192.0.2.1:6443" {
		t.Errorf("the kubeconfig has the server %q, error %v", parsed.Server, err)
	}
	if kubeconfig.Type != clusterv1.ClusterSecretType || kubeconfig.Labels[clusterv1.ClusterNameLabel] != "demo" {
		t.Errorf("the Secret has type %s and labels %v", kubeconfig.Type, kubeconfig.Labels)
	}
	before := f.waitUntilQuiet()
	conn.takeWrites(f.namespace)
	f.checkNoWrites(before, conn, 2*time.Second)
	f.deleteCluster("demo")
	f.waitForDeletion(kubeconfig)
}

// The ConfigMap is owned by one Cluster of the namespace at a time, and by another one after its
// deletion.
func TestDefaultNetworkGoesWithTheLastCluster(t *testing.T) {
	t.Parallel()
	f := newFixture(t, 0)
	startControllers(t, &transport{}, f.namespace, func(e *engine.Engine) error { return engine.Add(e, defaultnetwork.Controller()) })
	configMap := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "default-network"}}
	owned := func(by string) {
		t.Helper()
		eventually.NoProblem(t, "the ConfigMap has its owner", func() string {
			if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(configMap), configMap); err != nil {
				return err.Error()
			}
			if owners := configMap.OwnerReferences; len(owners) != 1 || owners[0].Name != by {
				return fmt.Sprintf("its owners are %v", owners)
			}
			return ""
		})
	}
	owned("demo")
	f.create(&clusterv1.Cluster{
		ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "second"},
		Spec:       clusterv1.ClusterSpec{InfrastructureRef: clusterv1.ContractVersionedObjectReference{APIGroup: providerGroup, Kind: "MemoryCluster", Name: "second"}},
	})
	f.deleteCluster("demo")
	f.waitForDeletion(&clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: f.namespace, Name: "demo"}})
	owned("second")
	f.deleteCluster("second")
	f.waitForDeletion(configMap)
}
