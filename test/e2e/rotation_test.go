// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/test/long"
)

const rotationTimeout = 30 * time.Minute

// TestRotateAuthorities rotates the authorities of three control-plane machines and a worker while clients use the API.
func TestRotateAuthorities(t *testing.T) {
	long.Case(t)
	m := startManagementCluster(t)
	m.mustSlipway("create", "cluster", "one", "--kubernetes-version", version, "--control-plane-machine-count", "3", "--worker-machine-count", "1", "--wait")
	before := m.waitForCluster(keyOf("one"), 3, 1)
	oldConfig, oldPairs := before.restConfig(t), before.trustedPairs(t)
	oldToken := strings.TrimSpace(before.kubectl("", "create", "token", "default", "--duration=2h").stdout)
	if certificate, token := before.tryCredentials(t, oldConfig, oldToken); certificate != http.StatusOK || token != http.StatusOK {
		t.Fatalf("before the rotation, the certificate gets status %d and the token %d", certificate, token)
	}

	machineActions, began := m.recordMachineActions(), time.Now()
	m.mustSlipway("rotate", "authorities", "one")
	during := before
	eventually(t, reportTimeout, "the kubeconfig has both authorities", func() string {
		if during = m.connectWorkload(before.key); bytes.Equal(during.restConfig(t).CAData, oldConfig.CAData) {
			return "it is unchanged"
		}
		return ""
	})
	personal := during.personalKubectl(t, t.TempDir())
	probes := []*probe{during.probeAPI(t), during.probeAPIConnection(t)}
	// The whole rotation may take longer than the tests allow one command.
	eventually(t, rotationTimeout, "the last step begins", func() string {
		list, err := m.getConditions("Cluster", before.key)
		if rotation := conditions.Find(list, clusterv1.RotatingAuthoritiesCondition); rotation == nil || !strings.HasPrefix(rotation.Message, "Step 5 ") {
			return fmt.Sprint(rotation, err)
		}
		return ""
	})
	m.mustSlipway("rotate", "authorities", "one", "--wait")
	t.Logf("the rotation took %s", time.Since(began).Round(time.Second))
	for _, probe := range probes {
		probe.expectAvailable()
	}

	w := m.waitForCluster(before.key, 3, 1)
	w.expectVoters(t, 3)
	personal("get nodes", "exit code 0")
	w.testCheck(t) // metrics-server verifies the kubelets with the new authority
	if actions := machineActions(); len(actions) != 2*(3*3+2) {
		t.Errorf("want 11 replacements, got: %v", actions)
	}
	// The load balancer chooses another API server for each connection.
	for range 6 {
		if certificate, token := w.tryCredentials(t, oldConfig, oldToken); certificate != http.StatusUnauthorized || token != http.StatusUnauthorized {
			t.Errorf("the old certificate gets status %d and the old token %d", certificate, token)
		}
	}
	w.expectUntrusted(t, oldPairs)
	w.testPods(t, 1)
	m.recordVolumes()
	m.mustSlipway("delete", "cluster", "one", "--wait")
}

func (w *workloadCluster) restConfig(t *testing.T) *rest.Config {
	t.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", w.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	return config
}

// trustedPairs returns the certificates of the authorities, and the public key for service accounts.
func (w *workloadCluster) trustedPairs(t *testing.T) map[credentials.Purpose]string {
	t.Helper()
	pairs := map[credentials.Purpose]string{}
	for _, purpose := range credentials.Purposes() {
		secret := &corev1.Secret{}
		if err := w.management.api.Get(t.Context(), keyOf(credentials.SecretName(w.key.Name, purpose)), secret); err != nil {
			t.Fatal(err)
		}
		pairs[purpose] = string(secret.Data[credentials.CertKey])
	}
	return pairs
}

// tryCredentials returns the HTTP statuses for a client certificate and for a token. The clients trust the present authority,
// so only the server can refuse.
func (w *workloadCluster) tryCredentials(t *testing.T, certificate *rest.Config, token string) (certificateStatus, tokenStatus int) {
	t.Helper()
	withCertificate, withToken := w.restConfig(t), rest.AnonymousClientConfig(w.restConfig(t))
	withCertificate.CertData, withCertificate.KeyData, withToken.BearerToken = certificate.CertData, certificate.KeyData, token
	status := func(config *rest.Config) int {
		config.Proxy = http.ProxyURL(nil) // also keeps client-go from sharing connections
		api, err := rest.HTTPClientFor(config)
		if err != nil {
			t.Fatal(err)
		}
		response, err := api.Get(config.Host + "/api")
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		return response.StatusCode
	}
	return status(withCertificate), status(withToken)
}

// expectUntrusted searches the files of all nodes and all ConfigMaps for old authorities.
func (w *workloadCluster) expectUntrusted(t *testing.T, old map[credentials.Purpose]string) {
	t.Helper()
	eventually(t, reportTimeout, "nothing trusts the old authorities", func() string {
		places, configMaps := map[string]string{}, &corev1.ConfigMapList{}
		if err := w.api.List(t.Context(), configMaps); err != nil {
			return err.Error()
		}
		for _, configMap := range configMaps.Items {
			places["ConfigMap "+configMap.Namespace+"/"+configMap.Name] = fmt.Sprint(configMap.Data)
		}
		for _, node := range w.nodes(t) {
			files, err := w.exec(t, node.Name, `find /etc/kubernetes/pki \( -name '*.crt' -o -name '*.pub' \) -exec cat {} +`)
			if err != nil {
				return err.Error()
			}
			places["node "+node.Name] = files
		}
		for place, text := range places {
			for purpose, certificate := range old {
				if strings.Contains(text, certificate) {
					return fmt.Sprintf("%s has the old %s", place, purpose)
				}
			}
		}
		return ""
	})
}
