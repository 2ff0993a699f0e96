// SPDX-License-Identifier: Apache-2.0

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/safety/windows"
	"github.com/slipway-project/slipway/internal/operations"
)

// MaxOverride keeps a forgotten override from replacing the policy.
const MaxOverride = 7 * 24 * time.Hour

// CheckOverride validates the length of an override.
func CheckOverride(length time.Duration) error {
	if length < time.Minute || length > MaxOverride {
		return operations.UsageErrorf("--for needs a time from 1m to %.0fh, such as --for 2h; to end an override, use --end", MaxOverride.Hours())
	}
	return nil
}

// OverridePatch returns the change of a Cluster by an override, for a forecast.
func OverridePatch(until time.Time) map[string]any {
	return map[string]any{"metadata": map[string]any{"annotations": map[string]any{maintenancev1.OpenUntilAnnotation: until.UTC().Format(time.RFC3339)}}}
}

// OverrideWindows allows planned work for some time, or ends the override if that is 0. It returns a sentence about the result.
func OverrideWindows(ctx context.Context, c client.Client, cluster *clusterv1.Cluster, now time.Time, length time.Duration) (string, error) {
	key, changed := client.ObjectKeyFromObject(cluster), cluster.DeepCopy()
	gate, err := readGate(ctx, c, cluster, now)
	if err == nil && len(gate.Policies) == 0 && length > 0 {
		return fmt.Sprintf("No MaintenancePolicy selects Cluster %s, so it needs no override.", key), nil
	}
	value, result := "null", "it has no override"
	if length > 0 {
		until := now.Add(length).UTC().Format(time.RFC3339)
		value, result = `"`+until+`"`, "an override allows planned work until "+until
	}
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"annotations":{%q:%s}}}`, cluster.UID, maintenancev1.OpenUntilAnnotation, value)
	changed.Annotations = nil // the answer is decoded into it
	if err := c.Patch(ctx, changed, client.RawPatch(types.MergePatchType, patch), operations.FieldOwner); err != nil {
		return "", fmt.Errorf("write Cluster %s: %w", key, err)
	}
	gate, _ = readGate(ctx, c, changed, now) // the override needs no right to list policies
	return fmt.Sprintf("Cluster %s: %s.", key, cmp.Or(gate.Message, result)), nil
}

func readGate(ctx context.Context, c client.Reader, cluster *clusterv1.Cluster, now time.Time) (windows.Gate, error) {
	list := &maintenancev1.MaintenancePolicyList{}
	err := c.List(ctx, list, client.InNamespace(cluster.Namespace))
	return windows.Of(list.Items, cluster, now), err
}
