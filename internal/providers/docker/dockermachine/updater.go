// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"cmp"
	"context"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
)

// updater implements access.Updater.
type updater struct {
	Snapshot
	docker    *containers.Client
	container containers.Machine
}

func (u updater) Metadata() cloudconfig.Metadata {
	return cloudconfig.Metadata{
		LocalHostname: u.docker.MachineName(u.container.Key), InstanceID: string(lifecycle.FirstUID(u.DockerMachine)), Address: u.container.Address.String(),
	}
}

func (u updater) Adapt(steps []cloudconfig.Step) []cloudconfig.Step {
	return cloudconfig.WithProviderID(cloudconfig.WithQuickStaticPods(operations.KeepIPv6(steps, u.container)), u.ProviderID)
}

func (u updater) CheckFiles(ctx context.Context) error { return u.docker.CheckFiles(ctx) }

func (u updater) HasPrograms(version, image string) bool {
	present, updated := u.DockerMachine.Annotations[inplace.ImageAnnotation]
	if !updated {
		present = u.DockerMachine.Spec.CustomImage
	}
	standard := containers.NodeImage(version)
	return version == u.Machine.Spec.Version && cmp.Or(image, standard) == cmp.Or(present, standard)
}

func (u updater) Stage(ctx context.Context, staging access.Staging) (bool, error) {
	if !staging.Programs && len(staging.Removed) == 0 {
		return true, nil
	}
	err := u.docker.StageImage(ctx, containers.StageSpec{
		Machine: u.container.Key, Cluster: keyOf(u.Cluster), Image: cmp.Or(staging.Image, containers.NodeImage(staging.Version)), Version: staging.Version,
		Folder: access.UpdateFolder, Programs: staging.Programs, Paths: staging.Removed,
	})
	return err == nil, err
}

func (u updater) GetsClients(ctx context.Context) (bool, error) {
	return u.docker.RoutesTo(ctx, keyOf(u.Cluster), u.container.Address)
}

func (u updater) Source(ctx context.Context, version, image string) string {
	found, _ := u.docker.Image(ctx, cmp.Or(image, containers.NodeImage(version)))
	return found.ID
}
