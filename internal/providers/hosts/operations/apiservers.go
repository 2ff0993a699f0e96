// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// SetAPIServers gives a host the control planes to which it leads the name of its cluster's endpoint.
type SetAPIServers struct {
	On
	API protocol.APIServers
}

func (o SetAPIServers) String() string {
	return fmt.Sprintf("lead %s to %s on Host %s", o.API.Name, o.API.Servers, o.Host)
}

// tell sends a request to the command "apply" of a part of the agent.
func (c *Client) tell(ctx context.Context, on On, part string, request any) error {
	target, err := c.target(ctx, on.Ref.Namespace, on)
	text, invalid := json.Marshal(request)
	if err = cmp.Or(err, invalid); err != nil {
		return err
	}
	return c.Agent.Run(ctx, c.through(target, on.ClaimID, heldScript), access.Call{
		Args: []string{part, "apply"}, Input: io.NewSectionReader(bytes.NewReader(text), 0, int64(len(text))), Limit: 4 * time.Minute,
	})
}
