// SPDX-License-Identifier: Apache-2.0

package components

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func readRack(t testing.TB) string {
	t.Helper()
	text, err := os.ReadFile("../../../test/provider/infrastructure-components.yaml")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func lookup(name string) (string, bool) {
	value, found := map[string]string{"RACK_TOKEN": "valid", "EMPTY": "", "NESTED": "${RACK_TOKEN}"}[name]
	return value, found
}

func TestSubstitute(t *testing.T) {
	for text, want := range map[string]string{
		"${RACK_TOKEN} ${ RACK_TOKEN }":         "valid valid",
		"${A:=1} ${A} ${B:-} ${EMPTY:-2}":       "1   2",
		"$RACK_TOKEN $(RACK_TOKEN) $${LATER}":   "$RACK_TOKEN $(RACK_TOKEN) ${LATER}",
		"${NESTED}":                             "${RACK_TOKEN}",
		"${ROLE/#arn/role: arn}${EMPTY}":        "",
		"${B} ${A} ${B}":                        "error: these variables have no value: A, B;",
		"${A":                                   "error: a variable is malformed",
		strings.Repeat("${A:-", maxVariables*2): "error: the text has more than",
	} {
		got, err := substitute(text, lookup)
		if err != nil && strings.HasPrefix("error: "+err.Error(), want) && want != "" {
			continue
		}
		if err != nil || got != want {
			t.Errorf("%.60s: got %q, %v; want %q", text, got, err, want)
		}
	}
}

func TestParseRefusals(t *testing.T) {
	for want, change := range map[string][2]string{
		"follows the contract v1alpha4":     {"{cluster.x-k8s.io/v1beta1: v1beta1}", "{cluster.x-k8s.io/v1alpha4: v1alpha4}"},
		"give the name with --name":         {"provider: infrastructure-rack", "provider: infrastructure-../rack"},
		"Slipway itself is the provider":    {"provider: infrastructure-rack", "provider: cluster-api"},
		"give it as in --version":           {"rack:v0.1.0", "rack:latest"},
		"it has no Deployment":              {"kind: Deployment", "kind: DaemonSet"},
		"check the values of the variables": {"periodSeconds: 1", "periodSeconds: ${RACK_TOKEN}"},
	} {
		if _, err := Parse([]byte(strings.ReplaceAll(readRack(t), change[0], change[1])), Source{}, lookup); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error with %q, got %v", want, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(readRack(f))
	f.Add("${RACK_TOKEN:9:-3} ${RACK_TOKEN//a} ${#RACK_TOKEN}")
	f.Fuzz(func(t *testing.T, text string) {
		if c, err := Parse([]byte(text), Source{}, lookup); err == nil {
			_ = c.issueCertificates(t.Context(), fake.NewFakeClient(), time.Now())
			deployments, _ := c.deployments()
			c.useLoopback(deployments, nil)
			c.OverrideImages(Config{})
		}
		_, _ = parseConfig([]byte(text))
	})
}

// issue returns the Secret that an installation at a time would apply, and checks that the webhook trusts it.
func issue(t *testing.T, reader client.Reader, now time.Time, hosts ...string) *unstructured.Unstructured {
	t.Helper()
	c, err := Parse([]byte(readRack(t)), Source{}, lookup)
	if err == nil {
		err = c.issueCertificates(t.Context(), reader, now, hosts...)
	}
	if err != nil || len(c.ofKind("Certificate"))+len(c.ofKind("Issuer")) > 0 {
		t.Fatalf("objects of cert-manager remain: %v", err)
	}
	secret := c.ofKind("Secret")[1]
	authority, _, _ := unstructured.NestedString(secret.Object, "data", caKey)
	if bundle := clientConfigs(c.ofKind("ValidatingWebhookConfiguration")[0])[0]["caBundle"]; bundle != authority || secret.Object["type"] != string(corev1.SecretTypeTLS) {
		t.Errorf("the webhook trusts %v, and the Secret is %v", bundle, secret)
	}
	return secret
}

func TestCertificatesStayWhileTheyAreGood(t *testing.T) {
	now, server := time.Now(), fake.NewFakeClient()
	first := issue(t, server, now)
	if err := server.Create(t.Context(), first.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		secret *unstructured.Unstructured
		kept   bool
	}{
		"a year later":      {issue(t, server, now.AddDate(1, 0, 0)), true},
		"before its expiry": {issue(t, server, now.Add(certificateLifetime-expiryWarning)), false},
		"for another host":  {issue(t, server, now, "127.0.0.1"), false},
	} {
		if kept := cmp.Equal(first, test.secret); kept != test.kept {
			t.Errorf("%s: kept is %t", name, kept)
		}
	}
}
