// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/safety/precedence"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/management/move"
	"github.com/slipway-project/slipway/internal/operations/management/moveprobe"
	"github.com/slipway-project/slipway/internal/providers/probe/needs"
)

// awaitTurn waits for the operations that go before a pivot.
func (o Options) awaitTurn(ctx context.Context) error {
	err := o.await(ctx, func(ctx context.Context) (string, error) {
		tree, err := o.readTree(ctx)
		if err != nil {
			return "", err
		}
		return o.turnIn(tree)
	})
	if err != nil && ctx.Err() == nil {
		err = fmt.Errorf("%w; see: %s", err, o.whyCommand())
	}
	return err
}

// turnIn holds no update of the controllers, which moves nothing and may be the remedy for another operation.
func (o Options) turnIn(tree clustertree.Tree) (pending string, err error) {
	var machines []*clusterv1.Machine
	for i := range tree.Machines {
		machines = append(machines, &tree.Machines[i])
	}
	reports := func(condition string) bool {
		return conditions.HasStatus(clustertree.Of(tree.ControlPlane).Conditions, condition, metav1.ConditionTrue)
	}
	running := precedence.Running(tree.Cluster, machines...).
		With(precedence.Rollout, reports(clusterv1.RollingOutCondition)).With(precedence.Repair, reports(clusterv1.RemediatingCondition))
	switch answer, cause := running.Decide(precedence.Pivot); {
	case o.Update || answer < precedence.Waits:
		return "", nil
	case answer == precedence.Waits && tree.Window.Closed && slices.ContainsFunc(diagnosis.ControlPlaneProblems(tree), diagnosis.Problem.IsHeld):
		return "", fmt.Errorf("%s has to end first, but %w", cause, closedWindow(tree))
	case answer == precedence.Waits:
		return cause.String() + " is in progress", nil
	default:
		return "", fmt.Errorf("in Cluster %s, %s has to end first", o.Key, cause)
	}
}

func closedWindow(tree clustertree.Tree) error {
	return fmt.Errorf("%s; repeat the command in a window, or after: %s", tree.Window.Message, windows.OverrideCommand(tree.Cluster))
}

// checkMoves finds the reasons for which the moves would fail later, after machines were replaced and the controllers installed.
func (o Options) checkMoves(ctx context.Context, p provider) error {
	if o.Update {
		return nil
	}
	prospects, err := move.Preview(ctx, o.moveOptions())
	if err != nil {
		return err
	}
	for _, cluster := range prospects {
		key, problem := client.ObjectKeyFromObject(cluster.Cluster), cluster.Problem
		if name := string(moveprobe.ProviderOf(cluster.Infrastructure)); slices.Contains(disabledFor(p), name) {
			problem = fmt.Errorf("the provider %s cannot run in Cluster %s", name, o.Key.Name)
		}
		if problem != nil && key != o.Key {
			o.Note(fmt.Sprintf("Cluster %s will stay: %v", key, problem))
			continue
		}
		problem = cmp.Or(problem, checkPodsServe(cluster.Needs, cluster.Repositories))
		if problem != nil {
			return fmt.Errorf("Cluster %s cannot move: %w", key, problem)
		}
		// The target gets the kind ExtensionConfig only from the pivot, which therefore has to begin.
		if cluster.Extensions != nil {
			o.Note(fmt.Sprintf("the pivot will start the controllers, but Cluster %s moves only when you repeat it: %v", key, cluster.Extensions))
		}
	}
	return nil
}

// checkPodsServe refuses needs, which may be nil, that are tied to the machine of the present controllers.
func checkPodsServe(of *needs.Needs, repositories map[string]string) error {
	if of == nil {
		return nil
	}
	isLocal := func(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
	for _, store := range []needs.Store{of.Snapshots(), of.Volumes} {
		if server, err := url.Parse(store.BucketServer); store.Folder != "" || err == nil && isLocal(server.Hostname()) {
			return fmt.Errorf("%s saves to %s, which the controllers' Pods would lack, so it would save nothing; "+
				"change the policy to a bucket that the nodes reach; %s", store.Policy, cmp.Or(store.Folder, store.BucketServer), needs.Override)
		}
	}
	for _, chart := range slices.Sorted(maps.Keys(repositories)) {
		if server, err := url.Parse(repositories[chart]); err == nil && isLocal(server.Hostname()) {
			return fmt.Errorf("the controllers' Pods would not reach %s, the repository of HelmChartProxy %s; use one that the nodes reach, or an archive; %s",
				server.Host, chart, needs.Override)
		}
	}
	for _, server := range of.SSHServers {
		if host, _, _ := net.SplitHostPort(server); isLocal(host) {
			return fmt.Errorf("the controllers' Pods would not reach its Host at %s; give that Host an address that the nodes reach; %s", server, needs.Override)
		}
	}
	return nil
}
