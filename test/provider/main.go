// SPDX-License-Identifier: Apache-2.0

// Provider is a small infrastructure provider of the contract v1beta1, with faults on request. Tests install it from
// infrastructure-components.yaml. It provisions RackClusters, and its webhook requires their spec.rack.
//
// The value of spec.rack selects a fault:
//
//	full     a terminal failure
//	hot      a condition in status.v1beta2 only
//	crash    the process ends when it reconciles the object
//	silent   the webhook does not answer updates
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"

	admissionv1 "k8s.io/api/admission/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/manager/signals"
	metrics "sigs.k8s.io/controller-runtime/pkg/metrics/server"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

func main() {
	var webhooks webhook.Options
	flag.StringVar(&webhooks.Host, "webhook-host", "127.0.0.1", "address of the webhook")
	flag.IntVar(&webhooks.Port, "webhook-port", 9443, "port of the webhook")
	flag.StringVar(&webhooks.CertDir, "webhook-cert-dir", "", "folder with tls.crt and tls.key")
	health := flag.String("health-addr", ":9440", "address of the probes")
	flag.Parse()
	if err := run(webhook.NewServer(webhooks), *health); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(webhooks webhook.Server, health string) error {
	if os.Getenv("RACK_TOKEN") != "valid" {
		return errors.New("the racks refuse RACK_TOKEN")
	}
	connection, err := config.GetConfig()
	if err != nil {
		return err
	}
	mgr, err := manager.New(connection, manager.Options{WebhookServer: webhooks, HealthProbeBindAddress: health, Metrics: metrics.Options{BindAddress: "0"}})
	if err != nil {
		return err
	}
	mgr.GetWebhookServer().Register("/validate", &admission.Webhook{Handler: admission.HandlerFunc(validate)})
	err = errors.Join(mgr.AddReadyzCheck("running", func(*http.Request) error { return nil }),
		builder.ControllerManagedBy(mgr).For(newObject("infrastructure.cluster.x-k8s.io", "RackCluster")).Complete(reconciler{mgr.GetClient()}))
	if err != nil {
		return err
	}
	return mgr.Start(signals.SetupSignalHandler())
}

func newObject(group, kind string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(schema.GroupVersionKind{Group: group, Version: "v1beta1", Kind: kind})
	return object
}

func rackOf(object *unstructured.Unstructured) string {
	rack, _, _ := unstructured.NestedString(object.Object, "spec", "rack")
	return rack
}

func validate(ctx context.Context, request admission.Request) admission.Response {
	object := &unstructured.Unstructured{}
	if err := object.UnmarshalJSON(request.Object.Raw); err != nil || rackOf(object) == "" {
		return admission.Denied("spec.rack is required")
	}
	if rackOf(object) == "silent" && request.Operation == admissionv1.Update {
		<-ctx.Done()
	}
	return admission.Allowed("")
}

type reconciler struct{ client.Client }

func (r reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	rack, cluster := newObject("infrastructure.cluster.x-k8s.io", "RackCluster"), newObject("cluster.x-k8s.io", "Cluster")
	if err := r.Get(ctx, request.NamespacedName, rack); err != nil || len(rack.GetOwnerReferences()) == 0 {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	// Like other providers, it reads the owner in its own API version.
	if err := r.Get(ctx, client.ObjectKey{Namespace: rack.GetNamespace(), Name: rack.GetOwnerReferences()[0].Name}, cluster); err != nil {
		return reconcile.Result{}, err
	}
	status := `{"ready": true}`
	switch rackOf(rack) {
	case "full":
		status = `{"failureReason": "InsufficientResources", "failureMessage": "the rack is full"}`
	case "hot":
		status = `{"v1beta2": {"conditions": [{"type": "Ready", "status": "False", "reason": "TooHot", "message": "the rack cools down"}]}}`
	case "crash":
		fmt.Fprintln(os.Stderr, "cannot go on with", request.Name)
		os.Exit(3)
	}
	return reconcile.Result{}, r.Status().Patch(ctx, rack, client.RawPatch(types.MergePatchType, []byte(`{"status": `+status+`}`)))
}
