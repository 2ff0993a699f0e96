// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
)

// checkEncryption reads what the agents report. An agent that requires encryption drops plain text, so the check network shows that it works.
func (r *run) checkEncryption(ctx context.Context) Result {
	advice := "See what it waits for with: " + r.command("slipway addons list %s%s")
	nodes, err := r.api.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return failed(err, "The API does not list the Nodes.")
	}
	for _, node := range nodes.Items {
		if published := addons.WireGuardOf(&node); published.Mode != addons.EncryptionRequired || published.Key == "" || published.Problem != "" {
			return failed(fmt.Errorf("Node %s does not encrypt: %s", node.Name, cmp.Or(addons.Excerpt(published.Problem), "its agent has not switched")), advice)
		}
	}
	return Result{Status: Passed, Message: "all Nodes require WireGuard between Pods"}
}
