// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

const (
	// timeToStop is the pause in which a user at a terminal can stop a command. A question instead would halt the scripts that run there.
	timeToStop = 10 * time.Second
	// effectsTimeout keeps the forecast of a large cluster from delaying an urgent command.
	effectsTimeout = 10 * time.Second
)

// pauseAtTerminal follows an announcement. It fails if the user has interrupted the command.
func (t *tool) pauseAtTerminal(ctx context.Context, work, purpose string) error {
	if t.newPrompt(ctx) != nil {
		fmt.Fprintf(t.err, "The %s begins in %s; press Ctrl-C to %s.\n", work, timeToStop, purpose)
		operations.Sleep(ctx, timeToStop)
	}
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted; the %s has not begun", work)
	}
	return nil
}

// effectsOf returns the work that a patch would start. A command needs fewer rights than a forecast, so it continues without one.
func (t *tool) effectsOf(ctx context.Context, m *managementCluster, cluster *clusterv1.Cluster, object *unstructured.Unstructured,
	patch map[string]any,
) []string {
	if cluster.Name == "" || t.wiring.SimulatedControllers == nil {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, effectsTimeout)
	defer cancel()
	effects, err := t.newPlanner(m, planFlags{timeout: effectsTimeout}).EffectsOf(limited, cluster, object, patch)
	if err != nil && ctx.Err() == nil {
		t.printNote("there is no forecast of the machines that this affects: %s", phrase.OneLine(operations.ErrorText(err)))
	}
	return effects
}
