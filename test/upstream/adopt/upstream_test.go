// SPDX-License-Identifier: Apache-2.0

package adopt

import (
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

const providerLabel = "cluster.x-k8s.io/provider"

// manager is a provider of upstream. Its port is free, because the test has a network namespace of its own.
type manager struct {
	provider, prefix, folder, gates string
	port                            int64
}

var managers = []manager{
	{"cluster-api", "capi", "core", "ClusterTopology=true", 9441},
	{"bootstrap-kubeadm", "capi-kubeadm-bootstrap", "bootstrap/kubeadm", "MachinePool=true", 9442},
	{"control-plane-kubeadm", "capi-kubeadm-control-plane", "controlplane/kubeadm", "ClusterTopology=true", 9444},
}

func (m manager) name() string      { return m.prefix + "-controller-manager" }
func (m manager) namespace() string { return m.prefix + "-system" }

// installUpstream creates the objects that clusterctl init would, except rights and the objects of cert-manager, and a provider for
// clusters in memory.
func (s *server) installUpstream() {
	s.t.Helper()
	inventory, err := deploy.InventoryCRD()
	s.must(err)
	s.must(install.Objects(s.t.Context(), s.config, []client.Object{inventory}))
	for _, m := range managers {
		certificates := filepath.Join(s.folder, m.prefix)
		authority := s.writeCertificate(certificates, "webhook-service."+m.namespace()+".svc")
		s.apply(s.definitions(m, authority)...)
		program, _, _ := strings.Cut(m.folder, "/")
		s.installProvider(m.provider, m.namespace(), m.name(), program, "--feature-gates="+m.gates, fmt.Sprint("--webhook-port=", m.port),
			"--webhook-cert-dir="+certificates, "--health-addr=0", "--diagnostics-address=0")
		s.apply(s.parse(fmt.Sprintf(`{apiVersion: v1, kind: Service, metadata: {namespace: %s, name: webhook-service}, spec: {ports: [{port: %d}]}}`,
			m.namespace(), m.port))...)
	}
	s.installProvider("infrastructure-docker", "memory-system", "memory", "slipway",
		"controllers", "--install", "--in-memory-clusters", "--disable=core,docker,hosts")
}

func (s *server) installProvider(provider, namespace, name, program string, arguments ...string) {
	s.t.Helper()
	s.apply(s.parse(fmt.Sprintf(`{apiVersion: v1, kind: Namespace, metadata: {name: %[2]s}}
---
{apiVersion: clusterctl.cluster.x-k8s.io/v1alpha3, kind: Provider, metadata: {namespace: %[2]s, name: %[1]s, labels: {%[6]s: %[1]s}}, version: v1.14.2}
---
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: %[2]s, name: %[3]s, labels: &labels {%[6]s: %[1]s}}
spec:
  replicas: 1
  selector: {matchLabels: *labels}
  template:
    metadata: {labels: *labels}
    spec: {containers: [{name: manager, image: "%[4]s:v1.14.2", args: ["%[5]s"]}]}`,
		provider, namespace, name, program, strings.Join(arguments, `", "`), providerLabel))...)
}

func (s *server) writeCertificate(folder, host string) (bundle string) {
	s.t.Helper()
	authority, err := credentials.NewWebhookAuthority("manager", 24*time.Hour, time.Now(), rand.Reader)
	s.must(err)
	serving, err := credentials.NewServingCertificate(authority, []string{host}, rand.Reader)
	s.must(err)
	s.must(errors.Join(os.MkdirAll(folder, 0o700),
		os.WriteFile(filepath.Join(folder, "tls.crt"), serving.Cert, 0o600), os.WriteFile(filepath.Join(folder, "tls.key"), serving.Key, 0o600)))
	return base64.StdEncoding.EncodeToString(authority.Cert)
}

// definitions reads a manager's CRDs and webhook configurations from the module, and points them to its Service.
func (s *server) definitions(m manager, bundle string) (objects []*unstructured.Unstructured) {
	s.t.Helper()
	folder := filepath.Join(os.Getenv(moduleVariable), m.folder, "config")
	paths, err := filepath.Glob(filepath.Join(folder, "crd/bases/*.yaml"))
	s.must(err)
	for _, path := range append(paths, filepath.Join(folder, "webhook/manifests.yaml")) {
		objects = append(objects, s.parse(s.read(path))...)
	}
	target := func(path string) map[string]any {
		return map[string]any{"caBundle": bundle, "service": map[string]any{"namespace": m.namespace(), "name": "webhook-service", "port": m.port, "path": path}}
	}
	for _, object := range objects {
		labels := map[string]string{providerLabel: m.provider, "clusterctl.cluster.x-k8s.io": ""}
		if webhooks, found := object.Object["webhooks"].([]any); found {
			object.SetName(m.prefix + "-" + object.GetName())
			for _, webhook := range webhooks {
				fields := webhook.(map[string]any)
				path, _, _ := unstructured.NestedString(fields, "clientConfig", "service", "path")
				fields["clientConfig"], fields["timeoutSeconds"] = target(path), int64(30)
			}
		} else {
			labels["cluster.x-k8s.io/v1beta1"], labels["cluster.x-k8s.io/v1beta2"] = "v1beta1", "v1beta2"
			webhook := map[string]any{"conversionReviewVersions": []any{"v1"}, "clientConfig": target("/convert")}
			s.must(unstructured.SetNestedField(object.Object, map[string]any{"strategy": "Webhook", "webhook": webhook}, "spec", "conversion"))
		}
		object.SetLabels(labels)
		object.SetAnnotations(map[string]string{"cert-manager.io/inject-ca-from": m.namespace() + "/serving-cert"})
	}
	return objects
}
