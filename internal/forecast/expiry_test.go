// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

const day = 24 * time.Hour

// expiredCertificates names the certificates of the demo cluster that have expired: clients cannot connect then.
func (s *Simulator) expiredCertificates(t *testing.T) []string {
	t.Helper()
	var expired []string
	for _, node := range s.clusters[demoKey].store.All(nodeKind.GroupKind()) {
		if _, controlPlane := node.GetLabels()["node-role.kubernetes.io/control-plane"]; !controlPlane {
			continue
		}
		if expiry, err := (workloadConnections{s}).CertificateExpiry(t.Context(), demoKey, node.GetName()); err != nil || !s.Now().Before(expiry) {
			expired = append(expired, node.GetName())
		}
	}
	for _, secret := range apistore.TypedObjects[corev1.Secret](s.Store, secretKind) {
		if secret.Name != credentials.KubeconfigSecretName(demoKey.Name) {
			continue
		}
		kubeconfig, err := credentials.ParseKubeconfig(secret.Data[credentials.KubeconfigKey])
		if err != nil || !s.Now().Before(kubeconfig.ClientCertificate.NotAfter) {
			expired = append(expired, "kubeconfig")
		}
	}
	return expired
}

func (s *Simulator) certificatesExpiring(t *testing.T) metav1.Condition {
	t.Helper()
	controlPlane := apistore.TypedObjects[controlplanev1.KubeadmControlPlane](s.Store, controlplanev1.GroupVersion.WithKind("KubeadmControlPlane"))[0]
	condition := conditions.Find(controlPlane.Status.Conditions, clusterv1.CertificatesExpiringCondition)
	if condition == nil {
		t.Fatalf("at %s the control plane has no condition %s", s.Now(), clusterv1.CertificatesExpiringCondition)
	}
	return *condition
}

// A cluster whose control plane renews its certificates by rollouts serves its API after a year, without a warning.
func TestCertificatesAreRenewed(t *testing.T) {
	s := demoSimulator(t)
	s.forceApply(t, "{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, metadata: {namespace: default, name: demo-control-plane}, spec: {rollout: {before: {certificatesExpiryDays: 21}}}}")
	s.run(t)
	first := s.clusters[demoKey].members.Voters()
	scheduled := false
	for end := s.Now().Add(certificateValidity + 30*day); s.Now().Before(end); s.now = s.now.Add(7 * day) {
		s.run(t)
		if expired := s.expiredCertificates(t); len(expired) > 0 {
			t.Fatalf("at %s these have expired: %v", s.Now(), expired)
		}
		condition := s.certificatesExpiring(t)
		scheduled = scheduled || condition.Reason == clusterv1.RenewalScheduledReason
		if condition.Status != metav1.ConditionFalse {
			t.Fatalf("at %s: %s", s.Now(), condition.Message)
		}
	}
	voters := s.clusters[demoKey].members.Voters()
	if !scheduled || len(voters) != len(first) || voters[0].ID == first[0].ID {
		t.Errorf("renewal announced: %t; etcd members before %v, after %v", scheduled, first, voters)
	}
}

// Without rollouts, a warning begins 30 days before the certificates expire. The step that it names ends it.
func TestCertificatesExpireWithoutRollouts(t *testing.T) {
	s := demoSimulator(t)
	s.forceApply(t, "{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, metadata: {namespace: default, name: demo-control-plane}, spec: {rollout: {before: {certificatesExpiryDays: 0}}}}")
	s.run(t)
	created := s.Now()
	s.now = s.now.Add(certificateValidity - 35*day)
	s.run(t)
	for s.certificatesExpiring(t).Status != metav1.ConditionTrue {
		s.now = s.now.Add(day)
		s.run(t)
		if s.Now().Sub(created) > certificateValidity {
			t.Fatal("the certificates expired without a warning")
		}
	}
	warning := s.certificatesExpiring(t)
	if left := certificateValidity - s.Now().Sub(created); left < 28*day || left > 31*day {
		t.Errorf("the warning begins %s before the expiry", left)
	}
	if !strings.Contains(warning.Message, "slipway rollout restart kubeadmcontrolplane/demo-control-plane -n default") {
		t.Errorf("the warning names no next step: %s", warning.Message)
	}
	s.forceApply(t, "{apiVersion: controlplane.cluster.x-k8s.io/v1beta2, kind: KubeadmControlPlane, metadata: {namespace: default, name: demo-control-plane}, spec: {rollout: {after: "+s.Now().UTC().Format(time.RFC3339)+"}}}")
	s.run(t)
	if after := s.certificatesExpiring(t); after.Status != metav1.ConditionFalse || after.Reason != clusterv1.NotExpiringReason {
		t.Errorf("after the rollout the condition is still %s (%s): %s", after.Status, after.Reason, after.Message)
	}
}
