// SPDX-License-Identifier: Apache-2.0

// Provider is a small infrastructure provider of the contract v1beta1, with faults on request. Tests install it from
// infrastructure-components.yaml. It provisions RackClusters, and its webhook requires their spec.rack. Its
// RackMachines and RackControlPlanes use the core kinds as the controllers of other providers do. The subcommands
// operator and migrate are the programs of operator-components.yaml.
//
// The value of a RackCluster's spec.rack selects a fault:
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
	"time"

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

const (
	coreGroup           = "cluster.x-k8s.io"
	infrastructureGroup = "infrastructure." + coreGroup
	controlPlaneGroup   = "controlplane." + coreGroup
	// pollInterval replaces watches of the core kinds.
	pollInterval = 250 * time.Millisecond
)

func main() {
	var err error
	switch arguments := os.Args[1:]; {
	case len(arguments) > 0 && arguments[0] == "operator":
		err = runOperator(arguments[1:])
	case len(arguments) == 2 && arguments[0] == "migrate":
		err = migrate(arguments[1])
	default:
		err = run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	var webhooks webhook.Options
	flag.StringVar(&webhooks.Host, "webhook-host", "127.0.0.1", "address of the webhook")
	flag.IntVar(&webhooks.Port, "webhook-port", 9443, "port of the webhook")
	flag.StringVar(&webhooks.CertDir, "webhook-cert-dir", "", "folder with tls.crt and tls.key")
	health := flag.String("health-addr", ":9440", "address of the probes")
	flag.Parse()
	if os.Getenv("RACK_TOKEN") != "valid" {
		return errors.New("the racks refuse RACK_TOKEN")
	}
	connection, err := config.GetConfig()
	if err != nil {
		return err
	}
	mgr, err := manager.New(connection, manager.Options{
		WebhookServer: webhook.NewServer(webhooks), HealthProbeBindAddress: *health, Metrics: metrics.Options{BindAddress: "0"},
	})
	if err != nil {
		return err
	}
	mgr.GetWebhookServer().Register("/validate", &admission.Webhook{Handler: admission.HandlerFunc(validate)})
	err = errors.Join(mgr.AddReadyzCheck("running", func(*http.Request) error { return nil }),
		addController(mgr, infrastructureGroup, "RackCluster", reconcileCluster), addController(mgr, infrastructureGroup, "RackMachine", reconcileMachine),
		addController(mgr, controlPlaneGroup, "RackControlPlane", reconcileControlPlane))
	if err != nil {
		return err
	}
	return mgr.Start(signals.SetupSignalHandler())
}

// addController repeats a step for each object of a kind that has an owner, until the step is done.
func addController(mgr manager.Manager, group, kind string, step func(context.Context, client.Client, *unstructured.Unstructured) (done bool, err error)) error {
	return builder.ControllerManagedBy(mgr).For(newObject(group, "v1beta1", kind)).Complete(reconcile.Func(func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
		object := newObject(group, "v1beta1", kind)
		if err := mgr.GetClient().Get(ctx, request.NamespacedName, object); err != nil || len(object.GetOwnerReferences()) == 0 {
			return reconcile.Result{}, client.IgnoreNotFound(err)
		}
		if done, err := step(ctx, mgr.GetClient(), object); done || err != nil {
			return reconcile.Result{}, err
		}
		return reconcile.Result{RequeueAfter: pollInterval}, nil
	}))
}

func newObject(group, version, kind string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(schema.GroupVersionKind{Group: group, Version: version, Kind: kind})
	return object
}

// readOwner returns nil without an owner of a core kind. Like other providers, it reads the owner in an API version of its choice.
func readOwner(ctx context.Context, c client.Client, object *unstructured.Unstructured, version, kind string) (*unstructured.Unstructured, error) {
	for _, reference := range object.GetOwnerReferences() {
		if reference.Kind == kind {
			owner := newObject(coreGroup, version, kind)
			if err := c.Get(ctx, client.ObjectKey{Namespace: object.GetNamespace(), Name: reference.Name}, owner); err != nil {
				return nil, err
			}
			return owner, nil
		}
	}
	return nil, nil
}

func text(object *unstructured.Unstructured, path ...string) string {
	value, _, _ := unstructured.NestedString(object.Object, path...)
	return value
}

func rackOf(object *unstructured.Unstructured) string { return text(object, "spec", "rack") }

func mergePatch(format string, arguments ...any) client.Patch {
	return client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, arguments...))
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

func reconcileCluster(ctx context.Context, c client.Client, rack *unstructured.Unstructured) (done bool, err error) {
	if cluster, err := readOwner(ctx, c, rack, "v1beta1", "Cluster"); cluster == nil {
		return false, err
	}
	status := `{"ready": true}`
	switch rackOf(rack) {
	case "full":
		status = `{"failureReason": "InsufficientResources", "failureMessage": "the rack is full"}`
	case "hot":
		status = `{"v1beta2": {"conditions": [{"type": "Ready", "status": "False", "reason": "TooHot", "message": "the rack cools down"}]}}`
	case "crash":
		fmt.Fprintln(os.Stderr, "cannot continue with", rack.GetName())
		os.Exit(3)
	}
	return true, c.Status().Patch(ctx, rack, mergePatch(`{"status": %s}`, status))
}
