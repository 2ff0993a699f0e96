// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"net/http/httptest"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons/podadmission"
)

// checkFailingWebhook uses a webhook whose server has stopped.
func checkFailingWebhook(t *testing.T, c *Connections, writes client.Client, events <-chan engine.WorkloadEvent) {
	t.Helper()
	stopped := httptest.NewTLSServer(nil)
	stopped.Close()
	want := podadmission.Webhook{Name: "pods.example.com", Kind: podadmission.Validating, Configuration: "policy"}
	configuration := &admissionv1.ValidatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: want.Configuration},
		Webhooks: []admissionv1.ValidatingWebhook{{
			Name: want.Name, ClientConfig: admissionv1.WebhookClientConfig{URL: &stopped.URL},
			SideEffects: new(admissionv1.SideEffectClassNone), AdmissionReviewVersions: []string{"v1"},
			Rules: []admissionv1.RuleWithOperations{{
				Operations: []admissionv1.OperationType{admissionv1.Create},
				Rule:       admissionv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"pods"}},
			}},
		}},
	}
	if err := writes.Create(t.Context(), configuration); err != nil {
		t.Fatal(err)
	}
	reports := func() bool {
		got, known := c.FailingWebhook(demo, want.Name != "")
		return known && got == want
	}
	reports()
	awaitEvent(t, events, "the webhook is named", reports)
	// slipway why suggests this patch.
	if err := writes.Patch(t.Context(), configuration, client.RawPatch(types.StrategicMergePatchType, []byte(want.IgnorePatch()))); err != nil {
		t.Fatal(err)
	}
	want = podadmission.Webhook{}
	awaitEvent(t, events, "Pods are admitted", reports)
	pods := &corev1.PodList{}
	if err := writes.List(t.Context(), pods); err != nil || len(pods.Items) > 0 {
		t.Errorf("the dry runs have left %d Pods (%v)", len(pods.Items), err)
	}
}
