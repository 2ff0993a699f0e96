// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy/controllers"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/management/components"
	"github.com/slipway-project/slipway/internal/management/standalone/install"
	"github.com/slipway-project/slipway/internal/management/webhook"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/management/adoption"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

type adoptionFlags struct {
	target               targetFlags
	image, conversionURL string
	dryRun, undo         bool
	timeout              time.Duration
}

// withoutProviders leaves the infrastructure to the providers that run already.
var withoutProviders = Disabled{PartDocker, PartHosts, PartMemory}

func (t *tool) adoptCommand() *cobra.Command {
	var flags adoptionFlags
	command := &cobra.Command{
		Use:   "adopt",
		Short: "Take over a management cluster from Cluster API's controllers",
		Long: `Replace the core, kubeadm bootstrap and kubeadm control-plane managers of Cluster API by Slipway's
controllers, in a live management cluster. Other providers keep running.

First it reports the providers and clusters, and forecasts the work of Slipway's controllers. It refuses if
they would replace a machine, or if an object uses a feature that Slipway lacks. Then it stops the managers,
and replaces their CRDs and webhooks. The original state is saved in the cluster, so you can repeat the
command after an interruption, or return to Cluster API's managers with --undo. It needs the rights of an
administrator.`,
		Example: `  slipway adopt --kubeconfig management.kubeconfig --dry-run
  slipway adopt --kubeconfig management.kubeconfig --image registry.example.com/slipway:v1.0.0

  # without Pods; it prints the command that runs the controllers
  slipway adopt --kubeconfig management.kubeconfig --conversion-url https://192.0.2.10:9443

  slipway adopt --kubeconfig management.kubeconfig --undo`,
		Args: noArguments,
		RunE: func(command *cobra.Command, _ []string) error {
			return t.adoptManagementCluster(command.Context(), flags)
		},
	}
	flags.target.addClusterFlags(command)
	f := command.Flags()
	f.StringVar(&flags.image, "image", "", "run the controllers as Pods from this image")
	f.StringVar(&flags.conversionURL, "conversion-url", "", "install no Pods: you run slipway controllers, which the API server reaches at this URL")
	f.BoolVar(&flags.dryRun, "dry-run", false, "only print the report")
	f.BoolVar(&flags.undo, "undo", false, "give the management cluster back to Cluster API's managers")
	addTimeoutFlag(command, &flags.timeout, 5*time.Minute, positiveOnly, "limit for the forecast, and for each wait")
	return command
}

// check validates the flags, and returns the endpoint of the conversion.
func (f adoptionFlags) check() (*webhook.Endpoint, error) {
	switch {
	case f.undo && (f.dryRun || f.image != "" || f.conversionURL != ""):
		return nil, operations.UsageErrorf("--undo restores the recorded installation; omit --dry-run, --image and --conversion-url")
	case f.image != "" && f.conversionURL != "":
		return nil, operations.UsageErrorf("--image runs the controllers as Pods, and with --conversion-url you run them; use only one of them")
	case !f.undo && !f.dryRun && f.image == "" && f.conversionURL == "":
		return nil, operations.UsageErrorf("slipway adopt needs --image for the controllers' Pods, or --conversion-url if you run them; --dry-run only reports")
	case f.image != strings.Join(strings.Fields(f.image), ""):
		return nil, operations.UsageErrorf("--image: %q is not the name of an image", f.image)
	}
	return (&conversionFlags{url: f.conversionURL}).endpoint()
}

func (t *tool) adoptManagementCluster(ctx context.Context, flags adoptionFlags) error {
	conversion, err := flags.check()
	if err != nil {
		return err
	}
	m, err := t.connect(ctx, flags.target)
	if err != nil {
		return err
	}
	options := adoption.Options{
		Client: m.client, NewestVersion: components.ClusterAPIVersion, Patience: flags.timeout,
		Progress: func(line string) { fmt.Fprintln(t.err, phrase.OneLine(line)) },
		Install: func(ctx context.Context, objects []client.Object) error {
			return install.Objects(ctx, m.config, objects, m.withWarnings)
		},
		Forecast: func(ctx context.Context, namespaces []string, crds []*apiextensionsv1.CustomResourceDefinition) (forecast.AdoptionForecast, error) {
			return t.forecastAdoption(ctx, m, namespaces, crds, flags.timeout)
		},
	}
	if flags.undo {
		if err := adoption.Undo(ctx, options); err != nil {
			return err
		}
		_, err = fmt.Fprintln(t.out, "Cluster API's managers run this management cluster again.")
		return err
	}
	if err := options.Install(ctx, nil); err != nil { // it checks the version of the server
		return err
	}
	if options.Objects, err = t.wiring.InstalledObjects(Installation{Disabled: withoutProviders, Conversion: conversion}); err != nil {
		return err
	}
	if flags.image != "" {
		options.Objects = append(options.Objects, t.wiring.SharingObjects()...)
		if options.Controllers, err = controllerPods(flags.image); err != nil {
			return err
		}
	}
	report, err := adoption.Inspect(ctx, options)
	if err != nil {
		return err
	}
	if err := printAdoptionReport(t.out, report); err != nil {
		return err
	}
	if flags.dryRun {
		return report.Err()
	}
	if err := adoption.Adopt(ctx, options, report); err != nil {
		return err
	}
	return printAdoptionResult(t.out, flags.target, conversion)
}

// controllerPods returns the objects that run the controllers.
func controllerPods(image string) ([]client.Object, error) {
	objects, err := controllers.Objects()
	for _, object := range objects {
		if deployment, ok := object.(*appsv1.Deployment); ok {
			pod := &deployment.Spec.Template.Spec
			pod.Containers[0].Image = image
			pod.Containers[0].Args = append(pod.Containers[0].Args, "--disable="+withoutProviders.flagValue())
			// Cluster API's managers tolerate this taint, so their cluster may have no other nodes.
			pod.Tolerations = []corev1.Toleration{{Key: "node-role.kubernetes.io/control-plane", Effect: corev1.TaintEffectNoSchedule}}
		}
	}
	return objects, err
}

func (t *tool) forecastAdoption(
	ctx context.Context, m *managementCluster, namespaces []string, crds []*apiextensionsv1.CustomResourceDefinition, limit time.Duration,
) (forecast.AdoptionForecast, error) {
	known, err := newScheme()
	if err != nil {
		return forecast.AdoptionForecast{}, err
	}
	selected := map[string]bool{}
	for _, namespace := range namespaces {
		selected[namespace] = true
	}
	connected, done := context.WithCancel(ctx)
	defer done()
	workloads, err := t.newPlanner(m, planFlags{}).ConnectWorkloads(connected, selected)
	if err != nil {
		return forecast.AdoptionForecast{}, err
	}
	return forecast.ForecastAdoption(ctx, forecast.ForecastOptions{
		Source: forecast.Source{Reader: m.client, Workloads: workloads, Extensions: m.extensions(), Namespaces: namespaces},
		Scheme: known, Controllers: t.wiring.SimulatedControllers(), Start: t.now(), Timeout: limit,
	}, crds)
}
