// SPDX-License-Identifier: Apache-2.0

// Package delivering has the decisions of the commands that load images into a cluster and set its registries.
package delivering

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/delivery"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/providers/nodedelivery"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Check refuses a Cluster whose machines would get nothing.
func Check(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, feature features.Feature) error {
	if err := feature.CheckCluster(cluster); err != nil {
		return fmt.Errorf("Cluster %s: %w", cluster.Name, err)
	}
	ref, dev := cluster.Spec.InfrastructureRef, &infrav1.DevCluster{}
	inMemory := ref.Kind == "DevCluster" && c.Get(ctx, client.ObjectKey{Namespace: cluster.Namespace, Name: ref.Name}, dev) == nil &&
		dev.Spec.Backend.InMemory != nil
	switch resume := operations.ResumeCommand(cluster); {
	case inMemory:
		return fmt.Errorf("Cluster %s runs neither in containers nor on hosts, so Slipway cannot change its nodes", cluster.Name)
	case cluster.DeletionTimestamp != nil:
		return fmt.Errorf("Cluster %s is being deleted", cluster.Name)
	case resume != "":
		return fmt.Errorf("Cluster %s is paused; resume it first: %s", cluster.Name, resume)
	}
	return nil
}

// annotate changes the present annotations of a Cluster, so that commands at the same time lose nothing.
func annotate(ctx context.Context, c client.Client, cluster *clusterv1.Cluster, change func(*clusterv1.Cluster) error) error {
	return retry.RetryOnConflict(wait.Backoff{Steps: 3 * operations.MaxWriteAttempts, Duration: 20 * time.Millisecond, Jitter: 2}, func() error {
		before := &clusterv1.Cluster{}
		if err := c.Get(ctx, client.ObjectKeyFromObject(cluster), before); err != nil {
			return err
		}
		if before.UID != cluster.UID {
			return fmt.Errorf("Cluster %s was replaced; repeat the command", cluster.Name)
		}
		after := before.DeepCopy()
		if err := change(after); err != nil {
			return err
		}
		return c.Patch(ctx, after, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{}), operations.FieldOwner)
	})
}

func listMachines(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) ([]*clusterv1.Machine, error) {
	all, err := nodedelivery.ListMachines(ctx, c, cluster)
	return slices.DeleteFunc(all, func(machine *clusterv1.Machine) bool {
		return machine.DeletionTimestamp != nil || features.OfOtherProvider(machine.Spec.InfrastructureRef.Kind)
	}), err
}

// Architectures returns the sorted architectures of a cluster's Nodes.
func Architectures(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster) (found []string, _ error) {
	all, err := listMachines(ctx, c, cluster)
	for _, machine := range all {
		if info := machine.Status.NodeInfo; info != nil && info.Architecture != "" {
			found = append(found, info.Architecture)
		}
	}
	slices.Sort(found)
	return slices.Compact(found), err
}

// Progress has the names of Machines by their receipts.
type Progress struct {
	Done, Pending []string
	// Busy is true if one of Pending waits for another operation.
	Busy bool
	// Later have not begun their bootstrap.
	Later []string
	// Problems each name a Machine and a cause.
	Problems []string
}

// ReadProgress compares the receipts with the present settings, which another command may have changed again.
func ReadProgress(ctx context.Context, c client.Reader, key client.ObjectKey) (p Progress, _ error) {
	cluster, secret := &clusterv1.Cluster{}, &corev1.Secret{}
	err := c.Get(ctx, key, cluster)
	if name := effective.Of(cluster).RegistriesSecret.Value; name != "" {
		err = client.IgnoreNotFound(c.Get(ctx, client.ObjectKey{Namespace: key.Namespace, Name: name}, secret))
	}
	if err != nil {
		return p, err
	}
	all, err := listMachines(ctx, c, cluster)
	request := delivery.Request(cluster, secret.ResourceVersion)
	for _, machine := range all {
		paused, why := lifecycle.Paused(cluster, machine)
		switch receipt := delivery.ReceiptOf(machine); {
		case !delivery.Bootstrapped(machine):
			p.Later = append(p.Later, machine.Name)
		case receipt.Request != request && paused:
			p.Problems = append(p.Problems, fmt.Sprintf("Machine %s follows after its pause: %s", machine.Name, why))
		case receipt.Request != request:
			p.Pending, p.Busy = append(p.Pending, machine.Name), p.Busy || receipt.Request == delivery.Busy
		case receipt.Reason != "":
			p.Problems = append(p.Problems, fmt.Sprintf("Machine %s: %s", machine.Name, receipt.Message))
		default:
			p.Done = append(p.Done, machine.Name)
		}
	}
	return p, err
}

// Wait returns when each running machine has a result, and an error unless all have succeeded.
func Wait(ctx context.Context, c client.Reader, key client.ObjectKey, limit time.Duration, show func(Progress)) (last Progress, _ error) {
	err := operations.Wait{Limit: limit, Late: func(string) error { return nil }}.Until(ctx, func(ctx context.Context) (_ string, err error) {
		if last, err = ReadProgress(ctx, c, key); err == nil {
			show(last)
		}
		return strings.Join(last.Pending, ", "), err
	})
	if err != nil {
		return last, err
	}
	problems := last.Problems
	if len(last.Pending) > 0 {
		advice := "check that the controllers run and are not older than this program"
		if last.Busy {
			advice = "an update in place or a restore of etcd must end first"
		}
		problems = append(problems, fmt.Sprintf("no result from Machine %s within %s; %s", plan.JoinFirst(last.Pending, 3, ", "), limit, advice))
	}
	if len(problems) > 0 {
		return last, fmt.Errorf("the change has reached %s, and the controllers keep trying the others: %s",
			phrase.Plural(len(last.Done), "machine"), plan.JoinFirst(problems, 5, "; "))
	}
	return last, nil
}
