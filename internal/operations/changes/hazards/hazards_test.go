// SPDX-License-Identifier: Apache-2.0

package hazards

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/workload"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
)

// deprecatedAPI has to be replaced when Kubernetes 1.39 removes it.
const deprecatedAPI = "resource.k8s.io/v1beta2"

func createHazards(t *testing.T, c client.Client) {
	const budget = `{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: %s, namespace: default}, spec: {%s}, status: {%s}}`
	const hook = `{apiVersion: admissionregistration.k8s.io/v1, kind: %sWebhookConfiguration, metadata: {name: %s}, webhooks: [{name: a.b.test,
  sideEffects: None, admissionReviewVersions: [v1], clientConfig: {service: {namespace: default, name: absent}},
  rules: [{operations: [CREATE], apiGroups: [""], apiVersions: ["*"], resources: [%q]}], %s}]}`
	for _, text := range []string{
		`{apiVersion: ` + deprecatedAPI + `, kind: DeviceClass, metadata: {name: a}, spec: {}}`,
		`{apiVersion: v1, kind: Endpoints, metadata: {name: never-removed, namespace: default}}`,
		`{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: kube-system, labels: {app: dns}, annotations: {kubernetes.io/config.mirror: a}},
  spec: {nodeName: a, containers: [{name: a, image: a}]}}`,
		fmt.Sprintf(budget, "tight", "", "expectedPods: 1, currentHealthy: 1, desiredHealthy: 1"),
		fmt.Sprintf(budget, "loose", "", "expectedPods: 2, currentHealthy: 2, disruptionsAllowed: 1"),
		fmt.Sprintf(budget, "empty", "", "desiredHealthy: 1"),
		fmt.Sprintf(budget, "unhealthy", "unhealthyPodEvictionPolicy: AlwaysAllow", "expectedPods: 1, desiredHealthy: 1"),
		fmt.Sprintf(hook, "Mutating", "all", "*", ""),
		fmt.Sprintf(hook, "Validating", "dns", "pods", "objectSelector: {matchLabels: {app: dns}}"),
		fmt.Sprintf(hook, "Validating", "other-pods", "pods", "objectSelector: {matchLabels: {app: shop}}"),
		fmt.Sprintf(hook, "Validating", "other-namespace", "pods", "namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: shop}}"),
		fmt.Sprintf(hook, "Validating", "ignored", "pods", "failurePolicy: Ignore"),
		fmt.Sprintf(hook, "Validating", "exec", "pods/exec", ""),
	} {
		object := &unstructured.Unstructured{}
		err := yaml.Unmarshal([]byte(text), object)
		status := object.Object["status"]
		if err == nil {
			err = c.Create(t.Context(), object)
		}
		if err == nil && status != nil {
			object.Object["status"] = status
			err = c.Status().Update(t.Context(), object)
		}
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
	}
}

func TestFind(t *testing.T) {
	server, demo := servers.StartBareWith(t, []string{deprecatedAPI}), client.ObjectKey{Namespace: "default", Name: "demo"}
	connections := workload.New(workload.Options{Log: logr.Discard(), Secrets: fake.NewFakeClient(&corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "demo-kubeconfig"}, Data: map[string][]byte{"value": server.Kubeconfig(t, server.Address())},
	})})
	defer connections.Forget(demo)
	expect := func(to string, lines ...string) {
		t.Helper()
		eventually.NoProblem(t, fmt.Sprint("the warnings are ", lines), func() string {
			got := strings.Join(Find(t.Context(), connections, demo, to, time.Now()), "\n")
			if regexp.MustCompile("^" + strings.Join(lines, "\n") + "$").MatchString(got) {
				return ""
			}
			return "got: " + got
		})
	}
	expect("v1.39.0")
	c, err := connections.Writer(t.Context(), demo)
	if err != nil {
		t.Fatal(err)
	}
	createHazards(t, c)
	const others = "PodDisruptionBudget default/tight .*\n.* MutatingWebhookConfiguration all .*\n.* ValidatingWebhookConfiguration dns .*"
	expect("v1.38.9", others)
	expect("v1.39.0-rc.1", "Kubernetes 1.39 removes deviceclasses of "+deprecatedAPI+`.*\(up for \d.*`, others)
	server.Stop(t)
	expect("v1.39.0", "(?s)removed APIs.*budgets.*webhooks were not checked: .*")
}

func FuzzSamples(f *testing.F) {
	f.Add(deprecatedMetric+`{group="",removed_release="1.2",resource="a",version="v1"} 1`, startMetric+" NaN")
	f.Fuzz(func(t *testing.T, sample, start string) {
		for _, text := range describeRequests([]engine.ServerMetrics{{Samples: []string{sample, start}}}, version.MajorMinor(1, 37), time.Unix(1e9, 0)) {
			if len(text) > 2000 || strings.ContainsAny(text, "\n\x1b") {
				t.Errorf("%q", text)
			}
		}
	})
}
