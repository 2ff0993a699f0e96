// SPDX-License-Identifier: Apache-2.0

package hostcluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/outcomes"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// keysRecheck finds a lost key within a minute, although a process without a watch remembers a Secret for 30 seconds.
const keysRecheck = 25 * time.Second

// hostPatience lets a second inspection confirm the trouble of a Host, because one may meet a reboot or an update of its node.
const hostPatience = 2 * time.Minute

// Losses are the objects that the running nodes of a cluster do not need, and that their next repair, update or removal does.
type Losses struct {
	// InUse is true if the cluster has Hosts.
	InUse bool
	// Key is a missing Secret with the SSH key of KeyHost.
	Key, KeyHost string
	// Host is being deleted, although Machine stays on it.
	Host, Machine string
	// Stopped is the outcome of StoppedHost, whose controller is blocked or keeps failing under a Ready Machine. Other Machines report their Hosts.
	Stopped     plan.Cause
	StoppedHost string
}

// holder covers the fields of a Host that observeLosses reads.
func holder(object client.Object) string {
	return fmt.Sprint(object.GetGeneration(), object.GetDeletionTimestamp() != nil, stopOf(object.(*hostsv1.Host)) != nil)
}

// stopOf returns the outcome of a Host whose controller is blocked or fails; nil for other Hosts.
func stopOf(host *hostsv1.Host) *outcomes.Outcome {
	for _, o := range outcomes.In(host.Status.Conditions) {
		if o.State == outcomes.Blocked || o.State == outcomes.Failing {
			return &o
		}
	}
	return nil
}

func clusterOfHost(ctx context.Context, reader engine.Reader, host client.Object) []engine.Key {
	if claim := host.(*hostsv1.Host).Spec.Claim; claim != nil {
		return ofCluster(ctx, reader, engine.Key{Namespace: host.GetNamespace(), Name: claim.Cluster})
	}
	return nil
}

func observeLosses(ctx context.Context, reader engine.Reader, cluster *clusterv1.Cluster, all []hostsv1.Host) (lost Losses, _ error) {
	used := slices.DeleteFunc(slices.Clone(all), func(host hostsv1.Host) bool {
		return host.Spec.Claim == nil || host.Spec.Claim.Phase != hostsv1.ClaimActive || host.Spec.Claim.Cluster != cluster.Name
	})
	slices.SortFunc(used, func(a, b hostsv1.Host) int { return strings.Compare(a.Name, b.Name) })
	lost.InUse = len(used) > 0
	checked := map[string]bool{"": true}
	for i := range used {
		host := &used[i]
		keys := []string{host.Spec.KeySecret}
		if host.Spec.Jump != nil {
			keys = append(keys, host.Spec.Jump.KeySecret)
		}
		for _, key := range keys {
			if checked[key] {
				continue
			}
			checked[key] = true
			if err := reader.APIReader().Get(ctx, engine.Key{Namespace: host.Namespace, Name: key}, &corev1.Secret{}); err != nil {
				lost.Key, lost.KeyHost = key, host.Name
				return lost, client.IgnoreNotFound(err)
			}
		}
		stop := stopOf(host)
		isStopped := stop != nil && reader.Now().Sub(stop.LastTransitionTime.Time) >= hostPatience && lost.StoppedHost == ""
		if host.DeletionTimestamp == nil && !isStopped || cluster.DeletionTimestamp != nil || lost.Host != "" {
			continue
		}
		switch machine, err := stayingMachine(ctx, reader, host); {
		case err != nil:
			return lost, err
		case machine == nil:
		case host.DeletionTimestamp != nil:
			lost.Host, lost.Machine = host.Name, machine.Name
		case conditions.HasStatus(machine.Status.Conditions, clusterv1.ReadyCondition, metav1.ConditionTrue):
			lost.Stopped, lost.StoppedHost = plan.Cause{Reason: stop.Reason, Message: stop.Message}, host.Name
		}
	}
	return lost, nil
}

// stayingMachine returns the Machine on a claimed Host; nil if that is gone or being deleted.
func stayingMachine(ctx context.Context, reader engine.Reader, host *hostsv1.Host) (*clusterv1.Machine, error) {
	claimant, machine := &hostsv1.HostMachine{}, &clusterv1.Machine{}
	if err := reader.Get(ctx, engine.Key{Namespace: host.Namespace, Name: host.Spec.Claim.Machine}, claimant); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	owners := engine.OwnerKeys(claimant, clusterv1.GroupVersion.WithKind(clusterv1.MachineKind).GroupKind())
	if len(owners) == 0 {
		return nil, nil
	}
	if err := reader.APIReader().Get(ctx, owners[0], machine); err != nil || machine.DeletionTimestamp != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return machine, nil
}

// planLosses is the decision for a provisioned HostCluster.
func planLosses(s Snapshot) plan.Decision {
	decided := plan.Converge(clusterv1.ProvisionedReason)
	switch lost := s.Losses; {
	case !lost.InUse:
		return decided
	case lost.Key != "":
		decided = plan.Block(hostsv1.LoginFailedReason, fmt.Sprintf("Secret %s with the SSH key of Host %s does not exist any more, so its node cannot be "+
			"repaired, updated or removed; store the key again with slipway host add --key, or restore the Secret", lost.Key, lost.KeyHost)).For("Secret", lost.Key)
	case lost.Host != "":
		decided = plan.Block("HostDeleting", fmt.Sprintf("Host %s is being deleted, and stays while Machine %s runs on it; to free it, "+
			"move its volumes to other Nodes, and then delete that Machine", lost.Host, lost.Machine)).For(hostsv1.HostKind, lost.Host)
	case lost.StoppedHost != "":
		decided = plan.Block(lost.Stopped.Reason, fmt.Sprintf("the node on Host %s works, but its next repair or update may fail: %s",
			lost.StoppedHost, lost.Stopped.Message)).For(hostsv1.HostKind, lost.StoppedHost)
	}
	return decided.RecheckAt(s.Now.Add(keysRecheck))
}
