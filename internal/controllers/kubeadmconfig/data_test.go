// SPDX-License-Identifier: Apache-2.0

package kubeadmconfig

import (
	"encoding/base64"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// joiningWorker returns a worker of an initialized cluster that is about to join.
func joiningWorker() Snapshot {
	yes := true
	s := Snapshot{
		Now:    time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC),
		Config: &bootstrapv1.KubeadmConfig{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "worker", UID: "config-uid"}},
		Owner:  &Owner{Kind: "Machine", Name: "worker"},
		Machine: &clusterv1.Machine{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "worker", UID: "machine-uid"},
			Spec:       clusterv1.MachineSpec{ClusterName: "demo", Version: "v1.37.1"},
		},
		Cluster: &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo", UID: "cluster-uid"}},
		Certificates: map[credentials.Purpose]Certificate{
			credentials.ClusterCA: {Pair: credentials.Pair{Cert: []byte("ca")}, Hashes: []string{"sha256:" + strings.Repeat("ab", 32)}},
		},
	}
	s.Cluster.Spec.ControlPlaneEndpoint = clusterv1.APIEndpoint{Host: "192.0.2.1", Port: 6443}
	s.Cluster.Status.Initialization = clusterv1.ClusterInitializationStatus{InfrastructureProvisioned: &yes, ControlPlaneInitialized: &yes}
	return s
}

// secretValue decodes a value in the Secret that an action writes.
func secretValue(t *testing.T, action plan.Action, key string) string {
	t.Helper()
	var object *unstructured.Unstructured
	switch action := action.(type) {
	case plan.Create:
		object = action.Object
	case plan.Apply:
		object = action.Object
	default:
		t.Fatalf("%s writes no data", action)
	}
	text, _, err := unstructured.NestedString(object.Object, "data", key)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func lastAction(t *testing.T, decided plan.Plan[bootstrapv1.KubeadmConfigStatus]) plan.Action {
	t.Helper()
	if len(decided.Actions) == 0 {
		t.Fatalf("the plan has no action: %s", decided.Outcome)
	}
	return decided.Actions[len(decided.Actions)-1]
}

// storedSecret returns the Secret that an action writes, as the API server would return it.
func storedSecret(t *testing.T, action plan.Action) *corev1.Secret {
	t.Helper()
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: action.Target().Namespace, Name: action.Target().Name, UID: "made"}, Data: map[string][]byte{}}
	for _, key := range []string{"token-id", "token-secret", "expiration", "description", dataKey} {
		if text := secretValue(t, action, key); text != "" {
			secret.Data[key] = []byte(text)
		}
	}
	if made, ok := action.(plan.Create); ok {
		secret.Annotations = made.Object.GetAnnotations()
	}
	yes := true
	secret.OwnerReferences = []metav1.OwnerReference{{Kind: kind.Kind, UID: "config-uid", Controller: &yes}}
	return secret
}

// A worker gets a token and its data; an expired token is created again; the token is deleted after the
// join.
func TestJoinTokenLifecycle(t *testing.T) {
	s := joiningWorker()
	s.Token = plan.KnownValue[*corev1.Secret](nil, s.Now)
	s.FreshTokenSecret = "0123456789abcdef"
	made := lastAction(t, Plan(s))
	if made.Target().Cluster.Name != "demo" {
		t.Fatalf("the token is created in %s", made.Target())
	}
	token := storedSecret(t, made)
	if got, want := string(token.Data["expiration"]), "2026-01-02T03:19:05Z"; got != want {
		t.Errorf("the token expires at %s, not %s", got, want)
	}

	// A second attempt generates another secret, and the stored token counts.
	s.Token, s.FreshTokenSecret = plan.KnownValue(token, s.Now), "fedcba9876543210"
	data := storedSecret(t, lastAction(t, Plan(s)))
	value := tokenID(s.Config) + ".0123456789abcdef"
	for _, part := range []string{"kubeadm join", value, "sha256:" + strings.Repeat("ab", 32), "192.0.2.1:6443", "node.cluster.x-k8s.io/uninitialized"} {
		if !strings.Contains(string(data.Data[dataKey]), part) {
			t.Errorf("the bootstrap data lacks %q:\n%s", part, data.Data[dataKey])
		}
	}

	// The token expired and was deleted. The new one has the same secret.
	s.DataSecret, s.Token = data, plan.KnownValue[*corev1.Secret](nil, s.Now)
	if got := secretValue(t, lastAction(t, Plan(s)), "token-secret"); got != "0123456789abcdef" {
		t.Errorf("the new token has secret %s, which the host does not know", got)
	}

	// A user replaced the token by one with another secret. The data is rendered again.
	other := token.DeepCopy()
	other.Data["token-secret"] = []byte("aaaaaaaaaaaaaaaa")
	s.Token = plan.KnownValue(other, s.Now)
	if got := secretValue(t, lastAction(t, Plan(s)), dataKey); !strings.Contains(got, tokenID(s.Config)+".aaaaaaaaaaaaaaaa") {
		t.Errorf("the bootstrap data does not contain the new token:\n%s", got)
	}

	s.Token = plan.KnownValue(token, s.Now)
	s.Machine.Status.NodeRef.Name = "worker"
	if removed := lastAction(t, Plan(s)); removed.Verb() != "delete" || removed.Target().UID != "made" {
		t.Errorf("the Machine has a Node and the plan is to %s", removed)
	}
}

func TestContainsText(t *testing.T) {
	encoded := "content: \"" + base64.StdEncoding.EncodeToString([]byte("token: abc.def")) + "\"\n"
	for name, test := range map[string]struct {
		data string
		want bool
	}{
		"plain":   {"token: abc.def\n", true},
		"encoded": {encoded, true},
		"absent":  {"token: abc.xyz\n", false},
		"empty":   {"", false},
	} {
		t.Run(name, func(t *testing.T) {
			if got := containsText([]byte(test.data), "abc.def"); got != test.want {
				t.Errorf("holdsText = %v", got)
			}
		})
	}
}

func TestCanInitialize(t *testing.T) {
	cluster := bootstrapv1.ClusterConfiguration{CertificatesDir: "/pki"}
	initial := bootstrapv1.InitConfiguration{SkipPhases: []string{"addon"}}
	join := bootstrapv1.JoinConfiguration{SkipPhases: []string{"x"}}
	joinAsControlPlane := bootstrapv1.JoinConfiguration{ControlPlane: &bootstrapv1.JoinControlPlane{}}
	for name, test := range map[string]struct {
		spec bootstrapv1.KubeadmConfigSpec
		want bool
	}{
		"empty":                  {bootstrapv1.KubeadmConfigSpec{}, true},
		"init":                   {bootstrapv1.KubeadmConfigSpec{InitConfiguration: initial}, true},
		"cluster":                {bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: cluster}, true},
		"only joinConfiguration": {bootstrapv1.KubeadmConfigSpec{JoinConfiguration: join}, false},
		"all three":              {bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: cluster, InitConfiguration: initial, JoinConfiguration: joinAsControlPlane}, true},
		"control-plane join with clusterConfiguration": {bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: cluster, JoinConfiguration: joinAsControlPlane}, false},
		"worker join with clusterConfiguration":        {bootstrapv1.KubeadmConfigSpec{ClusterConfiguration: cluster, JoinConfiguration: join}, true},
	} {
		t.Run(name, func(t *testing.T) {
			if got := canInitialize(test.spec); got != test.want {
				t.Errorf("mayInitialize = %v", got)
			}
		})
	}
}

// Without a token in its configuration, kubeadm init creates one that is valid for a day.
func TestInitTokenIsShortLived(t *testing.T) {
	s := joiningWorker()
	s.FreshTokenSecret = "0123456789abcdef"
	token := shortLivedToken(s)
	pair := Certificate{Pair: credentials.Pair{Cert: []byte("cert"), Key: []byte("key")}}
	s.Certificates = map[credentials.Purpose]Certificate{}
	for _, purpose := range credentials.Purposes() {
		s.Certificates[purpose] = pair
	}
	decided := createDataSecret(s, bootstrap.Init, token)
	if len(decided.Actions) != 1 {
		t.Fatalf("the decision is %s with %d actions", decided.Outcome, len(decided.Actions))
	}
	data := secretValue(t, decided.Actions[0], dataKey)
	for _, want := range []string{token.Value(), `ttl: "1m0s"`} {
		if !strings.Contains(data, want) {
			t.Errorf("the bootstrap data lacks %q:\n%s", want, data)
		}
	}
	s.Config.Spec.InitConfiguration.BootstrapTokens = []bootstrapv1.BootstrapToken{{}}
	if got := shortLivedToken(s); got != (credentials.Token{}) {
		t.Errorf("beside the user's tokens there is another one, %s", got.ID)
	}
}
