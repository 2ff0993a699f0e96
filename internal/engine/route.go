// SPDX-License-Identifier: Apache-2.0

package engine

import "context"

// Router is a Workloads that reaches some clusters through a proxy of this process.
type Router interface {
	Route(ctx context.Context, cluster Key, kubeconfig []byte) []byte
}

// Route returns a cluster's kubeconfig for other clients than those of Workloads. It works as long as these do, so it must not be stored.
func Route(ctx context.Context, workloads Workloads, cluster Key, kubeconfig []byte) []byte {
	if router, routes := workloads.(Router); routes {
		return router.Route(ctx, cluster, kubeconfig)
	}
	return kubeconfig
}
