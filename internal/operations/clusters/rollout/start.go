// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// StartingControllers pass a change on to other objects. They write their status before they act, so right after a change only their
// plans show that a rollout is about to start.
var StartingControllers = []string{"topology", "machinedeployment"}

// NotStarted describes a change that has not reached the groups yet; empty for none. The plans are from the StartingControllers.
func (s Status) NotStarted(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, plans []forecast.ControllerPlan) string {
	for _, next := range plans {
		ofCluster := strings.HasPrefix(next.Object, clusterv1.ClusterKind+" ")
		selected := len(s.Only) == 0 || ofCluster || slices.Contains(s.Only, strings.Replace(next.Object, " "+cluster.Namespace, "", 1))
		if selected && len(next.Actions) > 0 {
			return next.Object + " is about to " + next.Actions[0].Action
		}
		if ofCluster && next.Reason == configv1.WaitingForSettingsReason { // a changed Secret changes no generation
			return next.Object + ": " + next.Message
		}
	}
	class, revision := &clusterv1.ClusterClass{}, cluster.Annotations[topology.RevisionAnnotation]
	// Some users may not read the class.
	if len(s.Only) > 0 || revision == "" || c.Get(ctx, topology.ClassOf(cluster), class) != nil {
		return ""
	}
	if class.Status.ObservedGeneration < class.Generation || !topology.IsCurrentRevision(class, revision) {
		return "the Cluster waits for the change of its class; see: " +
			shell.Command("slipway describe class %s%s", class.Name, operations.NamespaceFlag(class.Namespace))
	}
	return ""
}

// Await follows a rollout until it is complete.
type Await struct {
	Status
	// Read returns the result of NotStarted, and the tree as it is afterwards. It uses no cache.
	Read func(context.Context) (notStarted string, tree clustertree.Tree, err error)
	// Watch returns when all steps are done.
	Watch func(context.Context) error
	// Report shows the result of NotStarted.
	Report func(string)
	// Interval is the time between two reads that show a change which has not started.
	Interval time.Duration
}

// Run returns the tree of the complete rollout. It confirms the end of a watch, whose caches of different kinds can lag behind each other.
func (a Await) Run(ctx context.Context, deadline time.Time) (tree clustertree.Tree, err error) {
	err = operations.Wait{Limit: time.Until(deadline), Interval: a.Interval, Report: a.Report, Late: func(notStarted string) error {
		return fmt.Errorf("the rollout of Cluster %s has not started in time: %s", tree.Cluster.Name, notStarted)
	}}.Until(ctx, func(context.Context) (notStarted string, err error) {
		for ; err == nil; err = a.Watch(ctx) {
			reading, cancel := operations.ForCheck(ctx, deadline) // a watch may outlast the context of this check
			notStarted, tree, err = a.Read(reading)
			cancel()
			if err != nil {
				break
			}
			// The status of a paused cluster is not kept up to date.
			switch resume := operations.ResumeCommand(tree.Cluster); {
			case resume != "":
				return "", fmt.Errorf("Cluster %s is paused; resume it with: %s", tree.Cluster.Name, resume)
			case len(a.groups(tree)) < len(a.Only):
				return "", fmt.Errorf("%s was deleted", strings.Join(a.Only, " or "))
			case diagnosis.AllDone(a.Steps(tree)):
				return notStarted, nil
			}
		}
		return "", err
	})
	return tree, err
}
