// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// Inspector reads the facts of a host.
type Inspector func(context.Context, *hostsv1.Host) (hosts.Facts, error)

// ChangedHosts compares restored objects with the claims on the hosts. It returns, by Cluster, the Hosts that have lost their
// machine or got another since the backup. It skips hosts that do not answer.
func ChangedHosts(ctx context.Context, c client.Reader, inspect Inspector) (map[types.NamespacedName][]string, error) {
	all, err := List(ctx, c, "")
	if meta.IsNoMatchError(err) || err == nil && len(all) == 0 {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	machines := &hostsv1.HostMachineList{}
	if err := c.List(ctx, machines); err != nil {
		return nil, fmt.Errorf("list HostMachines: %w", err)
	}
	facts := make([]*hosts.Facts, len(all))
	var group errgroup.Group
	group.SetLimit(100) // each host that is off takes as long as a dial's limit
	for i := range all {
		group.Go(func() error {
			if found, err := inspect(ctx, &all[i]); err == nil {
				facts[i] = &found
			}
			return ctx.Err()
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	changed := map[types.NamespacedName][]string{}
	for i := range all {
		for _, cluster := range changedClusters(&all[i], facts[i], machines.Items) {
			key := types.NamespacedName{Namespace: all[i].Namespace, Name: cluster}
			changed[key] = append(changed[key], all[i].Name)
		}
	}
	return changed, nil
}

func changedClusters(host *hostsv1.Host, facts *hosts.Facts, machines []hostsv1.HostMachine) []string {
	claim := host.Spec.Claim
	if facts == nil || claim != nil && claim.ID == facts.ClaimID {
		return nil
	}
	var clusters []string
	if slices.ContainsFunc(machines, func(m hostsv1.HostMachine) bool {
		return hosts.Holds(&m, host) && m.Spec.ProviderID != "" && m.DeletionTimestamp == nil
	}) {
		clusters = append(clusters, claim.Cluster)
	}
	// A claim that was foreign before the backup is no change.
	machine, cluster, _ := strings.Cut(facts.ClaimOwner, " of Cluster ")
	if strings.HasPrefix(machine, "Machine "+host.Namespace+"/") && facts.ClaimID != host.Status.ForeignClaimID {
		clusters = append(clusters, cluster)
	}
	return slices.Compact(clusters)
}
