// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"errors"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Release makes the controllers clean Hosts whose machines are gone, and returns the Hosts afterwards. force also permits Hosts with a
// foreign claim. If it refuses one Host, it changes none.
func (v Inventory) Release(ctx context.Context, names []string, force bool) ([]hostsv1.Host, error) {
	selected, err := v.named(ctx, names)
	if err != nil {
		return nil, err
	}
	// A host can also be a Host in another namespace.
	machines := &hostsv1.HostMachineList{}
	if err = v.Client.List(ctx, machines); apierrors.IsForbidden(err) {
		err = v.Client.List(ctx, machines, client.InNamespace(v.Namespace))
	}
	if err != nil {
		return nil, fmt.Errorf("list HostMachines: %w", err)
	}
	claims := make([]*hostsv1.HostClaim, len(selected))
	for i := range selected {
		if claims[i], err = v.releasedClaim(&selected[i], machines.Items, force); err != nil {
			return nil, err
		}
	}
	var cleaned []hostsv1.Host
	for i := range selected {
		host := &selected[i]
		if claims[i] == nil {
			v.Report("Host %s is not assigned to a Machine, so there is nothing to release.", host.Name)
			continue
		}
		v.Report("Cleaning Host %s. That removes its former node with its data, also its local volumes.", host.Name)
		if err := v.whileUnchanged(ctx, host, func() error {
			before := host.DeepCopy()
			host.Spec.Claim = claims[i].DeepCopy()
			return v.Client.Patch(ctx, host, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
		}); err != nil {
			return nil, fmt.Errorf("release Host %s: %w", host.Name, err)
		}
		cleaned = append(cleaned, *host)
	}
	return v.awaitRelease(ctx, cleaned, names)
}

func (v Inventory) awaitRelease(ctx context.Context, cleaned []hostsv1.Host, names []string) ([]hostsv1.Host, error) {
	after, err := v.wait(ctx, cleaned, "cleaned", releaseTimeout, func(before, now *hostsv1.Host) bool {
		return now == nil || now.Spec.Claim == nil || !ptr.Equal(now.Spec.Claim, before.Spec.Claim)
	})
	if err != nil {
		return nil, err
	}
	var failures []error
	for i := range after {
		if claim := after[i].Spec.Claim; claim != nil && claim.Phase == hostsv1.ClaimQuarantined {
			failures = append(failures, fmt.Errorf("Host %s is quarantined again: %s; then run: %s", after[i].Name, claim.Message, Command("release", &after[i])))
		}
	}
	if len(failures) > 0 {
		return nil, errors.Join(failures...)
	}
	return v.Check(ctx, names)
}

// releasedClaim returns the claim with which the controllers clean a Host; nil if it has nothing to clean.
func (v Inventory) releasedClaim(host *hostsv1.Host, machines []hostsv1.HostMachine, force bool) (*hostsv1.HostClaim, error) {
	claim := hostsv1.HostClaim{ID: host.Status.ForeignClaimID}
	if host.Spec.Claim != nil {
		claim = *host.Spec.Claim
	}
	if claim.ID == "" {
		return nil, nil
	}
	if _, paused := host.Annotations[clusterv1.PausedAnnotation]; paused {
		return nil, fmt.Errorf("Host %s is paused; resume it first with: %s", host.Name,
			shell.Command("kubectl annotate host %s%s %s-", host.Name, operations.NamespaceFlag(host.Namespace), clusterv1.PausedAnnotation))
	}
	at := slices.IndexFunc(machines, func(machine hostsv1.HostMachine) bool {
		return machine.Spec.Claim != nil && machine.Spec.Claim.ID == claim.ID
	})
	if at >= 0 && (claim.Phase == "" || claim.Phase == hostsv1.ClaimActive) {
		machine := &machines[at]
		if first := machine.Spec.Claim.Host; machine.Namespace == host.Namespace && first != host.Name && host.Spec.Claim == nil {
			return nil, fmt.Errorf("Host %s is the server of Host %s, whose node it runs; remove it with: %s", host.Name, first, Command("remove", host))
		}
		name := machine.Name
		if owner := metav1.GetControllerOf(machine); owner != nil {
			name = owner.Name
		}
		return nil, fmt.Errorf("Host %s serves HostMachine %s/%s; to free it, scale down or delete the cluster, or replace the machine with: %s",
			host.Name, machine.Namespace, machine.Name, shell.Command("kubectl delete machine %s%s", name, operations.NamespaceFlag(machine.Namespace)))
	}
	// An active claim may have come here with a copy of the Host, and its machine may live in another management cluster.
	if host.Spec.Claim == nil || claim.Phase == hostsv1.ClaimActive {
		if err := v.confirmForeign(host, force); err != nil {
			return nil, err
		}
	}
	claim.Phase, claim.Message = hostsv1.ClaimReleasing, ""
	return &claim, nil
}

func (v Inventory) confirmForeign(host *hostsv1.Host, force bool) error {
	owner, cause := "claim "+host.Status.ForeignClaimID, hosts.Errors(host.Status.Findings)
	if claim := host.Spec.Claim; claim != nil {
		owner = "HostMachine " + claim.Machine
		cause = fmt.Sprintf("its %s is not in this management cluster; to destroy its node, run: %s --force", owner, Command("release", host))
	}
	if !force {
		return fmt.Errorf("Host %s may be a node of another cluster: %s", host.Name, cause)
	}
	for _, finding := range host.Status.Findings {
		if finding.Check == hostsv1.CheckClaim {
			owner = finding.Message
		}
	}
	warning := fmt.Sprintf("Releasing Host %s destroys a node of another cluster with its data (%s)", host.Name, owner)
	if v.Confirm == nil {
		return errors.New(warning + "; to confirm that without a terminal, add --yes")
	}
	yes, err := v.Confirm(warning + ".\nDestroy the node?")
	if err == nil && !yes {
		err = errors.New("no Host is released")
	}
	return err
}

// whileUnchanged repeats a write with a resource version after changes of the status. A decision about an older spec is void.
func (v Inventory) whileUnchanged(ctx context.Context, host *hostsv1.Host, write func() error) error {
	uid, generation := host.UID, host.Generation
	for attempt := 1; ; attempt++ {
		if err := write(); !apierrors.IsConflict(err) || attempt == operations.MaxWriteAttempts {
			return err
		}
		current := &hostsv1.Host{}
		if err := v.Client.Get(ctx, client.ObjectKeyFromObject(host), current); err != nil {
			return err
		}
		*host = *current
		if host.UID != uid || host.Generation != generation {
			return errors.New("it has changed meanwhile; run the command again")
		}
	}
}
