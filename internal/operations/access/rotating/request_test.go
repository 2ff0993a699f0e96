// SPDX-License-Identifier: Apache-2.0

package rotating

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

type rotationObjects struct {
	cluster      *clusterv1.Cluster
	controlPlane *controlplanev1.KubeadmControlPlane
	template     *bootstrapv1.KubeadmConfigTemplate
	secrets      []*corev1.Secret
}

var rotatedKey = client.ObjectKey{Namespace: "team", Name: "demo"}

func rotationManagement(t *testing.T, change func(*rotationObjects)) client.WithWatch {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: "team", Name: "demo"}
	o := rotationObjects{
		cluster: &clusterv1.Cluster{ObjectMeta: meta}, controlPlane: &controlplanev1.KubeadmControlPlane{ObjectMeta: meta}, template: &bootstrapv1.KubeadmConfigTemplate{ObjectMeta: meta},
	}
	o.cluster.Spec.ControlPlaneRef = clusterv1.ContractVersionedObjectReference{APIGroup: controlplanev1.GroupVersion.Group, Kind: "KubeadmControlPlane", Name: "demo"}
	o.cluster.Status.Initialization.ControlPlaneInitialized = new(true)
	o.controlPlane.Spec.Version = "v1.37.1"
	workers := &clusterv1.MachineDeployment{ObjectMeta: meta, Spec: clusterv1.MachineDeploymentSpec{ClusterName: "demo"}}
	workers.Spec.Template.Spec.Bootstrap.ConfigRef = clusterv1.ContractVersionedObjectReference{APIGroup: bootstrapv1.GroupVersion.Group, Kind: "KubeadmConfigTemplate", Name: "demo"}
	for _, purpose := range credentials.Purposes() {
		pair, err := credentials.NewPair(purpose, credentials.ECDSAP256, 0, time.Now(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		o.secrets = append(o.secrets, credentials.PairSecret("team", "demo", purpose, pair))
	}
	change(&o)
	known := runtime.NewScheme()
	if err := errors.Join(corev1.AddToScheme(known), clusterv1.AddToScheme(known), bootstrapv1.AddToScheme(known), controlplanev1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	builder := fake.NewClientBuilder().WithScheme(known).WithObjects(o.cluster, o.controlPlane, o.template, workers)
	for _, secret := range o.secrets {
		builder.WithObjects(secret)
	}
	return builder.Build()
}

func TestRotationRefusals(t *testing.T) {
	config := func(o *rotationObjects) *bootstrapv1.KubeadmConfigSpec { return &o.controlPlane.Spec.KubeadmConfigSpec }
	for want, change := range map[string]func(*rotationObjects){
		"resume it first":              func(o *rotationObjects) { o.cluster.Spec.Paused = new(true) },
		"not initialized":              func(o *rotationObjects) { o.cluster.Status = clusterv1.ClusterStatus{} },
		"names no KubeadmControlPlane": func(o *rotationObjects) { o.cluster.Spec.ControlPlaneRef.Kind = "Hosted" },
		"the CA is external":           func(o *rotationObjects) { delete(o.secrets[0].Data, credentials.KeyKey) },
		"demo-ca does not exist":       func(o *rotationObjects) { o.secrets = o.secrets[1:] },
		"may not change":               func(o *rotationObjects) { o.secrets[1].Type = corev1.SecretTypeTLS },
		"upgrade to Kubernetes v1.33":  func(o *rotationObjects) { o.controlPlane.Spec.Version = "v1.32.4" },
		"is invalid; remove it": func(o *rotationObjects) {
			o.cluster.Annotations = map[string]string{clusterv1.AuthorityRotationAnnotation: `{"step":5000}`}
		},
		"your kubeconfig": func(o *rotationObjects) {
			o.secrets = append(o.secrets, credentials.KubeconfigSecret("team", "demo", nil))
		},
		"external etcd": func(o *rotationObjects) {
			config(o).ClusterConfiguration.Etcd.External.Endpoints = []string{"https://etcd.invalid"}
		},
		"sets client-ca-file": func(o *rotationObjects) {
			config(o).ClusterConfiguration.APIServer.ExtraArgs = []bootstrapv1.Arg{{Name: "client-ca-file"}}
		},
		"writes /etc/kubernetes/pki/ca.crt": func(o *rotationObjects) { config(o).Files = []bootstrapv1.File{{Path: "/etc/kubernetes/pki/ca.crt"}} },
		"KubeadmConfigTemplate demo sets": func(o *rotationObjects) {
			o.template.Spec.Template.Spec.JoinConfiguration.Discovery.BootstrapToken.CACertHashes = []string{"sha256:0"}
		},
	} {
		if _, _, err := Request(t.Context(), rotationManagement(t, change), rotatedKey, time.Now(), false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("the error is %v, want %q", err, want)
		}
	}
}

func TestRotationIsRequestedOnce(t *testing.T) {
	m := rotationManagement(t, func(*rotationObjects) {})
	var requests []string
	for i, call := range []struct{ dryRun, starts bool }{{true, true}, {false, true}, {false, false}} {
		request, started, err := Request(t.Context(), m, rotatedKey, time.Now().Add(time.Duration(i)*time.Second), call.dryRun)
		if err != nil || started != call.starts {
			t.Fatalf("call %d: started %t, error %v", i, started, err)
		}
		requests = append(requests, request)
	}
	if requests[1] != requests[2] {
		t.Errorf("the repeated command waits for another request: %v", requests)
	}
}

func TestRotationSteps(t *testing.T) {
	for progress, firstOpen := range map[string]int{`{"request":"earlier"}`: 0, `{"request":"now","step":3}`: 2, `{"request":"now"}`: -1} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{clusterv1.AuthorityRotationAnnotation: progress}}}
		if got := slices.IndexFunc(Steps(cluster, "now"), func(s diagnosis.Step) bool { return !s.Done }); got != firstOpen {
			t.Errorf("%s: the first open step has the index %d, want %d", progress, got, firstOpen)
		}
	}
}

func TestConcurrentRequestIsFollowed(t *testing.T) {
	var first string
	racing := interceptor.NewClient(rotationManagement(t, func(*rotationObjects) {}), interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption) error {
			first, _, _ = Request(ctx, c, rotatedKey, time.Now().Add(time.Second), false)
			return c.Patch(ctx, object, patch, options...)
		},
	})
	if request, started, err := Request(t.Context(), racing, rotatedKey, time.Now(), false); err != nil || started || request != first {
		t.Errorf("got request %q, started %t, error %v; want to follow %q", request, started, err, first)
	}
}
