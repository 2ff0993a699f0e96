// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"fmt"
	"slices"
	"strings"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// CheckEndpoints refuses a new Cluster whose virtual IP no Host can carry. Other blocked objects are applied, because their cause may pass.
func (p *Proposal) CheckEndpoints() error {
	if !slices.ContainsFunc(p.Clusters(), p.Creates) {
		return nil
	}
	for _, pending := range p.Forecast.Pending {
		if pending.Reason == hostsv1.InvalidEndpointReason && strings.HasPrefix(pending.Message, hosts.NoCarrier) {
			return fmt.Errorf("nothing was applied: %s", pending.Message)
		}
	}
	return nil
}
