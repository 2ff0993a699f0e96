// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"context"
	"fmt"

	"github.com/slipway-project/slipway/internal/model/machines/nodetasks"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// Tasks implements the engine's operator for nodetasks.System.
type Tasks Operator

// Operate performs one operation.
func (t Tasks) Operate(ctx context.Context, operation plan.Operation) error {
	call := access.Call{Limit: 2 * commandTimeout}
	switch operation := operation.(type) {
	case nodetasks.InstallFailover:
		call.Args = []string{"install-failover"}
	case nodetasks.ReinstallAddon:
		call.Args = []string{"reinstall", operation.Name}
	default:
		return fmt.Errorf("perform %T: this is no task of a node", operation)
	}
	connecting, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	on, err := Operator(t).connect(connecting, operation.Target())
	if err != nil {
		return err
	}
	return t.Agent.Run(ctx, on.node, call)
}
