// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"time"

	"github.com/slipway-project/slipway/test/clients"
)

const probeInterval = 100 * time.Millisecond

// connectionKinds are the kinds of probes, in the order of the tables.
var connectionKinds = []struct {
	label     string
	newClient func(kubeconfig string) (*clients.Client, error)
}{
	{"new for each request", clients.Fresh},
	{"kept open", clients.Kept},
}

// apiProbes send requests to the API of a cluster, one for each of connectionKinds.
type apiProbes []*clients.Probe

func startAPIProbes(ctx context.Context, kubeconfig string) (apiProbes, error) {
	var probes apiProbes
	for _, kind := range connectionKinds {
		client, err := kind.newClient(kubeconfig)
		if err != nil {
			return nil, err
		}
		probes = append(probes, clients.StartProbe(ctx, probeInterval, clients.Timeout, client.Get))
	}
	return probes, nil
}

// stop returns the results in the order of connectionKinds.
func (p apiProbes) stop() []clients.Result {
	var results []clients.Result
	for _, probe := range p {
		results = append(results, probe.Stop())
	}
	return results
}
