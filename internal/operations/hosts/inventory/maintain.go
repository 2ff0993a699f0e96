// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/hosts/rebooting"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Maintain asks for the maintenance of a Host, and returns when it may be switched off.
func (v Inventory) Maintain(ctx context.Context, name string, allowOutage bool, limit time.Duration) error {
	host, err := v.annotate(ctx, name, func(host *hostsv1.Host) (string, error) {
		value := "true"
		allowOutage = allowOutage || host.Annotations[hostsv1.MaintenanceAnnotation] == hostcare.AllowOutage
		if allowOutage {
			value = hostcare.AllowOutage
		}
		err := v.checkMaintenance(ctx, host, allowOutage)
		if err == nil && !metav1.HasAnnotation(host.ObjectMeta, hostsv1.MaintenanceAnnotation) {
			v.announceDrain(ctx, host)
		}
		return `"` + value + `"`, err
	})
	if err == nil && host.Spec.Claim == nil {
		v.Timeout = min(limit, checkTimeout)
		_, err = v.Check(ctx, []string{name}) // until the controllers have seen the request, a machine may claim it
	}
	if err != nil {
		return err
	}
	back := Command("maintain", host) + " --done"
	err = v.follow(ctx, host, true, limit, "unless you run: "+back, func(machine *clusterv1.Machine) string {
		switch record := hostcare.RecordOf(machine); {
		case machines.Deleting(machine):
			return "Machine " + machine.Name + " is being deleted"
		case record.Step == "":
			return "waiting for the controllers"
		case !record.Maintenance || record.Step != hostcare.Away:
			return record.Message(machine)
		}
		return ""
	})
	if err == nil {
		v.Report("Host %s is in maintenance. Hand it back with: %s", name, back)
	}
	return err
}

func (v Inventory) announceDrain(ctx context.Context, host *hostsv1.Host) {
	machine, _, _ := v.machineOn(ctx, host) // checkMaintenance has reported a failure
	if machine == nil {
		return
	}
	v.Report("Draining Machine %s of Cluster %s now, also outside a maintenance window.", machine.Name, machine.Spec.ClusterName)
	if local := volumes.Guarded(machine); len(local) > 0 {
		v.Report("The Pods of its local volumes can run nowhere else, and stop until the maintenance ends: %s.", volumes.Names(local))
	}
}

// HandBack ends the maintenance of a Host, and returns when its Machine is Ready. That condition is false while Slipway's cordon remains.
func (v Inventory) HandBack(ctx context.Context, name string, limit time.Duration) error {
	host, err := v.annotate(ctx, name, func(*hostsv1.Host) (string, error) { return "null", nil })
	if err != nil {
		return err
	}
	err = v.follow(ctx, host, false, limit, "and you can run the command again to wait", func(machine *clusterv1.Machine) string {
		switch record := hostcare.RecordOf(machine); {
		case record.Maintenance && record.Step == hostcare.Away:
			return "waiting for the controllers"
		case record.Maintenance:
			return record.Message(machine)
		case !conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue):
			return "Machine " + machine.Name + " is not Ready"
		}
		return ""
	})
	if err != nil {
		return err
	}
	if err := v.Client.Get(ctx, client.ObjectKeyFromObject(host), host); err != nil {
		return err
	}
	if host.Spec.Claim != nil && host.Spec.Claim.Phase == hostsv1.ClaimActive {
		v.Report("Host %s is back in service.", name)
	} else {
		v.Report("Host %s is handed back, and serves no machine. Check it with: %s", name, Command("check", host))
	}
	return nil
}

// annotate sets the request of a Host to a JSON value.
func (v Inventory) annotate(ctx context.Context, name string, choose func(*hostsv1.Host) (string, error)) (*hostsv1.Host, error) {
	found, err := v.named(ctx, []string{name})
	if err != nil {
		return nil, err
	}
	value, err := choose(&found[0])
	if err != nil {
		return nil, fmt.Errorf("cannot maintain Host %s: %w", name, err)
	}
	patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%s}}}`, hostsv1.MaintenanceAnnotation, value))
	return &found[0], v.Client.Patch(ctx, &found[0], patch, operations.FieldOwner)
}

// machineOn returns the Machine of a Host, which may be nil, and all Machines of its Cluster.
func (v Inventory) machineOn(ctx context.Context, host *hostsv1.Host) (*clusterv1.Machine, []clusterv1.Machine, error) {
	if host.Spec.Claim == nil {
		return nil, nil, nil
	}
	all, err := rebooting.Machines(ctx, v.Client, client.ObjectKey{Namespace: host.Namespace, Name: host.Spec.Claim.Cluster})
	for i := range all {
		if hostcare.Serves(host, &all[i]) {
			return &all[i], all, nil
		}
	}
	return nil, all, err
}

// checkMaintenance leaves no request behind that would drain the host at some later time. The controllers check again, with etcd itself.
func (v Inventory) checkMaintenance(ctx context.Context, host *hostsv1.Host, allowOutage bool) error {
	machine, all, err := v.machineOn(ctx, host)
	switch {
	case host.Status.State == hostsv1.HostForeign:
		return errors.New("it runs a node that this management cluster cannot drain")
	case host.Spec.Claim == nil && host.Status.ForeignClaimID != "":
		return errors.New("it runs the node of another Host; maintain that one")
	case machine == nil || hostcare.RecordOf(machine).Maintenance:
		return err
	}
	if paused := conditions.Find(machine.Status.Conditions, clusterv1.PausedCondition); paused != nil && paused.Status == metav1.ConditionTrue {
		return fmt.Errorf("Machine %s is paused (%s); resume it first", machine.Name, paused.Message)
	}
	if !machines.IsControlPlane(machine) {
		return nil
	}
	count := 0
	for i := range all {
		if other := &all[i]; machines.IsControlPlane(other) {
			if record := hostcare.RecordOf(other); record.Maintenance {
				return errors.New("only one control plane can be in maintenance at a time: " + record.Message(other))
			}
			count++
		}
	}
	votes := conditions.HasStatus(machine.Status.Conditions, controlplanev1.EtcdMemberHealthyCondition, metav1.ConditionTrue)
	if others := machines.OtherServingControlPlanes(all, machine); votes && count > 1 && others <= count/2 {
		return fmt.Errorf("etcd would lose its quorum, with %d of %d control planes left; see: %s", others, count,
			shell.Command("slipway why cluster/%s%s", machine.Spec.ClusterName, operations.NamespaceFlag(host.Namespace)))
	}
	return rebooting.CheckControlPlane(machine, count, allowOutage)
}

// follow waits until the Machine of a Host has no pending work, or it has none.
func (v Inventory) follow(ctx context.Context, of *hostsv1.Host, requested bool, limit time.Duration, advice string, pending func(*clusterv1.Machine) string,
) error {
	var drain rebooting.BlockedDrain
	return rebooting.Poll(ctx, limit, func(text string) { v.Report("%s", text) }, advice, func(ctx context.Context) (string, error) {
		host := &hostsv1.Host{}
		if err := v.Client.Get(ctx, client.ObjectKeyFromObject(of), host); err != nil {
			return rebooting.Unread(err)
		}
		switch machine, _, err := v.machineOn(ctx, host); {
		case err != nil:
			return rebooting.Unread(err)
		case metav1.HasAnnotation(host.ObjectMeta, hostsv1.MaintenanceAnnotation) != requested:
			return "", fmt.Errorf("another client has changed the annotation %s of Host %s", hostsv1.MaintenanceAnnotation, host.Name)
		case machine != nil && requested:
			return pending(machine), drain.Check(time.Now(), machine)
		case machine != nil:
			return pending(machine), nil
		case host.Spec.Claim != nil && host.Spec.Claim.Phase == hostsv1.ClaimActive:
			return "its Machine is missing, and its node may still run", nil
		}
		return "", nil
	})
}

// MoveVolumes precedes Maintain. It moves nothing if that would refuse.
func (v Inventory) MoveVolumes(ctx context.Context, name string, allowOutage bool, tasks volumeops.Tasks, moved func(summary string)) error {
	found, err := v.named(ctx, []string{name})
	if err != nil {
		return err
	}
	if err := v.checkMaintenance(ctx, &found[0], allowOutage); err != nil {
		return fmt.Errorf("cannot maintain Host %s: %w", name, err)
	}
	machine, _, err := v.machineOn(ctx, &found[0])
	if err != nil || machine == nil {
		return err
	}
	tasks.Client, tasks.Cluster = v.Client, &clusterv1.Cluster{}
	if err := v.Client.Get(ctx, client.ObjectKey{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}, tasks.Cluster); err != nil {
		return err
	}
	return tasks.Vacate(ctx, machine, allowOutage, moved)
}
