// SPDX-License-Identifier: Apache-2.0

package configs

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"math/big"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
)

const (
	auditFlag, admissionFlag, authenticationFlag = "audit-policy-file", "admission-control-config-file", "authentication-config"
	authorizationFlag                            = "authorization-config"

	policyHead         = "apiVersion: audit.k8s.io/v1\nkind: Policy\n"
	admissionHead      = "apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\n"
	authenticationHead = "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthenticationConfiguration\n"
	authorizationHead  = "apiVersion: apiserver.config.k8s.io/v1\nkind: AuthorizationConfiguration\n"
)

func securityPlugin(fields string) string {
	return admissionHead + "plugins:\n- name: PodSecurity\n  configuration: {apiVersion: pod-security.admission.config.k8s.io/v1, " +
		"kind: PodSecurityConfiguration, " + fields + "}\n"
}

func issuer(url, expression string) string {
	return fmt.Sprintf("%sjwt:\n- issuer: {url: %q, audiences: [k8s]}\n  claimMappings: {username: {expression: %q}}\n", authenticationHead, url, expression)
}

func webhook(expression string) string {
	return "{type: Webhook, name: own, webhook: {timeout: 3s, subjectAccessReviewVersion: v1, matchConditionSubjectAccessReviewVersion: v1, " +
		"failurePolicy: NoOpinion, connectionInfo: {type: KubeConfigFile, kubeConfigFile: /nowhere/hush}, matchConditions: [{expression: " + expression + "}]}}"
}

// In files, "hush" marks content that must stay secret.
var files = []struct{ reader, content, advice string }{
	{auditFlag, policyHead + "rules:\n- level: Metadata\n  resources: [{group: \"\", resources: [secrets]}]\n", ""},
	{auditFlag, `{"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "None"}]}`, ""},
	{auditFlag, `{apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{level: None, users: [hush]}]}`, "write JSON"},
	{auditFlag, policyHead + "rules: [{level: hush}]", "rules[0].level: unsupported value (supported values"},
	{auditFlag, policyHead + "rules: [{level: None, resorces: []}]", "did you mean resources?"},
	{auditFlag, policyHead + "rules: [{level: None, hush: []}]", "no such field"},
	{auditFlag, policyHead + "rules: [{level: None, users: hush}]", "rules[0].users: the value must be a list"},
	{auditFlag, policyHead + "rules: [{level: None, nonResourceURLs: [hush]}]", "nonResourceURLs[0]"},
	{auditFlag, policyHead + "metadata: {labels: {hush: 1}}\nrules: [{level: None}]", "in quotes"},
	{auditFlag, policyHead + "rules: [{level: None}]\nrules: [{level: hush}]", "repeated key"},
	{auditFlag, policyHead, "at least one"},
	{auditFlag, "apiVersion: audit.k8s.io/v1beta1\nkind: Policy\nrules: [{level: None}]", "apiVersion: audit.k8s.io/v1 and"},
	{auditFlag, "apiVersion: hush\nkind: hush", "kind: Policy"},
	{auditFlag, "a: *hush", "not a YAML map"},
	{auditFlag, "hush", "not a YAML map"},
	{auditFlag, "# nothing\n", "empty"},
	{admissionFlag, securityPlugin("defaults: {enforce: baseline}, exemptions: {namespaces: [kube-system]}"), ""},
	{admissionFlag, securityPlugin("defaults: {warn: restricted}"), ""},
	{admissionFlag, securityPlugin("defaults: {enforce: baseline}"), "warns: add kube-system"},
	{admissionFlag, securityPlugin("defaults: {enforce: hush}"), "plugins[0].configuration: defaults.enforce: invalid value"},
	{admissionFlag, securityPlugin("default: {}"), "did you mean defaults?"},
	{admissionFlag, admissionHead + "plugins: [{name: PodSecurty, path: hush}]", "did you mean PodSecurity?"},
	{admissionFlag, admissionHead + "plugins: [{name: PodSecurity}, {name: PodSecurity}]", "only the first"},
	{admissionFlag, "podNodeSelectorPluginConfig: {clusterDefaultNodeSelector: a=b}", ""},
	{admissionFlag, policyHead, "kind: AdmissionConfiguration"},
	{authenticationFlag, issuer("https://example.com", "'a:' + claims.sub"), ""},
	{authenticationFlag, issuer("http://hush.example.com", "claims.sub"), "jwt[0].issuer.url"},
	{authenticationFlag, issuer("https://example.com", "hush.sub"), "jwt[0].claimMappings.username.expression"},
	{authenticationFlag, issuer("https://example.com", "[1]"+strings.Repeat(".map(x, {x: x})", 60)), "warns: not validated"},
	{authenticationFlag, authenticationHead + "anonymous: {enabled: true}", ""},
	{authenticationFlag, authenticationHead + "anonymous: {enabled: false}", "/livez, /readyz, /api/v1"},
	{authenticationFlag, authenticationHead + "anonymous: {enabled: true, conditions: [{path: /livez}, {path: /readyz}]}", "the paths /api/v1/"},
	{authorizationFlag, authorizationHead + "authorizers: [{type: Node, name: node}, {type: RBAC, name: rbac}, " + webhook(`"request.user != 'a'"`) + "]", ""},
	{authorizationFlag, authorizationHead + "authorizers: [{type: Node, name: node}, {type: RBAC, name: rbac}, " + webhook("hush") + "]", "matchConditions[0]"},
	{authorizationFlag, authorizationHead + "authorizers: [{type: Node, name: hush}, {type: RBAC, name: rbac}]", "lower case"},
	{authorizationFlag, authorizationHead + "authorizers: [{type: RBAC, name: rbac}]", "list both"},
	{authorizationFlag, authorizationHead + "authorizers: [{type: Node, name: node}, " + webhook(`"true"`) + "]", "warns: list both"},
	{"oidc-ca-file", "hush", "no certificate"},
	{"oidc-ca-file", "-----BEGIN CERTIFICATE-----\nhush\n-----END CERTIFICATE-----\n", "damaged"},
	{"token-auth-file", "hush", ""},
}

func TestFiles(t *testing.T) {
	for _, c := range files {
		expect(t, c.content, CheckFile(rules.APIServer, c.reader, known, File{Content: []byte(c.content)}).Findings, c.advice)
		ofSecret := CheckFile(rules.APIServer, c.reader, known, File{Content: []byte(c.content), Secret: true}).Findings
		if expect(t, c.content, ofSecret, c.advice); strings.Contains(fmt.Sprint(ofSecret), "hush") {
			t.Errorf("%v has content of a Secret", ofSecret)
		}
		if c.advice == "" && c.content[0] != '{' {
			windows := "\ufeff" + strings.ReplaceAll(c.content, "\n", "\r\n")
			expect(t, windows, CheckFile(rules.APIServer, c.reader, known, File{Content: []byte(windows)}).Findings, "")
		}
	}
}

func TestFilesOfALaterVersion(t *testing.T) {
	for content, advice := range map[string]string{
		policyHead + "rules: [{level: None, ofTheFuture: true}]": "warns: no such field",
		policyHead + "rules: [{level: OfTheFuture}]":             "warns: unsupported",
		"apiVersion: audit.k8s.io/v2\nkind: Policy":              "warns: apiVersion",
		policyHead + "rules: [":                                  "not a YAML map",
	} {
		expect(t, content, CheckFile(rules.APIServer, auditFlag, future, File{Content: []byte(content)}).Findings, advice)
	}
}

func TestAuthorities(t *testing.T) {
	public, private, _ := ed25519.GenerateKey(nil)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	text := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}))
	for content, advice := range map[string]string{"# ours\n" + text + text: "", strings.ReplaceAll(text, "\n", "\r\n"): "", "\ufeff" + text: "byte order mark"} {
		expect(t, content, CheckFile(rules.APIServer, "oidc-ca-file", known, File{Content: []byte(content)}).Findings, advice)
	}
}

func FuzzContents(f *testing.F) {
	for _, c := range files {
		f.Add(c.reader, c.content)
	}
	for _, c := range validatedSettings {
		f.Add("", "{"+c.config+"}")
	}
	f.Fuzz(func(t *testing.T, reader, content string) {
		findings := CheckFile(rules.APIServer, reader, known, File{Content: []byte(content), Secret: true}).Findings
		if strings.Contains(fmt.Sprint(findings), "hush") {
			t.Errorf("%v has content of a Secret", findings)
		}
		var config map[string]any
		if yaml.Unmarshal([]byte(content), &config) == nil {
			findings = append(findingsOf(Kubelet{Version: known, Config: config}), findings...)
		}
		for _, finding := range findings {
			if strings.ContainsAny(finding.Text, "\r\n\x1b") {
				t.Errorf("%q is not one line of text", finding.Text)
			}
		}
	})
}
