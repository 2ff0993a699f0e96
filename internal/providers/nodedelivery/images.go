// SPDX-License-Identifier: Apache-2.0

package nodedelivery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// maxPeers limits the machines that one attempt asks for an image.
const maxPeers = 10

// syncImages continues after a failure, so that one lost image keeps no other from the node.
func (o Operator) syncImages(ctx context.Context, cluster *clusterv1.Cluster, n node) error {
	listed, err := delivery.ImagesOf(cluster)
	if err != nil {
		return err
	}
	for name := range n.loaded { // unpinning leaves the removal to the kubelet, which spares images in use
		if !slices.ContainsFunc(listed.Items, func(image delivery.Image) bool { return image.Name == name && image.Architecture == n.architecture }) {
			err = cmp.Or(err, run(ctx, n.Node, `ctr images label "$@"`, nil, io.Discard, name, pinnedLabel+"=", loadedLabel+"="))
		}
	}
	peers := sync.OnceValue(func() []func() node { return o.findPeers(ctx, cluster, n) })
	var lost []string
	for _, image := range listed.Items {
		if !n.needs(image) {
			continue
		}
		switch failed := o.loadFromAny(ctx, cluster, n, image, peers); {
		case failed != nil && ctx.Err() != nil: // SSH would report a host that does not answer
			return cmp.Or(err, fmt.Errorf("%s has not arrived within %s; over a slow connection, use a registry", image.Name, attemptTimeout))
		case errors.Is(failed, errSource):
			lost = append(lost, image.Name)
		case failed != nil:
			err = cmp.Or(err, fmt.Errorf("load %s: %w", image.Name, failed))
		}
	}
	if err == nil && len(lost) > 0 {
		return fmt.Errorf("neither the controllers nor a machine that answers have an intact copy of %s; run %s, or slipway image forget",
			plan.JoinFirst(lost, 3, ", "), shell.Command("slipway image load IMAGE --cluster %s -n %s", cluster.Name, cluster.Namespace))
	}
	return err
}

// loadFromAny falls back on the other nodes of the cluster, which are the only source after a move.
func (o Operator) loadFromAny(ctx context.Context, cluster *clusterv1.Cluster, n node, image delivery.Image, peers func() []func() node) error {
	if o.Store != "" {
		if err := n.load(ctx, image, o.Store.For(client.ObjectKeyFromObject(cluster)).Copy); !errors.Is(err, errSource) {
			return err
		}
	}
	for _, inspect := range peers() {
		if peer := inspect(); peer.has(image) {
			if err := n.load(ctx, image, peer.source(ctx)); !errors.Is(err, errSource) {
				return err
			}
		}
	}
	return errSource
}

// findPeers returns functions that each ask one machine once. A machine that does not answer has no images.
func (o Operator) findPeers(ctx context.Context, cluster *clusterv1.Cluster, of node) (peers []func() node) {
	all, _ := ListMachines(ctx, o.Objects, cluster) // the next attempt reads them again
	// The order of a map is random, so that later attempts ask other machines.
	candidates := map[*clusterv1.Machine]bool{}
	for _, machine := range all {
		if info := machine.Status.NodeInfo; machine.Name != of.machine && delivery.Bootstrapped(machine) && (info == nil || info.Architecture == of.architecture) {
			candidates[machine] = true
		}
	}
	for machine := range candidates {
		peers = append(peers, sync.OnceValue(func() node {
			peer, _ := o.inspect(ctx, machine)
			return peer
		}))
	}
	return peers[:min(len(peers), maxPeers)]
}

// ListMachines returns the Machines of a Cluster.
func ListMachines(ctx context.Context, objects client.Reader, cluster *clusterv1.Cluster) (all []*clusterv1.Machine, _ error) {
	list := &clusterv1.MachineList{}
	err := objects.List(ctx, list, client.InNamespace(cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name})
	for i := range list.Items {
		if list.Items[i].Spec.ClusterName == cluster.Name {
			all = append(all, &list.Items[i])
		}
	}
	return all, err
}

// Send gives one machine images from the Store that its Cluster does not list yet. It returns the machine's architecture.
func (o Operator) Send(ctx context.Context, machine *clusterv1.Machine, images []delivery.Image) (string, error) {
	n, err := o.inspect(ctx, machine)
	for _, image := range images {
		if err == nil && n.needs(image) {
			err = n.load(ctx, image, o.Store.For(client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}).Copy)
		}
	}
	return n.architecture, err
}
