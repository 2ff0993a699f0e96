// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/maintenancepolicy"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func patchControllers(docker *containers.Connector, objects client.Reader, options cli.ControllerOptions) []registeredController {
	if options.Disabled.Has(cli.PartCore) || options.Disabled.Has(partMaintenance) {
		return nil
	}
	return []registeredController{register(maintenancepolicy.Controller(supplies{docker, objects, options}))}
}

// supplies knows the images and bundles of the providers in this process, and assumes that other providers have theirs.
type supplies struct {
	docker  *containers.Connector
	objects client.Reader
	options cli.ControllerOptions
}

// Image does not rely on a later pull, because a rollout may delete a machine before its successor finds that the tag does not exist.
func (s supplies) Image(ctx context.Context, name, version string) error {
	if s.options.Disabled.Has(cli.PartDocker) {
		return nil
	}
	docker, err := s.docker.Client(ctx)
	if err != nil {
		return err
	}
	name = cmp.Or(name, containers.NodeImage(version))
	if image, err := docker.Image(ctx, name); err != nil || image.Exists {
		return err
	}
	return cmp.Or(docker.PreflightImage(ctx, name), fmt.Errorf("the container engine lacks image %s; get it with: docker pull %[1]s", name))
}

func (s supplies) Bundles(ctx context.Context, cluster client.ObjectKey, version string) error {
	if s.options.Disabled.Has(cli.PartHosts) {
		return nil
	}
	list := &hostsv1.HostList{}
	if err := s.objects.List(ctx, list, client.InNamespace(cluster.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("list Hosts: %w", err)
	}
	var architectures []string
	for i := range list.Items {
		if host := &list.Items[i]; host.Spec.Claim != nil && host.Spec.Claim.Cluster == cluster.Name {
			architectures = append(architectures, host.Status.System.Architecture)
		}
	}
	slices.Sort(architectures)
	for _, architecture := range slices.Compact(architectures) {
		if architecture == "" {
			return errors.New("one of its Hosts has not reported its architecture; see: slipway get hosts")
		}
		if _, err := bundles.Find("", version, architecture); err != nil {
			return fmt.Errorf("the controllers have no binaries of %s for %s hosts; on their machine, run: "+
				"slipway image build --hosts --kubernetes-version %[1]s --architecture %[2]s", version, architecture)
		}
	}
	return nil
}
