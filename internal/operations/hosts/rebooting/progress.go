// SPDX-License-Identifier: Apache-2.0

package rebooting

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Left returns the Machines that have yet to reboot for the Run of a command, in their order.
func Left(tree clustertree.Tree, run hostcare.Run) (left []*clusterv1.Machine) {
	for i := range tree.Machines {
		if run.Active() && run.Policy == "" && run.Awaits(&tree.Machines[i]) {
			left = append(left, &tree.Machines[i])
		}
	}
	slices.SortFunc(left, hostcare.Compare)
	return left
}

// Rows is the table of a dry run.
func Rows(tree clustertree.Tree, run hostcare.Run) [][]string {
	rows := [][]string{{"MACHINE", "NODE", "STEPS"}}
	for _, machine := range Left(tree, run) {
		steps := "drain"
		if run.Secret != "" {
			steps += ", patch"
		}
		if machines.IsControlPlane(machine) && len(tree.ControlPlaneMachines()) > 1 {
			steps += ", hand over"
		}
		rows = append(rows, []string{machine.Name, machine.Status.NodeRef.Name, steps + ", reboot"})
	}
	return rows
}

// WaitCommand is not slipway rollout reboot, which would begin again after the end.
func WaitCommand(cluster metav1.Object) string {
	return shell.Command("slipway rollout status cluster/%s%s", cluster.GetName(), operations.NamespaceFlag(cluster.GetNamespace()))
}

func stopError(cluster metav1.Object, run hostcare.Run) error {
	return fmt.Errorf("the reboots of Cluster %s have stopped: %s", cluster.GetName(), run.StopMessage(cluster))
}

// Machines reads the Machines of a Cluster.
func Machines(ctx context.Context, c client.Reader, cluster client.ObjectKey) ([]clusterv1.Machine, error) {
	list := &clusterv1.MachineList{}
	err := c.List(ctx, list, client.InNamespace(cluster.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: cluster.Name})
	return list.Items, err
}

// Wait returns when a Run has ended or stopped.
func Wait(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, id string, limit time.Duration, report func(string)) error {
	key := client.ObjectKeyFromObject(cluster)
	var drain BlockedDrain
	return Poll(ctx, limit, report, "follow them with: "+WaitCommand(cluster), func(ctx context.Context) (string, error) {
		list, err := Machines(ctx, c, key)
		tree := clustertree.Tree{Cluster: &clusterv1.Cluster{}, Machines: list}
		if err = cmp.Or(err, c.Get(ctx, key, tree.Cluster)); err != nil {
			return Unread(err)
		}
		switch run, resume := hostcare.RunOf(tree.Cluster), operations.ResumeCommand(tree.Cluster); {
		case run.Stopped != "":
			return "", stopError(cluster, run)
		case run.ID == id && run.Canceled, run.ID != id && len(Left(tree, hostcare.Run{ID: id})) > 0:
			return "", fmt.Errorf("the reboots of Cluster %s were canceled, or others have followed them", key.Name)
		case run.ID != id || !run.Active():
			return "", nil
		case resume != "":
			return "the Cluster is paused; " + resume, nil
		}
		return diagnosis.RebootProgress(tree), drain.Check(time.Now(), postponed(tree)...)
	})
}

// postponed returns the Machines whose reboots wait, once no other host is rebooting.
func postponed(tree clustertree.Tree) (waiting []*clusterv1.Machine) {
	run := hostcare.RunOf(tree.Cluster)
	for i := range tree.Machines {
		if run.Waiting != "" && hostcare.RecordOf(&tree.Machines[i]).Run == run.ID {
			waiting = append(waiting, &tree.Machines[i])
		}
	}
	return waiting
}

// Unread continues a Poll after most failed reads, because the management cluster may run on the host that reboots.
func Unread(err error) (pending string, final error) {
	if apierrors.IsNotFound(err) || apierrors.IsUnauthorized(err) {
		return "", err
	}
	return operations.ErrorText(err), nil
}

// Poll reports each new pending work, until there is none. advice follows a timeout or an interruption.
func Poll(ctx context.Context, limit time.Duration, report func(string), advice string, read func(context.Context) (pending string, err error)) error {
	return operations.Wait{Limit: limit, Report: report, Advice: "the controllers continue, " + advice}.Until(ctx, func(ctx context.Context) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, 15*time.Second) // a host that reboots may not close its connections
		defer cancel()
		return read(ctx)
	})
}
