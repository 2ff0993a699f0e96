// SPDX-License-Identifier: Apache-2.0

// Package api_test tests the CustomResourceDefinitions in a kube-apiserver, which compiles their CEL rules, checks the cost of
// the rules, and applies them.
//
// The tests run if SLIPWAY_TEST_BINARIES names a directory with etcd and kube-apiserver, or with kubernetes, a binary that
// contains all programs of Kubernetes. These listen on loopback only, and their data is in a temporary directory.
package api_test

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/client/clientset/clientset"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/engine/workload/workloadtest"
)

// token authenticates the client of the test.
const token = "for-this-test-only"

// server is a kube-apiserver with Slipway's CRDs.
type server struct {
	config     *rest.Config
	client     dynamic.Interface
	extensions apiextensions.Interface
	resources  map[string]schema.GroupVersionResource // by kind
	// warnings are those of client.
	warnings []string
}

func (s *server) HandleWarningHeader(_ int, _, text string) { s.warnings = append(s.warnings, text) }

// startServer starts etcd and kube-apiserver, and installs the CRDs. It skips the test if there are no binaries.
func startServer(t *testing.T) *server {
	t.Helper()
	binaries := os.Getenv("SLIPWAY_TEST_BINARIES")
	if binaries == "" {
		t.Skip("needs an API server: set SLIPWAY_TEST_BINARIES to a directory with etcd and kube-apiserver")
	}
	dir := t.TempDir()
	etcdURL := "http://" + freeAddress(t)
	peerURL := "http://" + freeAddress(t)
	startProgram(t, filepath.Join(binaries, "etcd"), filepath.Join(dir, "etcd.log"),
		"--data-dir="+filepath.Join(dir, "etcd"), "--unsafe-no-fsync",
		"--listen-client-urls="+etcdURL, "--advertise-client-urls="+etcdURL,
		"--listen-peer-urls="+peerURL, "--initial-advertise-peer-urls="+peerURL, "--initial-cluster=default="+peerURL)

	address := freeAddress(t)
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	keyFile, tokenFile := filepath.Join(dir, "sa.key"), filepath.Join(dir, "tokens.csv")
	writeKey(t, keyFile)
	if err := os.WriteFile(tokenFile, []byte(token+",tester,tester,system:masters\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	startProgram(t, apiserverPath(t, binaries, dir), filepath.Join(dir, "apiserver.log"),
		"--etcd-servers="+etcdURL, "--cert-dir="+dir, "--bind-address=127.0.0.1", "--secure-port="+port,
		"--service-account-issuer=https://test", "--service-account-key-file="+keyFile, "--service-account-signing-key-file="+keyFile,
		"--service-cluster-ip-range=10.0.0.0/24", "--token-auth-file="+tokenFile, "--authorization-mode=AlwaysAllow",
		"--disable-admission-plugins=ServiceAccount")

	config := &rest.Config{
		Host: "https://" + address, BearerToken: token, QPS: -1,
		TLSClientConfig: rest.TLSClientConfig{CAFile: filepath.Join(dir, "apiserver.crt")},
	}
	waitUntilReady(t, config, dir)
	s := &server{config: config}
	if s.extensions, err = apiextensions.NewForConfig(config); err != nil {
		t.Fatal(err)
	}
	warned := rest.CopyConfig(config)
	warned.WarningHandler = s
	if s.client, err = dynamic.NewForConfig(warned); err != nil {
		t.Fatal(err)
	}
	s.resources = installCRDs(t, s.extensions)
	installPolicies(t, s)
	return s
}

// apiserverPath returns the path of kube-apiserver. The binary kubernetes selects the program by the name of its file.
func apiserverPath(t *testing.T, binaries, dir string) string {
	t.Helper()
	path := filepath.Join(binaries, "kube-apiserver")
	if _, err := os.Stat(path); err == nil {
		return path
	}
	combined, err := filepath.Abs(filepath.Join(binaries, "kubernetes"))
	if err != nil {
		t.Fatal(err)
	}
	path = filepath.Join(dir, "kube-apiserver")
	if err := os.Symlink(combined, path); err != nil {
		t.Fatal(err)
	}
	return path
}

// startProgram runs a program until the end of the test.
func startProgram(t *testing.T, path, log string, arguments ...string) {
	t.Helper()
	output, err := os.Create(log)
	if err != nil {
		t.Fatal(err)
	}
	command := exec.Command(path, arguments...)
	command.Stdout, command.Stderr = output, output
	if err := command.Start(); err != nil {
		t.Fatalf("start %s: %v", path, err)
	}
	t.Cleanup(func() {
		_ = command.Process.Kill()
		_ = command.Wait()
		_ = output.Close()
	})
}

func waitUntilReady(t *testing.T, config *rest.Config, dir string) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 200*time.Millisecond, 2*time.Minute, true, func(ctx context.Context) (bool, error) {
		// kube-apiserver writes its certificate during the start, and the client reads it.
		client, err := apiextensions.NewForConfig(config)
		if err != nil {
			last = err
			return false, nil
		}
		_, last = client.Discovery().RESTClient().Get().AbsPath("/readyz").DoRaw(ctx)
		return last == nil, nil
	})
	if err != nil {
		log, _ := os.ReadFile(filepath.Join(dir, "apiserver.log"))
		lines := strings.Split(string(log), "\n")
		t.Fatalf("kube-apiserver is not ready: %v\n%s", last, strings.Join(lines[max(0, len(lines)-20):], "\n"))
	}
}

// installCRDs returns the resources by kind.
func installCRDs(t *testing.T, extensions apiextensions.Interface) map[string]schema.GroupVersionResource {
	t.Helper()
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	client := extensions.ApiextensionsV1().CustomResourceDefinitions()
	resources := map[string]schema.GroupVersionResource{}
	for _, crd := range crds {
		if _, err := client.Create(t.Context(), crd, metav1.CreateOptions{}); err != nil {
			t.Errorf("install %s: %v", crd.Name, err)
		}
		resources[crd.Spec.Names.Kind] = schema.GroupVersionResource{Group: crd.Spec.Group, Version: crd.Spec.Versions[0].Name, Resource: crd.Spec.Names.Plural}
	}
	if t.Failed() {
		t.FailNow()
	}
	for _, crd := range crds {
		err := wait.PollUntilContextTimeout(t.Context(), 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			current, err := client.Get(ctx, crd.Name, metav1.GetOptions{})
			if err != nil {
				return false, err
			}
			return isTrue(current, apiextensionsv1.Established) && !isTrue(current, apiextensionsv1.NonStructuralSchema), nil
		})
		if err != nil {
			t.Fatalf("wait until %s is established: %v", crd.Name, err)
		}
	}
	return resources
}

func isTrue(crd *apiextensionsv1.CustomResourceDefinition, conditionType apiextensionsv1.CustomResourceDefinitionConditionType) bool {
	return slices.ContainsFunc(crd.Status.Conditions, func(c apiextensionsv1.CustomResourceDefinitionCondition) bool {
		return c.Type == conditionType && c.Status == apiextensionsv1.ConditionTrue
	})
}

// freeAddress returns an unused address on loopback.
func freeAddress(t *testing.T) string {
	t.Helper()
	return fmt.Sprintf("127.0.0.1:%d", workloadtest.FreePort(t))
}

func writeKey(t *testing.T, path string) {
	t.Helper()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(fmt.Errorf("write key: %w", err))
	}
}
