// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// Remove deletes Hosts without a machine, and the keys that only they use. It changes nothing on the hosts. force also permits
// quarantined Hosts. If it refuses one Host, it deletes none.
func (v Inventory) Remove(ctx context.Context, names []string, force bool) error {
	if len(names) == 0 {
		return nil
	}
	selected, err := v.named(ctx, names)
	if err != nil {
		return err
	}
	for i := range selected {
		if err := checkRemoval(&selected[i], force); err != nil {
			return err
		}
	}
	for i := range selected {
		host := &selected[i]
		if err := v.whileUnchanged(ctx, host, func() error {
			return v.Client.Delete(ctx, host, client.Preconditions{UID: &host.UID, ResourceVersion: &host.ResourceVersion}, protection.Checked)
		}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("remove Host %s: %w", host.Name, err)
		}
	}
	if _, err := v.wait(ctx, selected, "removed", checkTimeout, func(before, now *hostsv1.Host) bool { return now == nil || now.UID != before.UID }); err != nil {
		return err
	}
	for _, host := range selected {
		if host.Spec.Claim == nil {
			v.Report("Host %s/%s removed.", v.Namespace, host.Name)
		} else {
			v.Report("Host %s/%s removed. It was not cleaned and may still run its node; switch it off, or install it again.", v.Namespace, host.Name)
		}
	}
	return v.removeUnusedKeys(ctx, keySecrets(selected...))
}

// Quarantined reports whether a Host waits for its release. The status can be older than the claim.
func Quarantined(host *hostsv1.Host) bool {
	claim := host.Spec.Claim
	return claim != nil && (claim.Phase == hostsv1.ClaimQuarantined || claim.Phase == hostsv1.ClaimActive && host.Status.State == hostsv1.HostQuarantined)
}

func checkRemoval(host *hostsv1.Host, force bool) error {
	switch claim := host.Spec.Claim; {
	case claim == nil, Quarantined(host) && force:
		return nil
	case Quarantined(host):
		return fmt.Errorf("Host %s is quarantined and may still run its node; clean it with: %s; or add --force to remove it as it is", host.Name,
			Command("release", host))
	case claim.Phase == hostsv1.ClaimReleasing:
		return fmt.Errorf("Host %s is being cleaned; wait for that with: %s", host.Name, Command("release", host))
	default:
		return fmt.Errorf("Host %s serves HostMachine %s of Cluster %s; first scale down or delete the cluster, or delete that Machine while another Host is free",
			host.Name, claim.Machine, claim.Cluster)
	}
}
