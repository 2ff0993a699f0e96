// SPDX-License-Identifier: Apache-2.0

package clusters

import (
	"crypto/rand"
	"errors"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/slipway-project/slipway/internal/engine/workload"
	kubeadm "github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

// The API follows the authorities of the newest control-plane machine, also on open connections.
func TestAuthoritiesFollowTheControlPlane(t *testing.T) {
	w := newFixture(t)
	if err := w.start("a", kubeadm.Init, "v1.37.1", "", allComponents...); err != nil {
		t.Fatal(err)
	}
	old := w.newClient()
	token := w.createToken(old)
	next, err := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	request := func(ca credentials.Pair) error {
		kubeconfig, err := credentials.NewKubeconfig("demo", credentials.ServerURL(w.cluster.Address.String(), w.cluster.Port), ca, credentials.ECDSAP256, time.Now(), rand.Reader)
		config, configErr := workload.RESTConfig(kubeconfig)
		if err := errors.Join(err, configErr); err != nil {
			return err
		}
		_, err = kubernetes.NewForConfigOrDie(config).CoreV1().Nodes().List(t.Context(), metav1.ListOptions{})
		return err
	}
	if err := request(w.pairs[credentials.ClusterCA].WithSuccessor(next)); err != nil {
		t.Errorf("a cross-signed certificate: %v", err)
	}
	w.pairs[credentials.ClusterCA] = next
	if err := w.start("b", kubeadm.JoinControlPlane, "v1.37.1", token, allComponents...); err != nil {
		t.Fatal(err)
	}
	if err := request(next); err != nil {
		t.Errorf("the new authority: %v", err)
	}
	if err := old.List(t.Context(), &corev1.ConfigMapList{}); !apierrors.IsUnauthorized(err) {
		t.Errorf("the old certificate: %v, want Unauthorized", err)
	}
}
