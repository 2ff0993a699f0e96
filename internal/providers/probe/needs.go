// SPDX-License-Identifier: Apache-2.0

package probe

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
	"github.com/slipway-project/slipway/internal/system/platform"
	"github.com/slipway-project/slipway/internal/system/proxies"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// parallelDials limits the connections to the hosts of one cluster.
const parallelDials = 8

func (c Checker) checkStore(ctx context.Context, question Question) error {
	of := question.Needs
	return cmp.Or(c.tryStore(ctx, question, of.Snapshots(), of.HasSnapshots), c.tryStore(ctx, question, of.Volumes, false))
}

func (c Checker) tryStore(ctx context.Context, question Question, of needs.Store, hasSnapshots bool) error {
	if of.BucketServer != "" {
		if err := connect(ctx, of.BucketServer, proxies.ForServer(of.BucketServer)); err != nil {
			return fmt.Errorf("the target's controllers do not reach %s, the store of %s: %w; check routes, firewalls and their proxy variables",
				of.BucketServer, of.Policy, err)
		}
	}
	if of.Folder == "" {
		return nil
	}
	cluster := types.NamespacedName{Namespace: question.Namespace, Name: question.Name}
	count, err := c.CountSnapshots(ctx, of.Folder, cluster)
	switch {
	case err != nil:
	case platform.Access(of.Folder, platform.Writable) != nil:
		err = fmt.Errorf("user %d may not write to %s; allow that", os.Geteuid(), of.Folder)
	case of.HasVolumes && platform.Access(filepath.Join(of.Folder, cluster.String(), volumetasks.DescriptionsFolder), platform.Writable) != nil:
		err = fmt.Errorf("their folder %s lacks the backups of the cluster's volumes; copy its subfolder %s there", of.Folder, cluster)
	case count == 0 && hasSnapshots:
		err = fmt.Errorf("their folder %s lacks the cluster's snapshots; copy its subfolder %s there", of.Folder, cluster)
	default:
		return nil
	}
	return fmt.Errorf("the target's controllers cannot use the store of %s: %w, or change the policy to a bucket", of.Policy, err)
}

func checkBundles(wanted []needs.Bundle) error {
	for _, bundle := range wanted {
		if _, err := bundles.Find("", bundle.Version, bundle.Architecture); err != nil {
			return fmt.Errorf("the target's controllers could replace no machine: %w; build it on their machine with: %s (to a target that manages itself, "+
				"slipway pivot then sends it)", err,
				shell.Command("slipway image build --hosts --kubernetes-version %s --architecture %s", bundle.Version, bundle.Architecture))
		}
	}
	return nil
}

// checkServers does not log in, because the keys are still in the source.
func checkServers(ctx context.Context, addresses []string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelDials)
	for _, address := range addresses {
		group.Go(func() error { return dial(ctx, address) })
	}
	if err := group.Wait(); err != nil {
		return fmt.Errorf("the target's controllers do not reach one of its hosts: %w; check routes and firewalls, or set spec.jump of the Host", err)
	}
	return nil
}

func dial(ctx context.Context, address string) error {
	connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err == nil {
		_ = connection.Close() // nothing was written
	}
	return err
}
