// SPDX-License-Identifier: Apache-2.0

package components

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	runtimev1 "github.com/slipway-project/slipway/api/runtime/v1beta2"
	"github.com/slipway-project/slipway/internal/management/components/program"
	"github.com/slipway-project/slipway/internal/model/credentials"
)

const (
	certManagerGroup = "cert-manager.io"
	injectAnnotation = certManagerGroup + "/inject-ca-from"
	caKey            = "ca.crt"
	// The key of the authority is not kept, so nothing but the one Secret can use it, and a long lifetime adds little risk.
	certificateLifetime = 10 * 365 * 24 * time.Hour
	renewBefore         = 365 * 24 * time.Hour
)

// clientConfigs returns the addresses of an object's webhooks, to be changed in place.
func clientConfigs(object *unstructured.Unstructured) []map[string]any {
	var holders []any
	switch object.GetKind() {
	case crdKind:
		webhook, _, _ := unstructured.NestedFieldNoCopy(object.Object, "spec", "conversion", "webhook")
		holders = []any{webhook}
	case "MutatingWebhookConfiguration", "ValidatingWebhookConfiguration":
		holders, _ = object.Object["webhooks"].([]any)
	}
	var configs []map[string]any
	for _, one := range holders {
		holder, _ := one.(map[string]any)
		if config, ok := holder["clientConfig"].(map[string]any); ok {
			configs = append(configs, config)
		}
	}
	return configs
}

// dropPlaceholderBundles removes the bundles that cert-manager replaces. The API server refuses the invalid ones that
// older manifests have.
func (c *Components) dropPlaceholderBundles() {
	for _, object := range c.Objects {
		for _, config := range clientConfigs(object) {
			if object.GetAnnotations()[injectAnnotation] != "" {
				delete(config, "caBundle")
			}
		}
	}
}

// issueCertificates does the work of cert-manager: it replaces each Certificate with its Secret, and adds the authority
// to the webhooks. moreHosts are added to each certificate.
func (c *Components) issueCertificates(ctx context.Context, reader client.Reader, now time.Time, moreHosts ...string) error {
	bundles := map[string]string{}
	var kept []*unstructured.Unstructured
	for _, object := range c.Objects {
		if object.GroupVersionKind().Group != certManagerGroup {
			kept = append(kept, object)
			continue
		}
		if object.GetKind() != "Certificate" {
			continue
		}
		name, _, _ := unstructured.NestedString(object.Object, "spec", "secretName")
		hosts, _, _ := unstructured.NestedStringSlice(object.Object, "spec", "dnsNames")
		data, expires, err := ensureCertificate(ctx, reader, client.ObjectKey{Namespace: object.GetNamespace(), Name: name}, append(hosts, moreHosts...), now)
		if err != nil {
			return fmt.Errorf("issue Certificate %s: %w", object.GetName(), err)
		}
		if c.certificatesExpire.IsZero() || expires.Before(c.certificatesExpire.Time) {
			c.certificatesExpire = metav1.NewTime(expires)
		}
		secret, encoded := c.newObject("v1", "Secret", object.GetNamespace(), name), map[string]any{}
		for key, value := range data {
			encoded[key] = base64.StdEncoding.EncodeToString(value)
		}
		secret.Object["type"], secret.Object["data"] = string(corev1.SecretTypeTLS), encoded
		kept = append(kept, secret)
		bundles[client.ObjectKeyFromObject(object).String()] = base64.StdEncoding.EncodeToString(data[caKey])
	}
	c.Objects, c.bundles = kept, bundles
	for _, object := range c.Objects {
		annotations := object.GetAnnotations()
		from := annotations[injectAnnotation]
		if from == "" {
			continue
		}
		for _, config := range clientConfigs(object) {
			config["caBundle"] = bundles[from]
			if bundles[from] == "" {
				return fmt.Errorf("%s %s needs Certificate %s, which is not among the components", object.GetKind(), object.GetName(), from)
			}
		}
		delete(annotations, injectAnnotation)
		object.SetAnnotations(annotations)
	}
	return nil
}

// ensureCertificate returns the data of the existing Secret if it is still good, because a new certificate interrupts
// the webhooks until the provider has loaded it.
func ensureCertificate(ctx context.Context, reader client.Reader, key client.ObjectKey, hosts []string, now time.Time) (data map[string][]byte, expires time.Time, err error) {
	if key.Name == "" {
		return nil, expires, fmt.Errorf("it has no spec.secretName")
	}
	existing := &corev1.Secret{}
	if err := reader.Get(ctx, key, existing); client.IgnoreNotFound(err) != nil {
		return nil, expires, err
	}
	roots := x509.NewCertPool()
	pair, err := tls.X509KeyPair(existing.Data[corev1.TLSCertKey], existing.Data[corev1.TLSPrivateKeyKey])
	needsRenewal := func(host string) bool {
		_, err := pair.Leaf.Verify(x509.VerifyOptions{DNSName: host, Roots: roots, CurrentTime: now.Add(renewBefore)})
		return err != nil
	}
	if err == nil && roots.AppendCertsFromPEM(existing.Data[caKey]) && !slices.ContainsFunc(hosts, needsRenewal) {
		return existing.Data, pair.Leaf.NotAfter, nil
	}
	authority, err := credentials.NewWebhookAuthority(key.Name, certificateLifetime, now, rand.Reader)
	if err != nil {
		return nil, expires, err
	}
	serving, err := credentials.NewServingCertificate(authority, hosts, rand.Reader)
	return map[string][]byte{caKey: authority.Cert, corev1.TLSCertKey: serving.Cert, corev1.TLSPrivateKeyKey: serving.Key}, now.Add(certificateLifetime), err
}

// useLoopback makes the API server call the provider's webhooks on ports of its own machine. It returns the Deployments that serve some.
func (c *Components) useLoopback(deployments []*appsv1.Deployment, ports map[string]program.Ports) map[string]bool {
	address := func(deployment string) string { return fmt.Sprintf("https://127.0.0.1:%d", ports[deployment].Webhook) }
	c.loopback = address(c.manager)
	behind := map[string]string{}
	for _, service := range c.ofKind("Service") {
		behind[service.GetName()] = c.selectedBy(service, deployments)
		// The annotation is for ExtensionConfigs, and for the webhooks that the provider creates when it runs.
		port := strconv.Itoa(ports[behind[service.GetName()]].Webhook)
		service.SetAnnotations(labels.Merge(service.GetAnnotations(), labels.Set{runtimev1.LoopbackPortAnnotation: port}))
	}
	// Users may create the ExtensionConfig of a runtime extension later.
	prefix, _ := splitName(c.Name)
	serving := map[string]bool{c.manager: prefix == "runtime-extension" || len(c.ofKind(runtimev1.ExtensionConfigKind)) > 0}
	for _, d := range deployments {
		serving[d.Name] = serving[d.Name] || program.HasWebhookPort(d) && c.mayCreateCRDs(d)
	}
	for _, object := range c.Objects {
		for _, config := range clientConfigs(object) {
			service, found := config["service"].(map[string]any)
			if !found {
				continue
			}
			name, _ := service["name"].(string)
			path, _ := service["path"].(string)
			deployment := cmp.Or(behind[name], c.manager)
			config["url"], serving[deployment] = address(deployment)+path, true
			delete(config, "service")
		}
	}
	return serving
}

// selectedBy returns the Deployment behind a Service; in doubt, the one with the provider's controllers.
func (c *Components) selectedBy(service *unstructured.Unstructured, deployments []*appsv1.Deployment) string {
	selector, _, _ := unstructured.NestedStringMap(service.Object, "spec", "selector")
	selected := c.manager
	for _, d := range deployments {
		if labels.SelectorFromValidatedSet(selector).Matches(labels.Set(d.Spec.Template.Labels)) {
			selected = d.Name
			if selected == c.manager {
				break
			}
		}
	}
	return selected
}

var loopbackURL = regexp.MustCompile(`^https://127\.0\.0\.1:\d+`)

// followPort updates a webhook that the provider has created under an earlier version of Slipway, which replaced its Service with a URL.
func (c *Components) followPort(config map[string]any) {
	if address, ok := config["url"].(string); ok && c.loopback != "" {
		config["url"] = loopbackURL.ReplaceAllLiteralString(address, c.loopback)
	}
}
