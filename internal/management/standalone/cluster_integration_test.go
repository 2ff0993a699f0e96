// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/management/standalone/localetcd"
	"github.com/slipway-project/slipway/internal/management/standalone/supervisor"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/homes"
	"github.com/slipway-project/slipway/test/programs"
)

func startCluster(t *testing.T, options Options) *ManagementCluster {
	t.Helper()
	options.BinariesDir = programs.Binaries(t)
	if options.Log.GetSink() == nil {
		options.Log = logr.Discard()
	}
	began := time.Now()
	m, err := Start(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := m.Stop(context.Background()); err != nil {
			t.Error(err)
		}
	})
	t.Logf("started in %s", time.Since(began).Round(time.Millisecond))
	return m
}

// startError starts the data directory of m again, which has to fail.
func startError(t *testing.T, m *ManagementCluster) error {
	t.Helper()
	started, err := Start(t.Context(), Options{Home: string(m.home), BinariesDir: programs.Binaries(t)})
	if err == nil {
		t.Fatal("the start succeeded", started.Stop(t.Context()))
	}
	return err
}

// keepFile returns the content of a file, and writes it back when the test ends.
func keepFile(t *testing.T, path string) []byte {
	t.Helper()
	intact, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.WriteFile(path, intact, 0o600); err != nil {
			t.Error(err)
		}
	})
	return intact
}

func clientOf(t *testing.T, m *ManagementCluster) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	if err := errors.Join(clientgoscheme.AddToScheme(scheme), apiextensionsv1.AddToScheme(scheme)); err != nil {
		t.Fatal(err)
	}
	c, err := client.New(m.AdminConfig(), client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func kubectl(t *testing.T, m *ManagementCluster, arguments ...string) string {
	t.Helper()
	output, err := tryKubectl(t, m, arguments...)
	if err != nil {
		t.Fatalf("kubectl %v: %v\n%s", arguments, err, output)
	}
	return output
}

func tryKubectl(t *testing.T, m *ManagementCluster, arguments ...string) (string, error) {
	t.Helper()
	command := exec.Command(filepath.Join(programs.Binaries(t), "kubectl"), append([]string{"--kubeconfig", m.KubeconfigPath()}, arguments...)...)
	command.Args[0] = "kubectl"
	output, err := command.CombinedOutput()
	return string(output), err
}

func secret(name string) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, StringData: map[string]string{"word": "open-sesame"}}
}

func widgets(stored string) *apiextensionsv1.CustomResourceDefinition {
	return kindLike("test.slipway.dev", "widgets", "Widget", stored)
}

func kindLike(group, plural, kind, stored string) *apiextensionsv1.CustomResourceDefinition {
	preserve := true
	return &apiextensionsv1.CustomResourceDefinition{
		ObjectMeta: metav1.ObjectMeta{Name: plural + "." + group},
		Spec: apiextensionsv1.CustomResourceDefinitionSpec{
			Group: group, Scope: apiextensionsv1.NamespaceScoped,
			Names: apiextensionsv1.CustomResourceDefinitionNames{Plural: plural, Singular: strings.ToLower(kind), Kind: kind, ListKind: kind + "List"},
			Versions: []apiextensionsv1.CustomResourceDefinitionVersion{{Name: stored, Served: true, Storage: true,
				Schema: &apiextensionsv1.CustomResourceValidation{OpenAPIV3Schema: &apiextensionsv1.JSONSchemaProps{Type: "object", XPreserveUnknownFields: &preserve}}}},
		},
	}
}

func testRunningCluster(t *testing.T, m *ManagementCluster) {
	home := string(m.home)
	if out := kubectl(t, m, "get", "namespaces", "-o", "name"); !strings.Contains(out, "namespace/kube-system") {
		t.Errorf("kubectl get namespaces: %s", out)
	}
	assertEncrypted(t, m, "/registry/secrets/default/kept")
	assertAnonymousSeesHealthOnly(t, m)
	assertHealthyWhilePolicyLoads(t, m)

	if err := startError(t, m); !errors.Is(err, datadir.ErrLocked) || !strings.Contains(err.Error(), strconv.Itoa(os.Getpid())) {
		t.Errorf("second start: %v", err)
	}
	state := healthyStatus(t, home)
	if !state.Running || len(state.Processes) != 4 || state.ManagementClusterID != m.ID() {
		t.Errorf("status: %+v", state)
	}
	for _, p := range state.Processes {
		t.Logf("%s: %d MiB", p.Name, p.ResidentBytes>>20)
	}
	if recorded, err := m.home.ReadSettings(); err != nil || recorded.KubernetesVersion == "" || recorded.KubernetesVersion != state.KubernetesVersion {
		t.Errorf("recorded settings: %+v %v", recorded, err)
	}
}

func testStoppedCluster(t *testing.T, m *ManagementCluster) {
	home := string(m.home)
	if left, _ := supervisor.FindLeftovers(datadir.Dir(home)); len(left) != 0 {
		t.Errorf("remaining processes after stop: %v", left)
	}
	if state, _ := Status(t.Context(), home); state.Running || !strings.Contains(state.Message, "slipway up") {
		t.Errorf("status after stop: %+v", state)
	}
}

func testDataIsKept(t *testing.T, again *ManagementCluster) {
	var kept corev1.Secret
	if err := clientOf(t, again).Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "kept"}, &kept); err != nil || string(kept.Data["word"]) != "open-sesame" {
		t.Errorf("secret after restart: %v %v", kept.Data, err)
	}
	// A CRD that does not know the stored version must not be installed.
	err := install.Objects(t.Context(), again.AdminConfig(), []client.Object{widgets("v0")})
	if err == nil || !strings.Contains(err.Error(), "newer slipway") {
		t.Errorf("downgrade: %v", err)
	}
}

func assertAnonymousSeesHealthOnly(t *testing.T, m *ManagementCluster) {
	t.Helper()
	probe, err := newReadinessProbe(m.home, m.url)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{"/readyz": http.StatusOK, "/version": http.StatusUnauthorized, "/api/v1/secrets": http.StatusUnauthorized} {
		response, err := probe.client.Get(m.url + path)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != want {
			t.Errorf("anonymous GET %s: %d, want %d", path, response.StatusCode, want)
		}
	}
}

// The API server loads policies once a second, and then starts to watch the kinds of their parameters.
func assertHealthyWhilePolicyLoads(t *testing.T, m *ManagementCluster) {
	t.Helper()
	probe, err := newReadinessProbe(m.home, m.url)
	if err != nil {
		t.Fatal(err)
	}
	name := metav1.ObjectMeta{Name: "parameters"}
	rule := admissionv1.RuleWithOperations{
		Operations: []admissionv1.OperationType{admissionv1.Delete},
		Rule:       admissionv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"pods"}},
	}
	err = install.Objects(t.Context(), m.AdminConfig(), []client.Object{
		&admissionv1.ValidatingAdmissionPolicy{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicySpec{
			ParamKind:        &admissionv1.ParamKind{APIVersion: "v1", Kind: "ConfigMap"},
			MatchConstraints: &admissionv1.MatchResources{ResourceRules: []admissionv1.NamedRuleWithOperations{{RuleWithOperations: rule}}},
			Validations:      []admissionv1.Validation{{Expression: "true"}},
		}},
		&admissionv1.ValidatingAdmissionPolicyBinding{ObjectMeta: name, Spec: admissionv1.ValidatingAdmissionPolicyBindingSpec{
			PolicyName: name.Name, ValidationActions: []admissionv1.ValidationAction{admissionv1.Deny},
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	for end := time.Now().Add(1500 * time.Millisecond); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if err := probe.checkHealthy(t.Context()); err != nil && strings.Contains(err.Error(), "informer-sync") {
			t.Fatal(err)
		}
	}
}

func testGarbageCollectionAndNamespaceDeletion(t *testing.T, m *ManagementCluster) {
	c := clientOf(t, m)
	ctx := t.Context()
	if out := kubectl(t, m, "apply", "-f", homes.WriteTemp(t,
		"apiVersion: test.slipway.dev/v1\nkind: Widget\nmetadata: {name: owner, namespace: default}\n")); !strings.Contains(out, "created") {
		t.Fatalf("apply: %s", out)
	}
	uid := strings.TrimSpace(kubectl(t, m, "get", "widget", "owner", "-o", "jsonpath={.metadata.uid}"))
	owned := secret("owned")
	controller := true
	owned.OwnerReferences = []metav1.OwnerReference{{APIVersion: "test.slipway.dev/v1", Kind: "Widget", Name: "owner", UID: types.UID(uid), Controller: &controller}}
	if err := c.Create(ctx, owned); err != nil {
		t.Fatal(err)
	}
	deleting := time.Now()
	kubectl(t, m, "delete", "widget", "owner")
	eventually.True(t, "garbage collection of the owned secret", func() bool {
		return apierrors.IsNotFound(c.Get(ctx, client.ObjectKeyFromObject(owned), &corev1.Secret{}))
	})
	t.Logf("owned object was deleted after %s", time.Since(deleting).Round(time.Millisecond))

	kubectl(t, m, "create", "namespace", "short")
	kubectl(t, m, "-n", "short", "create", "configmap", "inside")
	deleting = time.Now()
	kubectl(t, m, "delete", "namespace", "short", "--timeout="+eventually.Limit.String())
	t.Logf("namespace was deleted after %s", time.Since(deleting).Round(time.Millisecond))

	// The controllers have only the permissions of their role.
	limited, err := client.New(m.ControllersConfig(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := limited.Create(ctx, secret("forbidden")); !apierrors.IsForbidden(err) {
		t.Errorf("create secret without a role: %v", err)
	}
}

func testChildIsRestarted(t *testing.T, m *ManagementCluster) {
	c := clientOf(t, m)
	kill := func(victim *supervisor.Child) {
		before := victim.Record()
		if err := before.Signal(syscall.SIGKILL); err != nil {
			t.Fatal(err)
		}
		eventually.True(t, victim.Name+" restarts", func() bool {
			now := victim.Record()
			return now.Restarts == before.Restarts+1 && now.IsAlive()
		})
	}
	awaitRecovery := func(from string, restarted *supervisor.Child, restarts int, lastExit string) {
		eventually.True(t, "the secret is readable after "+from, func() bool {
			return c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: "kept"}, &corev1.Secret{}) == nil
		})
		eventually.True(t, "status is healthy after "+from, func() bool {
			state, err := Status(t.Context(), string(m.home))
			return err == nil && state.Healthy && slices.ContainsFunc(state.Processes, func(p Process) bool {
				return p.Name == restarted.Name && p.Restarts == restarts && strings.Contains(p.LastExit, lastExit)
			})
		})
	}
	for _, victim := range []*supervisor.Child{m.apiServerChild, m.etcdChild, m.controllerManagerChild} {
		kill(victim)
		awaitRecovery("the restart of "+victim.Name, victim, 1, "signal 9")
	}

	probe, err := newReadinessProbe(m.home, m.url)
	if err != nil {
		t.Fatal(err)
	}
	kill(m.apiServerChild)
	for deadline := time.Now().Add(eventually.Limit); !probe.isStarting(t.Context()); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("kube-apiserver never reported an unfinished start")
		}
	}
	kill(m.etcdChild)
	awaitRecovery("the end of etcd during the start of kube-apiserver", m.apiServerChild, 3, "etcd ended during its start")
}

// startLeftoverEtcd starts a child process like one that remained after a crash. The channel receives its end.
func startLeftoverEtcd(t *testing.T, stopped *ManagementCluster) <-chan error {
	home, port := string(stopped.home), stopped.settings.EtcdPort
	stray := exec.CommandContext(t.Context(), filepath.Join(programs.Binaries(t), supervisor.EtcdName), localetcd.Arguments(port)...)
	stray.Args[0], stray.Dir = supervisor.EtcdName, home
	if err := stray.Start(); err != nil {
		t.Fatal(err)
	}
	gone := make(chan error, 1)
	go func() { gone <- stray.Wait() }()
	// A listener of the test could take the port at the moment at which etcd wants it.
	eventually.True(t, "etcd listens", func() bool {
		connection, err := net.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
		return err == nil && connection.Close() == nil
	})
	return gone
}

func TestBusyPortIsReported(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = busy.Close() }()
	port := busy.Addr().(*net.TCPAddr).Port
	_, err = Start(t.Context(), Options{Home: home, BinariesDir: programs.Binaries(t), APIServerPort: port})
	if err == nil || !strings.Contains(err.Error(), strconv.Itoa(port)) || !strings.Contains(err.Error(), "--api-server-port") || !strings.Contains(err.Error(), strconv.Itoa(os.Getpid())) {
		t.Errorf("port in use: %v", err)
	}
}

func testStartReportsCause(t *testing.T, m *ManagementCluster) {
	// kube-apiserver exits at once because of this file, and the error must explain why.
	intact := keepFile(t, m.home.EncryptionPath())
	broken := bytes.Replace(intact, []byte("apiVersion: apiserver.config.k8s.io/v1"), []byte("apiVersion: nonsense"), 1)
	if bytes.Equal(broken, intact) {
		t.Fatalf("unexpected apiVersion in %s", intact)
	}
	if err := os.WriteFile(m.home.EncryptionPath(), broken, 0o600); err != nil {
		t.Fatal(err)
	}
	err := startError(t, m)
	if text := err.Error(); !strings.Contains(text, "encryption") || !strings.Contains(text, "kube-apiserver.log") || strings.Contains(text, "not ready within") {
		t.Errorf("invalid configuration: %v", err)
	}
	if left, _ := supervisor.FindLeftovers(m.home); len(left) != 0 {
		t.Errorf("remaining processes after a failed start: %v", left)
	}
	// A start must not replace a missing key.
	if err := os.Remove(m.home.EncryptionPath()); err != nil {
		t.Fatal(err)
	}
	if err := startError(t, m); !strings.Contains(err.Error(), "backup") {
		t.Errorf("missing key: %v", err)
	}
	state, err := Status(t.Context(), string(m.home))
	if err != nil || !strings.Contains(state.Message, "backup") {
		t.Errorf("status after failed start: %+v %v", state, err)
	}
}

// healthyStatus asks repeatedly, because Status gives the servers only seconds.
func healthyStatus(t *testing.T, home string) (state State) {
	t.Helper()
	eventually.NoError(t, "the status is healthy", func() (err error) {
		if state, err = Status(t.Context(), home); err == nil && (!state.Healthy || state.Database == nil) {
			err = fmt.Errorf("%+v", state)
		}
		return err
	})
	return state
}
