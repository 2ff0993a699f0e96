// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/addons/delivering"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/dockermachine"
	hostops "github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/providers/imagestore"
)

func someImages(command *cobra.Command, arguments []string) error {
	if len(arguments) == 0 {
		return operations.UsageErrorf("%s needs at least one image", command.CommandPath())
	}
	return nil
}

func (t *tool) imageLoadCommand() *cobra.Command {
	return t.deliveryCommand(features.Images, &cobra.Command{
		Use:   "load IMAGE|FILE... --cluster NAME",
		Short: "Load your own images into the machines of a cluster",
		Long: `Load images of the container engine, or archives in Docker's or the OCI format, into all machines of a
cluster of containers or hosts. Archives may be compressed, and - is the standard input.

The command returns when the running machines have the images. Machines that come later, or are down now, get
them too. No machine is replaced, and kubelets do not remove the images until slipway image forget.`,
		Example: `  slipway image load app:1 --cluster demo
  slipway image load images.tar.gz --cluster demo`,
		Args: someImages,
	}, func(ctx context.Context, call deliveryCall) error {
		return t.loadImages(ctx, call.management, call.flags.target, call.cluster, delivering.Load{Sources: call.arguments}, call.flags.timeout)
	})
}

func (t *tool) imageForgetCommand() *cobra.Command {
	return t.deliveryCommand(features.Images, &cobra.Command{
		Use:   "forget IMAGE... --cluster NAME",
		Short: "Stop giving loaded images to the machines of a cluster",
		Long: `Undo slipway image load: new machines of the cluster do not get these images, and Slipway deletes its stored
copies. Running Pods continue. Kubelets remove the images when they are unused and disk space is short.`,
		Example:           `  slipway image forget app:1 --cluster demo`,
		Args:              someImages,
		ValidArgsFunction: cobra.NoFileCompletions,
	}, func(ctx context.Context, call deliveryCall) error {
		if err := call.management.imageLoader(ctx, call.flags.target, call.cluster).Forget(ctx, call.arguments); err != nil {
			return err
		}
		return t.waitForDelivery(ctx, call.management, call.cluster, call.flags.timeout, "Released "+strings.Join(call.arguments, ", "))
	})
}

func (m *managementCluster) imageLoader(ctx context.Context, target targetFlags, cluster *clusterv1.Cluster) delivering.Loader {
	loader := delivering.Loader{Client: m.client, Cluster: cluster, Engine: imageEngineHost(target.kubeconfig)}
	if state, found := findLocalState(ctx, m, kubeconfigHomes(target.kubeconfig)); found && !state.NoControllers {
		loader.Store = imagestore.Store(state.ImageStorePath())
	}
	return loader
}

func (t *tool) loadImages(ctx context.Context, m *managementCluster, target targetFlags, cluster *clusterv1.Cluster, request delivering.Load,
	timeout time.Duration,
) error {
	machines, disconnect := m.connectMachines(target)
	defer disconnect()
	p, loader := newProgress(t.err, t.now), m.imageLoader(ctx, target, cluster)
	loader.Machines = machines
	loader.Step, loader.Note = func(step string) { p.println("%s ...", step) }, t.printNote
	names, err := loader.Load(ctx, request)
	if err != nil {
		return err
	}
	return t.waitForDelivery(ctx, m, cluster, timeout, "Loaded "+plan.JoinFirst(names, 10, ", "))
}

func (t *tool) listLoadedImages(ctx context.Context, flags deliveryFlags, output format) error {
	m, cluster, err := t.findCluster(ctx, flags.target, flags.cluster, harmlessUse)
	if err != nil {
		return err
	}
	listed, err := delivery.ImagesOf(cluster)
	if err != nil {
		return err
	}
	// Users that may not read the Secret get only the list.
	if now, err := delivering.ReadProgress(ctx, m.client, client.ObjectKeyFromObject(cluster)); err == nil && len(listed.Items) > 0 {
		for _, problem := range now.Problems {
			t.warnf("%s", problem)
		}
		if waiting := slices.Concat(now.Pending, now.Later); len(waiting) > 0 {
			t.printNote("these Machines may not have the images yet: %s", plan.JoinFirst(waiting, 3, ", "))
		}
	}
	if output != formatTable {
		return output.print(t.out, append([]delivery.Image{}, listed.Items...))
	}
	rows := [][]string{{"IMAGE", "ARCHITECTURE", "SIZE", "DIGEST"}}
	for _, image := range listed.Items {
		rows = append(rows, []string{image.Name, image.Architecture, fmt.Sprintf("%.1f MB", float64(image.Size)/1e6), fmt.Sprintf("%.19s", image.Digest)})
	}
	return writeTable(t.out, rows)
}

// connectMachines reaches containers and hosts from this machine.
func (m *managementCluster) connectMachines(target targetFlags) (_ access.Provider, disconnect func()) {
	options := m.containerEngine(target)
	options.RecordPath = "" // only the controllers update it
	connector, pool := containers.NewConnector(options), remote.NewPool()
	return access.Providers{dockermachine.Access{Connector: connector, Objects: m.client}, hostops.NewClient(pool, m.client)}, func() {
		pool.Close()
		_ = connector.Close()
	}
}
