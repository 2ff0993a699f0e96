// SPDX-License-Identifier: Apache-2.0

package components

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/ports"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/provider/registry"
	"github.com/slipway-project/slipway/test/servers"
)

// server is a real API server with one Node, on which no Pod runs.
type server struct {
	Installer
	cluster *standalone.ManagementCluster
}

func startServer(t *testing.T) server {
	t.Helper()
	log.SetLogger(logr.Discard())
	inventory, err := deploy.InventoryCRD()
	must(t, err)
	s := server{cluster: servers.StartManagement(t, inventory)}
	s.Config = s.cluster.AdminConfig()
	s.Config.QPS = -1
	s.Client, err = client.New(s.Config, client.Options{})
	must(t, err)
	must(t, s.Client.Create(t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node"}}))
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
}

func (s server) install(t *testing.T, text string, source Source, request Request) (err error) {
	if request.Components, err = Parse([]byte(text), source, lookup); err != nil {
		return err
	}
	prepared, err := s.Prepare(t.Context(), request, time.Now())
	if err != nil {
		return err
	}
	return s.Apply(t.Context(), prepared)
}

func (s server) deployment(t *testing.T, name string) *appsv1.Deployment {
	t.Helper()
	d := &appsv1.Deployment{}
	must(t, s.Client.Get(t.Context(), client.ObjectKey{Namespace: "rack-system", Name: name}, d))
	return d
}

// expectListed waits until the line of the only provider contains a text.
func (s server) expectListed(t *testing.T, want string) {
	t.Helper()
	eventually.NoError(t, "the list", func() error {
		all, err := List(t.Context(), s.Client, time.Now())
		if got := fmt.Sprint(all); err != nil || !strings.Contains(got, want) {
			return errors.Join(err, fmt.Errorf("the providers are %s, want %q", got, want))
		}
		return nil
	})
}

func parseObject(t *testing.T, text string) *unstructured.Unstructured {
	t.Helper()
	object := &unstructured.Unstructured{}
	must(t, yaml.Unmarshal([]byte(text), object))
	return object
}

// The provider's operator creates these objects when it runs.
const (
	laterCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: shelves.racks.slipway.dev, annotations: {cert-manager.io/inject-ca-from: rack-system/rack}}
spec:
  group: racks.slipway.dev
  names: {kind: Shelf, plural: shelves}
  scope: Namespaced
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
  conversion:
    strategy: Webhook
    webhook: {conversionReviewVersions: [v1], clientConfig: {service: {name: rack, namespace: rack-system, path: /convert}}}`
	laterWebhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata: {name: shelves, annotations: {cert-manager.io/inject-ca-from: rack-system/rack}}
webhooks:
- {name: a.racks.slipway.dev, admissionReviewVersions: [v1], sideEffects: None, clientConfig: {service: {name: rack, namespace: rack-system, path: /convert}}}`
)

// checkAuthority compares the one webhook of an object with the provider's Secret and the end of a URL.
func (s server) checkAuthority(t *testing.T, object *unstructured.Unstructured, wantURL string) error {
	secret := parseObject(t, "{apiVersion: v1, kind: Secret}")
	must(t, s.Client.Get(t.Context(), client.ObjectKey{Namespace: "rack-system", Name: "rack-certificate"}, secret))
	authority, _, _ := unstructured.NestedString(secret.Object, "data", caKey)
	config := clientConfigs(object)[0]
	if address, _ := config["url"].(string); config["caBundle"] != authority || address != wantURL {
		return fmt.Errorf("%s has the clientConfig %v", object.GetName(), config)
	}
	return nil
}

// expectInjection waits until the API server has loaded the policy.
func (s server) expectInjection(t *testing.T, wantURL string) {
	t.Helper()
	for _, text := range []string{laterCRD, laterWebhook} {
		eventually.NoError(t, "the policy injects the authority", func() error {
			object := parseObject(t, strings.ReplaceAll(text, "shelves", "boards"))
			return errors.Join(s.Client.Create(t.Context(), object, client.DryRunAll), s.checkAuthority(t, object, wantURL))
		})
	}
}

// TestInstaller takes a provider with two Deployments through its life, and then runs it as a program.
func TestInstaller(t *testing.T) {
	s := startServer(t)
	// No Pod answers the webhook.
	text := operator + strings.Replace(readRack(t), "operations: [CREATE, UPDATE]", "operations: [CONNECT]", 1)
	for _, step := range []struct {
		name string
		run  func(*testing.T, string)
	}{{"install", s.testInstall}, {"health", s.testHealth}, {"upgrade", s.testUpgrade}, {"remove", s.testRemove}, {"program", s.testProgram}} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, text) }) {
			return
		}
	}
}

func (s server) testInstall(t *testing.T, text string) {
	expectError(t, s.install(t, text, Source{}, Request{Upgrade: true}), "is not installed")
	expectError(t, s.install(t, text+"---\n{apiVersion: example.com/v1, kind: Monitor, metadata: {name: a}}", Source{}, Request{}), "install its CRD first")
	s.expectListed(t, "[]")
	expectError(t, s.install(t, strings.Replace(text, "port: 443", "port: 0", 1), Source{}, Request{}), "Service")
	s.expectListed(t, "interrupted or has failed")

	must(t, s.install(t, text, Source{}, Request{Overrides: Overrides{Arguments: []string{"--v=4"}, Environment: []string{"A=b=c"}}}))
	s.expectListed(t, "infrastructure-rack rack-system v0.1.0 v1beta1 Starting")
	own, other := s.deployment(t, "rack").Spec.Template.Spec.Containers[0], s.deployment(t, "operator").Spec.Template.Spec.Containers[0]
	if !slices.Equal(own.Args, []string{"--v=4"}) || !slices.Contains(own.Env, corev1.EnvVar{Name: "A", Value: "b=c"}) || len(other.Args)+len(other.Env) > 0 {
		t.Errorf("the provider has %v and %v, its operator %v and %v", own.Args, own.Env, other.Args, other.Env)
	}
	expectError(t, s.install(t, text, Source{Name: "infrastructure-other"}, Request{}), "belongs to provider infrastructure-rack")
	expectError(t, s.install(t, text, Source{Version: "v0.2.0"}, Request{}), "as slipway provider upgrade")

	s.expectInjection(t, "")
	must(t, s.Client.Create(t.Context(), parseObject(t, laterCRD)))
	foreign := parseObject(t, strings.Replace(laterWebhook, "rack-system/rack", "other/rack", 1))
	if must(t, s.Client.Create(t.Context(), foreign, client.DryRunAll)); clientConfigs(foreign)[0]["caBundle"] != nil {
		t.Error("the webhook of another certificate gets the authority")
	}
}

func (s server) testHealth(t *testing.T, _ string) {
	monitor, err := NewMonitor(s.Config)
	must(t, err)
	go func() { _ = monitor.Start(t.Context()) }()
	for _, step := range []struct{ available, problem string }{{"rack", "Deployment rack-system/operator"}, {"operator", ""}} {
		d := s.deployment(t, step.available)
		d.Status = appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: 1, UpdatedReplicas: 1, ReadyReplicas: 1, AvailableReplicas: 1}
		must(t, s.Client.Status().Update(t.Context(), d))
		eventually.NoError(t, "the monitor follows the Deployments", func() error {
			if got := monitor.Problem("infrastructure-rack"); !strings.Contains(got, step.problem) || step.problem == "" && got != "" {
				return fmt.Errorf("the problem is %q, want %q", got, step.problem)
			}
			return nil
		})
	}
	s.expectListed(t, "v1beta1 Ready")
	if all, err := List(t.Context(), s.Client, time.Now().Add(certificateLifetime-time.Hour)); err != nil || !strings.Contains(all[0].Message, "certificates expire") {
		t.Errorf("before the certificates expire: %v, %v", all, err)
	}
}

func (s server) testUpgrade(t *testing.T, text string) {
	before, key := s.deployment(t, "operator"), client.ObjectKey{Namespace: "rack-system", Name: "credentials"}
	must(t, s.Client.Delete(t.Context(), &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: "rack-certificate"}}))
	must(t, s.install(t, strings.ReplaceAll(text, ":=credentials", ":=renamed"), Source{Version: "v0.10.0", Implicit: true}, Request{Upgrade: true}))
	if s.deployment(t, "operator").Generation == before.Generation || !slices.Equal(s.deployment(t, "rack").Spec.Template.Spec.Containers[0].Args, []string{"--v=4"}) {
		t.Error("new Secrets must restart the operator too, and the provider must keep its arguments")
	}
	expectError(t, s.Client.Get(t.Context(), key, &corev1.Secret{}), "not found")
	crd := parseObject(t, laterCRD)
	must(t, s.Client.Get(t.Context(), client.ObjectKeyFromObject(crd), crd))
	must(t, s.checkAuthority(t, crd, ""))

	expectError(t, s.install(t, text, Source{Version: "v0.9.4", Implicit: true}, Request{Upgrade: true}), "infrastructure-rack:v0.9.4 downgrades")
	s.expectListed(t, "v0.10.0")
	must(t, s.install(t, text, Source{Version: "v0.9.4"}, Request{Upgrade: true}))
	s.expectListed(t, "v0.9.4")
}

func (s server) testRemove(t *testing.T, _ string) {
	rack := parseObject(t, `{apiVersion: infrastructure.cluster.x-k8s.io/v1beta1, kind: RackCluster, metadata: {namespace: default, name: a, finalizers: [slipway.dev/rack]}}`)
	must(t, s.Client.Create(t.Context(), rack))
	expectError(t, s.Remove(t.Context(), "infrastructure-rack", false), "manages RackCluster default/a")
	must(t, s.Remove(t.Context(), "infrastructure-rack", true))
	s.expectListed(t, "[]")
	must(t, s.Client.Get(t.Context(), client.ObjectKeyFromObject(rack), rack))
	for _, kind := range append(kindsOf(nil, nil), schema.GroupKind{Group: "admissionregistration.k8s.io", Kind: policyKind}) {
		if left, err := listMetadata(t.Context(), s.Client, kind, "", client.MatchingLabels(providerLabels("infrastructure-rack"))); err != nil || len(left) > 0 {
			t.Errorf("%d objects of kind %s are left: %v", len(left), kind, err)
		}
	}
}

// script is a fake provider that prints its inputs and fails at startup.
const script = `#!/bin/sh
[ "$1" != --help ] || exec printf '  -webhook-port int\n'
echo "token $RACK_TOKEN, $(ls tmp/k8s-webhook-server/serving-certs | xargs)"
exit 3
`

func (s server) testProgram(t *testing.T, text string) {
	path := filepath.Join(t.TempDir(), "manager")
	must(t, os.WriteFile(path, []byte(script), 0o700))
	home := filepath.Dir(s.cluster.KubeconfigPath())
	s.Store = &program.Store{
		Dir: filepath.Join(t.TempDir(), "providers"), Record: filepath.Join(t.TempDir(), "providers.json"),
		Others:   func() ([]appsv1.Deployment, error) { return nil, nil },
		FreePort: func(wanted int, taken ...int) (int, error) { return ports.Free(home, wanted, taken...) },
	}
	// The program replaces only the image of the provider's controllers.
	images := registry.Start(t)
	images.Push(t, "operator:v2.17.0", registry.Image(t, runtime.GOARCH, v1.Config{Cmd: []string{"/operator"}}, registry.Layer(t, "operator="+script)))
	text = strings.Replace(text, "slipway.dev/operator", images.Host+"/operator", 1)
	request := Request{Program: path, Progress: func(program.Origin, int64, int64) {}}
	request.Approve = func(origins []program.Origin) error {
		return fmt.Errorf("declined %d: %s", len(origins), origins[0].Program)
	}
	expectError(t, s.install(t, text, Source{}, request), "declined 1: /operator")
	elsewhere := strings.Replace(text, "operator, namespace: rack-system", "operator, namespace: other", 1)
	expectError(t, s.install(t, elsewhere, Source{}, request), "not in the provider's namespace")
	s.expectListed(t, "[]")

	// Earlier versions have replaced the Service in the CRDs that the provider creates.
	const earlier = `{"spec": {"conversion": {"webhook": {"clientConfig": {"service": null, "url": "https://127.0.0.1:1/convert"}}}}}`
	must(t, s.Client.Patch(t.Context(), parseObject(t, laterCRD), client.RawPatch(types.MergePatchType, []byte(earlier))))
	request.Approve = func([]program.Origin) error { return nil }
	must(t, s.install(t, text, Source{}, request))
	must(t, s.install(t, text, Source{}, Request{Upgrade: true})) // both programs stay
	s.testInterruptedUpgrade(t, text, request)

	address := fmt.Sprintf("https://127.0.0.1:%d/convert", s.deployment(t, "rack").Spec.Template.Spec.Containers[0].Ports[0].ContainerPort)
	s.expectInjection(t, "")
	crd := parseObject(t, laterCRD)
	must(t, s.Client.Get(t.Context(), client.ObjectKeyFromObject(crd), crd))
	must(t, s.checkAuthority(t, crd, address))

	monitor, err := NewMonitor(s.Config)
	must(t, err)
	ctx, stop := context.WithCancel(t.Context())
	runner, ended := &program.Runner{Store: s.Store, Config: s.Config, Client: s.Client, Deployments: monitor.Deployments, Start: s.cluster.StartProgram}, make(chan struct{})
	runner.ServiceSocket = s.cluster.ServiceSocket()
	go func() { _ = monitor.Start(ctx) }()
	go func() { runner.Run(ctx); close(ended) }()
	defer func() { stop(); <-ended }()
	s.expectListed(t, "Failed Deployment operator: its program has ended (exit status 3) and is restarted")
	must(t, s.Client.Delete(t.Context(), s.deployment(t, "operator")))
	s.expectListed(t, "Failed its program has ended (exit status 3) and is restarted token valid, ca.crt tls.crt tls.key")
	s.testSocket(t)
}

// testInterruptedUpgrade must not keep the user's program of the old version, nor mistake a download for one after the loss of its record.
func (s server) testInterruptedUpgrade(t *testing.T, text string, withProgram Request) {
	images := registry.Start(t)
	images.Push(t, "rack:v0.2.0", registry.Image(t, runtime.GOARCH, v1.Config{}, registry.Layer(t, "manager="+script+"# newer")))
	newer := strings.Replace(text, s.deployment(t, "rack").Spec.Template.Spec.Containers[0].Image, images.Host+"/rack:v0.2.0", 1)
	request := withProgram
	request.Upgrade, request.Program = true, ""
	expectError(t, s.install(t, strings.Replace(newer, "port: 443", "port: 0", 1), Source{Version: "v0.2.0"}, request), "Service")
	for range 2 {
		must(t, s.install(t, newer, Source{Version: "v0.2.0"}, request))
		origins, err := s.Store.Origins("infrastructure-rack")
		if image := s.deployment(t, "rack").Spec.Template.Spec.Containers[0].Image; err != nil || len(origins) != 2 || !strings.Contains(image, "@sha256:") {
			t.Fatalf("the provider runs %s, and the record has %v: %v", image, origins, err)
		}
		must(t, os.Remove(s.Store.Record))
	}
	withProgram.Upgrade = true
	must(t, s.install(t, text, Source{}, withProgram))
}

// testSocket checks that the socket of the API server leads to a server only after a Service names it.
func (s server) testSocket(t *testing.T) {
	other := httptest.NewServer(http.NotFoundHandler())
	defer other.Close()
	_, port, _ := net.SplitHostPort(other.Listener.Addr().String())
	connect := func(host string) int {
		connection, err := net.Dial("unix", s.cluster.ServiceSocket())
		must(t, err)
		defer connection.Close()
		fmt.Fprintf(connection, "CONNECT %s:%s HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", host, port)
		response, err := http.ReadResponse(bufio.NewReader(connection), &http.Request{Method: http.MethodConnect})
		must(t, err)
		return response.StatusCode
	}
	service := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "rack-system", Name: "other", Annotations: map[string]string{"slipway.dev/loopback-port": port}},
		Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 443}}},
	}
	must(t, s.Client.Create(t.Context(), service))
	got := []int{connect("localhost"), connect(service.Spec.ClusterIP)}
	service.Spec = corev1.ServiceSpec{Type: corev1.ServiceTypeExternalName, ExternalName: "localhost"}
	must(t, s.Client.Update(t.Context(), service))
	if got = append(got, connect("localhost")); !slices.Equal(got, []int{503, 503, 200}) {
		t.Errorf("the answers are %v", got)
	}
}
