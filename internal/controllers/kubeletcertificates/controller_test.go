// SPDX-License-Identifier: Apache-2.0

package kubeletcertificates

import (
	"crypto/ed25519"
	"crypto/x509/pkix"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	certificatesv1 "k8s.io/api/certificates/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	certutil "k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

var demo = engine.Key{Namespace: "default", Name: "demo"}

func objects() (*clusterv1.Cluster, *clusterv1.Machine) {
	meta := metav1.ObjectMeta{Namespace: demo.Namespace, Name: demo.Name, UID: "uid"}
	machine := &clusterv1.Machine{ObjectMeta: meta, Spec: clusterv1.MachineSpec{ClusterName: demo.Name, ProviderID: "docker:////a"}}
	machine.Status.NodeRef.Name, machine.Status.Addresses = "a", clusterv1.MachineAddresses{{Address: "own"}}
	return &clusterv1.Cluster{ObjectMeta: meta}, machine
}

// requestFor returns a request of the Node a, named after its host name.
func requestFor(host string) *certificatesv1.CertificateSigningRequest {
	subject := &pkix.Name{CommonName: "system:node:a", Organization: []string{"system:nodes"}}
	encoded, _ := certutil.MakeCSR(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), subject, []string{host}, nil)
	return &certificatesv1.CertificateSigningRequest{ObjectMeta: metav1.ObjectMeta{Name: host}, Spec: certificatesv1.CertificateSigningRequestSpec{
		Request: encoded, SignerName: certificatesv1.KubeletServingSignerName, Username: subject.CommonName, Groups: subject.Organization,
		Usages: []certificatesv1.KeyUsage{"digital signature", "server auth"},
	}}
}

func TestWarnsAfterTheQuietPeriod(t *testing.T) {
	cluster, machine := objects()
	s, foreign := Snapshot{Now: time.Unix(1e9, 0), Cluster: cluster, Machines: []clusterv1.Machine{*machine}}, requestFor("foreign")
	foreign.CreationTimestamp.Time, s.Requests.Value = s.Now, append(s.Requests.Value, foreign)
	early := Plan(s)
	s.Now, s.Requests.Value = early.Recheck, append(s.Requests.Value, slices.Repeat([]*certificatesv1.CertificateSigningRequest{requestFor("own")}, 1000)...)
	late, want := Plan(s), `CertificateSigningRequest foreign is not approved: the provider does not report "foreign" for Machine demo`
	if early.Warning.Message != "" || len(early.Actions) > 0 || late.Warning.Message != want || len(late.Actions) != maxApprovals {
		t.Errorf("early: %+v\nlate: %+v", early, late)
	}
}

func TestApprovesOnAServer(t *testing.T) {
	ok := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	server, scheme, ctx := servers.StartBare(t), runtime.NewScheme(), t.Context()
	ok(errors.Join(corev1.AddToScheme(scheme), clusterv1.AddToScheme(scheme), controlplanev1.AddToScheme(scheme)))
	cluster, machine := objects()
	secret := &corev1.Secret{Data: map[string][]byte{"value": server.Kubeconfig(t, server.Address())}}
	secret.Namespace, secret.Name = demo.Namespace, "demo-kubeconfig"
	management := fake.NewClientBuilder().WithScheme(scheme).WithObjects(cluster, machine, secret).Build()
	connections := workload.New(workload.Options{Secrets: management})
	defer connections.Forget(demo)
	options := engine.StepperOptions{Scheme: scheme, Cache: management, APIReader: management, Writer: management, Workloads: connections, Now: time.Now}
	stepper, config := engine.NewStepper(options, Controller()), server.Config()
	config.Impersonate = rest.ImpersonationConfig{UserName: "system:node:a", Groups: []string{"system:nodes", "system:masters"}}
	requests := kubernetes.NewForConfigOrDie(config).CertificatesV1().CertificateSigningRequests()
	for _, host := range []string{"own", "foreign"} {
		_, err := requests.Create(ctx, requestFor(host), metav1.CreateOptions{})
		ok(err)
	}
	awaitPending := func(count int) {
		eventually.NoError(t, "the watch shows the requests", func() error {
			if pending, err := connections.PendingServingRequests(demo); len(pending) != count || pending[0].Name != "foreign" {
				return errors.Join(err, fmt.Errorf("%d are pending", len(pending)))
			}
			return nil
		})
	}
	awaitPending(2)
	for i, annotations := range []map[string]string{
		{addons.SelectionAnnotation: "storage"},
		{addons.SelectionAnnotation: "metrics", clusterv1.PausedAnnotation: ""},
		{kubeletserving.ApprovalAnnotation: "true"},
	} {
		cluster.Annotations = annotations
		ok(management.Update(ctx, cluster))
		if result, err := stepper.Reconcile(ctx, demo); err != nil || (len(result.Applied) == 1) != (i == 2) {
			t.Fatalf("%v: %v, %v, %+v\n%s", annotations, err, result.Violations, result.Failure, result.Text)
		}
	}
	awaitPending(1)
	own, err := requests.Get(ctx, "own", metav1.GetOptions{})
	if ok(err); own.Status.Conditions[0].Type != certificatesv1.CertificateApproved {
		t.Errorf("conditions: %v", own.Status.Conditions)
	}
}
