// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/manager/signals"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
	"sigs.k8s.io/yaml"
)

// migrate is the init container of the operator. It creates a ConfigMap.
func migrate(name string) error {
	c, err := client.New(config.GetConfigOrDie(), client.Options{})
	if err != nil {
		return err
	}
	return client.IgnoreAlreadyExists(c.Create(context.Background(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "rack-system", Name: name}}))
}

// runOperator is the second Deployment. It has the flags of Azure Service Operator, and creates its CRD in the same way.
func runOperator(arguments []string) error {
	webhooks, options := webhook.Options{}, manager.Options{LeaderElectionID: "operator"}
	flags := flag.NewFlagSet("operator", flag.ExitOnError)
	flags.StringVar(&webhooks.Host, "webhook-host", "127.0.0.1", "address of the webhooks")
	flags.IntVar(&webhooks.Port, "webhook-port", 9443, "port of the webhooks")
	flags.StringVar(&webhooks.CertDir, "webhook-cert-dir", "", "folder with tls.crt and tls.key")
	flags.StringVar(&options.HealthProbeBindAddress, "health-addr", "", "address of the probes")
	flags.StringVar(&options.Metrics.BindAddress, "metrics-addr", "0", "address of the metrics")
	flags.BoolVar(&options.LeaderElection, "enable-leader-election", false, "wait for a lease, which works only in a Pod")
	_ = flags.Parse(arguments) // it exits after an error
	options.WebhookServer = webhook.NewServer(webhooks)
	mgr, err := manager.New(config.GetConfigOrDie(), options)
	if err != nil {
		return err
	}
	ctx := signals.SetupSignalHandler()
	migrated := client.ObjectKey{Namespace: os.Getenv("POD_NAMESPACE"), Name: "migrated"}
	if err := errors.Join(checkIdentity(), mgr.GetAPIReader().Get(ctx, migrated, &corev1.ConfigMap{})); err != nil {
		return err
	}
	if changed, err := applyCRD(ctx, mgr.GetClient()); changed || err != nil {
		return err // the next process finds the CRD
	}
	mgr.GetWebhookServer().Register("/convert", http.HandlerFunc(convert))
	mgr.GetWebhookServer().Register("/validate-shelf", &admission.Webhook{Handler: admission.HandlerFunc(validateShelf)})
	if err := mgr.AddReadyzCheck("running", func(*http.Request) error { return nil }); err != nil {
		return err
	}
	return mgr.Start(ctx)
}

// checkIdentity reads the projected token.
func checkIdentity() error {
	token, err := os.ReadFile(os.Getenv("IDENTITY_FILE"))
	if err != nil {
		return err
	}
	_, rest, _ := strings.Cut(string(token), ".")
	encoded, _, _ := strings.Cut(rest, ".")
	claims, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || !strings.Contains(string(claims), `"aud":["racks"]`) || !strings.Contains(string(claims), "serviceaccount:rack-system:operator") {
		return fmt.Errorf("the token has the claims %s", claims)
	}
	return nil
}

// applyCRD writes the CRD if its conversion differs from the file in more than the authority.
func applyCRD(ctx context.Context, c client.Client) (changed bool, err error) {
	text, err := os.ReadFile("crds/shelves.yaml")
	if err != nil {
		return false, err
	}
	wanted := &unstructured.Unstructured{}
	if err := yaml.Unmarshal(text, wanted); err != nil {
		return false, err
	}
	live := wanted.DeepCopy()
	if err := c.Get(ctx, client.ObjectKeyFromObject(live), live); err != nil {
		return true, errors.Join(client.IgnoreNotFound(err), c.Create(ctx, wanted))
	}
	conversion := func(crd *unstructured.Unstructured) map[string]any {
		fields, _, _ := unstructured.NestedMap(crd.Object, "spec", "conversion")
		unstructured.RemoveNestedField(fields, "webhook", "clientConfig", "caBundle")
		return fields
	}
	if reflect.DeepEqual(conversion(live), conversion(wanted)) {
		return false, nil
	}
	wanted.SetResourceVersion(live.GetResourceVersion())
	return true, c.Update(ctx, wanted)
}

func convert(w http.ResponseWriter, request *http.Request) {
	var review struct {
		Request struct {
			UID, DesiredAPIVersion string
			Objects                []map[string]any
		}
	}
	if err := json.NewDecoder(request.Body).Decode(&review); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	for _, object := range review.Request.Objects {
		object["apiVersion"] = review.Request.DesiredAPIVersion
	}
	w.Header().Set("Content-Type", "application/json")
	response := map[string]any{"uid": review.Request.UID, "convertedObjects": review.Request.Objects, "result": metav1.Status{Status: metav1.StatusSuccess}}
	// The API server reports a broken answer.
	_ = json.NewEncoder(w).Encode(map[string]any{"apiVersion": "apiextensions.k8s.io/v1", "kind": "ConversionReview", "response": response})
}

func validateShelf(_ context.Context, request admission.Request) admission.Response {
	if request.Name == "crooked" {
		return admission.Denied("the shelf is crooked")
	}
	return admission.Allowed("")
}
