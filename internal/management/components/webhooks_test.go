// SPDX-License-Identifier: Apache-2.0

package components

import (
	"context"
	"encoding/base64"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/slipway-project/slipway/test/eventually"
)

const rackWebhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: late}
webhooks:
- name: late.racks.slipway.dev
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {url: %q, caBundle: %s}
  rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: [rackmachines], operations: [CREATE]}]`

func TestAwaitWebhooks(t *testing.T) {
	s := startServer(t)
	text := strings.Replace(readRack(t), "operations: [CREATE, UPDATE]", "operations: [CONNECT]", 1)
	must(t, s.install(t, text, Source{}, Request{}))
	rack, err := Parse([]byte(text), Source{}, lookup)
	must(t, err)

	var started, switchedOff atomic.Bool
	refusal := &admission.Webhook{Handler: admission.HandlerFunc(func(context.Context, admission.Request) admission.Response {
		return admission.Errored(http.StatusInternalServerError, errors.New("it has no spec"))
	})}
	webhook := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !started.Load() {
			panic(http.ErrAbortHandler)
		}
		if switchedOff.Load() {
			http.NotFound(w, r)
			return
		}
		refusal.ServeHTTP(w, r)
	}))
	defer webhook.Close()
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: webhook.Certificate().Raw})
	must(t, s.Client.Create(t.Context(), parseObject(t, fmt.Sprintf(rackWebhook, webhook.URL, base64.StdEncoding.EncodeToString(authority)))))

	eventually.NoError(t, "the failed call is reported", func() error {
		if err := s.AwaitWebhooks(t.Context(), rack, time.Second); !strings.Contains(fmt.Sprint(err), "late.racks.slipway.dev") {
			return errors.Join(errors.New("it does not name the webhook"), err)
		}
		return nil
	})
	defer time.AfterFunc(time.Second, func() { started.Store(true) }).Stop()
	if err := s.AwaitWebhooks(t.Context(), rack, time.Minute); err != nil || !started.Load() {
		t.Errorf("got %v, and started=%t; want to wait for the webhook, whose refusal is an answer", err, started.Load())
	}

	switchedOff.Store(true)
	if err := s.AwaitWebhooks(t.Context(), rack, 5*time.Second); err != nil {
		t.Errorf("got %v; a provider that does not serve a kind has answered too", err)
	}

	webhook.Close()
	lost := s.Installer
	lost.Client, err = client.New(&rest.Config{Host: webhook.URL}, client.Options{Mapper: s.Client.RESTMapper()})
	must(t, err)
	expectError(t, lost.AwaitWebhooks(t.Context(), rack, time.Second), "connection refused")
}
