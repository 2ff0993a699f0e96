// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// Keys are generated only for missing Secrets.
func TestKeysGeneratedOnlyWhenMissing(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	if s := mustObserve(t, fakeReader{Reader: newFakeClient(t, controlPlane, cluster, template)}); len(s.FreshPairs) != 4 || s.FreshKubeconfig != nil {
		t.Errorf("without Secrets: %d generated pairs, kubeconfig %t; want 4 and none", len(s.FreshPairs), s.FreshKubeconfig != nil)
	}

	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template)
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)})
	if len(s.FreshPairs) != 0 {
		t.Errorf("with all Secrets %d pairs are generated", len(s.FreshPairs))
	}
	if s.FreshKubeconfig != nil {
		t.Error("a key for the kubeconfig was generated before the first Machine, which has to wait for it")
	}
	if created := Plan(s).Actions; len(created) != 1 || created[0].Target().Kind != "Machine" {
		t.Errorf("the plan is %v, and does not create a Machine", created)
	}

	// While the infrastructure is being provisioned, there is time for the kubeconfig.
	no := false
	cluster.Status.Initialization.InfrastructureProvisioned = &no
	there = append(certificateSecrets(t, controlPlane), controlPlane, cluster, template)
	s = mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)})
	parsed, err := credentials.ParseKubeconfig(s.FreshKubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	if parsed.Server != "https://192.0.2.1:6443" {
		t.Errorf("the kubeconfig is for %s", parsed.Server)
	}

	// A stored kubeconfig is kept until the endpoint changes.
	stored := credentials.KubeconfigSecret("default", "demo", s.FreshKubeconfig)
	stored.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, controlPlane, true)}
	ca := there[0]
	if s = mustObserve(t, fakeReader{Reader: newFakeClient(t, append(there, stored)...)}); s.FreshKubeconfig != nil || !s.Kubeconfig.Managed {
		t.Errorf("with a stored kubeconfig: generated %t, managed %t", s.FreshKubeconfig != nil, s.Kubeconfig.Managed)
	}
	cluster.Spec.ControlPlaneEndpoint.Host = "192.0.2.2"
	if s = mustObserve(t, fakeReader{Reader: newFakeClient(t, append(there, stored)...)}); s.FreshKubeconfig == nil || s.Kubeconfig.RenewalReason == "" {
		t.Errorf("after a change of the endpoint: generated %t, renewal %q (authority %s)", s.FreshKubeconfig != nil, s.Kubeconfig.RenewalReason, ca.GetName())
	}
}

// A user who restores the CA from a machine finds several files with the name ca.crt.
func TestWrongAuthorityKeepsTheKubeconfig(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	cluster.Status.Initialization.InfrastructureProvisioned = new(false)
	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template)
	stored := credentials.KubeconfigSecret("default", "demo", mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)}).FreshKubeconfig)
	stored.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, controlPlane, true)}
	controlPlane.Status.Initialization.ControlPlaneInitialized = new(true)
	for _, action := range Plan(mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)})).Actions { // it notes the initialization
		controlPlane.Annotations = action.(plan.Apply).Object.GetAnnotations()
	}
	right, err := credentials.PairFromSecret(there[0].(*corev1.Secret), credentials.ClusterCA, testTime)
	other, errOther := credentials.NewPair(credentials.ClusterCA, credentials.ECDSAP256, 0, testTime, rand.Reader)
	if err != nil || errOther != nil {
		t.Fatal(err, errOther)
	}
	for name, c := range map[string]struct {
		ca      credentials.Pair
		probe   metav1.ConditionStatus
		blocked bool
	}{
		"wrong file":              {other, metav1.ConditionTrue, true},
		"changed on the machines": {other, metav1.ConditionFalse, false},
		"rotation":                {right.WithSuccessor(other).Advance(), metav1.ConditionTrue, false},
	} {
		cluster.Status.Conditions = []metav1.Condition{{Type: clusterv1.RemoteConnectionProbeCondition, Status: c.probe}}
		there[0] = credentials.PairSecret("default", "demo", credentials.ClusterCA, c.ca)
		s := mustObserve(t, fakeReader{Reader: newFakeClient(t, append(there, stored)...)})
		outcome := Plan(s).Outcome
		blocked := outcome.Kind == plan.Blocked && outcome.Reason == "InvalidCertificate" && outcome.Awaited.Name == "demo-ca"
		if blocked != c.blocked || (s.FreshKubeconfig == nil) != c.blocked {
			t.Errorf("%s: the outcome is %s, and a kubeconfig is generated: %t", name, outcome, s.FreshKubeconfig != nil)
		}
	}
}

// A kubeconfig that lost its owner, as when its control plane was deleted without its dependents, is
// renewed with an owner. A user's kubeconfig stays.
func TestKubeconfigWithoutOwner(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	no := false
	cluster.Status.Initialization.InfrastructureProvisioned = &no
	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template)
	stored := credentials.KubeconfigSecret("default", "demo", mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)}).FreshKubeconfig)
	for manager, ours := range map[string]bool{"kubectl-create": false, plan.FieldManager(name): true} {
		stored.ManagedFields = []metav1.ManagedFieldsEntry{{
			Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "v1", FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:data":{"f:value":{}}}`),
		}}
		s := mustObserve(t, fakeReader{Reader: newFakeClient(t, append(there, stored.DeepCopy())...)})
		if s.Kubeconfig.Managed != ours || (s.FreshKubeconfig != nil) != ours {
			t.Errorf("created by %s: managed %t, generated %t, renewal %q", manager, s.Kubeconfig.Managed, s.FreshKubeconfig != nil, s.Kubeconfig.RenewalReason)
		}
	}
}

// While the user has to supply a pair, keys for the others would be discarded after each reconcile.
func TestNoKeysWhileUserPairMissing(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.Etcd.External.Endpoints = []string{"https://192.0.2.9:2379"}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, controlPlane, cluster, template)})
	if outcome := Plan(s).Outcome; len(s.FreshPairs) != 0 || outcome.Reason != "CertificateMissing" || !strings.Contains(outcome.Message, "demo-etcd does not exist; create it") {
		t.Errorf("%d generated pairs, and the outcome is %s", len(s.FreshPairs), outcome)
	}
	pair, err := credentials.NewPair(credentials.EtcdCA, credentials.ECDSAP256, 0, testTime, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	there := []client.Object{controlPlane, cluster, template}
	for _, purpose := range []credentials.Purpose{credentials.EtcdCA, credentials.APIServerEtcdClient} {
		there = append(there, credentials.PairSecret("default", "demo", purpose, pair))
	}
	if s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)}); len(s.FreshPairs) != 3 {
		t.Errorf("with the user's pairs there are %d generated pairs (%s), want 3", len(s.FreshPairs), Plan(s).Outcome)
	}
}

// A Secret that this controller created and that lost its owner differs from a user's Secret.
func TestSecretsWithoutOwner(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	there := certificateSecrets(t, controlPlane)
	for i, object := range there {
		object.SetOwnerReferences(nil)
		object.SetUID(types.UID(object.GetName() + "-uid"))
		manager := []string{"kubectl-create", plan.FieldManager(name)}[i%2]
		object.SetManagedFields([]metav1.ManagedFieldsEntry{{
			Manager: manager, Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "v1", FieldsType: "FieldsV1",
			FieldsV1: metav1.NewFieldsV1(`{"f:data":{"f:tls.crt":{},"f:tls.key":{}}}`),
		}})
	}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, append(there, controlPlane, cluster, template)...)})
	got := map[credentials.Purpose]types.UID{}
	for purpose, certificate := range s.Certificates {
		if certificate.OrphanedUID != "" {
			got[purpose] = certificate.OrphanedUID
		}
	}
	want := map[credentials.Purpose]types.UID{credentials.EtcdCA: "demo-etcd-uid", credentials.ServiceAccount: "demo-sa-uid"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("orphaned Secrets (-want +got):\n%s", diff)
	}
}

// Secrets of an earlier control plane are not used, even if it had another name.
func TestStaleSecrets(t *testing.T) {
	for _, name := range []string{"cp", "demo-control-plane"} {
		controlPlane, cluster, template := newTestObjects()
		earlier := controlPlane.DeepCopy()
		earlier.Name, earlier.UID = name, "earlier"
		kubeconfig := credentials.KubeconfigSecret("default", "demo", []byte("whatever"))
		kubeconfig.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(kind, earlier, true)}
		s := mustObserve(t, fakeReader{Reader: newFakeClient(t, append(certificateSecrets(t, earlier), controlPlane, cluster, template, kubeconfig)...)})
		got := Plan(s)
		if got.Outcome.Reason != "WaitingForOldCertificates" || len(s.FreshPairs) != 0 || got.Recheck.IsZero() {
			t.Errorf("%s: the outcome is %s with %d generated pairs, recheck %s", name, got.Outcome, len(s.FreshPairs), got.Recheck)
		}
		if s.Kubeconfig.StaleOwner == "" {
			t.Errorf("%s: the kubeconfig of the earlier control plane is %+v", name, s.Kubeconfig)
		}
	}
}

// Secrets of the user are used as they are.
func TestUserSecrets(t *testing.T) {
	controlPlane, cluster, template := newTestObjects()
	there := append(certificateSecrets(t, controlPlane), controlPlane, cluster, template)
	for _, object := range there[:4] {
		object.SetOwnerReferences(nil)
	}
	s := mustObserve(t, fakeReader{Reader: newFakeClient(t, there...)})
	for purpose, certificate := range s.Certificates {
		if certificate != (Certificate{Expires: certificate.Expires}) {
			t.Errorf("the user's %s is %+v", purpose, certificate)
		}
	}
}

// The controller of Clusters stops renewing its kubeconfig when the Cluster gets a control plane object.
func TestSecretsOfStandaloneMachines(t *testing.T) {
	for creator, adopted := range map[string]bool{"kubectl-create": false, plan.FieldManager("kubeadmconfig"): true, plan.FieldManager("cluster"): true} {
		controlPlane, cluster, template := newTestObjects()
		there := append(certificateSecrets(t, controlPlane), credentials.KubeconfigSecret("default", "demo", nil))
		for _, secret := range there {
			secret.SetUID("uid")
			secret.SetOwnerReferences([]metav1.OwnerReference{*plan.OwnerReference(clusterKind, cluster, false)})
			secret.SetManagedFields([]metav1.ManagedFieldsEntry{{
				Manager: creator, Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "v1", FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:data":{}}`),
			}})
		}
		s := mustObserve(t, fakeReader{Reader: newFakeClient(t, append(there, controlPlane, cluster, template)...)})
		if outcome := Plan(s).Outcome; (outcome.Reason == "AdoptingCertificates") != adopted || s.Kubeconfig.Managed != adopted {
			t.Errorf("created by %s: the outcome is %s, and the kubeconfig %+v", creator, outcome, s.Kubeconfig)
		}
	}
}
