// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// WindowNotice is for a command that starts planned work. It is empty if the window is open or unknown.
func WindowNotice(ctx context.Context, c client.Reader, key client.ObjectKey, now time.Time) string {
	cluster := &clusterv1.Cluster{}
	if c.Get(ctx, key, cluster) != nil {
		return ""
	}
	if gate, err := readGate(ctx, c, cluster, now); err == nil && gate.Closed {
		return sentence(cluster, gate.Message)
	}
	return ""
}

func sentence(cluster *clusterv1.Cluster, cause string) string {
	return fmt.Sprintf("planned work on Cluster %s/%s waits: %s. To start it now: %s", cluster.Namespace, cluster.Name, cause, windows.OverrideCommand(cluster))
}

// HeldWork describes the work of a cluster that waits for a window.
func HeldWork(tree clustertree.Tree) (work []string) {
	if tree.Cluster == nil {
		return nil
	}
	for _, problem := range diagnosis.Problems(tree) {
		if text := diagnosis.CauseText(problem); problem.IsHeld() && !slices.Contains(work, text) {
			work = append(work, text)
		}
	}
	return work
}

// HeldByWindow explains that a window holds the work with these problems; empty if none does. late is true if the window stays closed until the
// deadline. That is unknown without the right to list policies.
func HeldByWindow(tree clustertree.Tree, problems []diagnosis.Problem, deadline time.Time) (text string, late bool) {
	at, gate := slices.IndexFunc(problems, diagnosis.Problem.IsHeld), tree.Window
	if at < 0 {
		return "", false
	}
	return sentence(tree.Cluster, cmp.Or(gate.Message, diagnosis.CauseText(problems[at]))), gate.Closed && (gate.Opens.IsZero() || gate.Opens.After(deadline))
}

// WindowAdvice names a limit that lasts until the next window and covers the work in it; empty if none opens.
func WindowAdvice(opens, now time.Time) string {
	if opens.IsZero() {
		return ""
	}
	return fmt.Sprintf("; --wait=%.0fh lasts until then", opens.Sub(now).Hours()+3)
}
