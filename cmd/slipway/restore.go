// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/cli"
	"github.com/slipway-project/slipway/internal/controllers/etcdrestore"
	"github.com/slipway-project/slipway/internal/data/etcd/restorer"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/dockermachine"
	"github.com/slipway-project/slipway/internal/providers/selfmanaged"
)

var _ etcdrestore.Workers = restorer.Operator{}

// restoreControllers are not among the core controllers, because a forecast reaches no machine.
func restoreControllers(systems etcdrestore.Systems, options cli.ControllerOptions) []registeredController {
	if options.Disabled.Has(cli.PartCore) {
		return nil
	}
	return []registeredController{register(etcdrestore.Controller(systems, selfmanaged.Read(os.Getenv).Key))}
}

func newRestorer(objects client.Reader, docker *containers.Connector, hosts access.Provider, options cli.ControllerOptions) restorer.Operator {
	var providers access.Providers
	if !options.Disabled.Has(cli.PartDocker) {
		providers = append(providers, dockermachine.Access{Connector: docker, Objects: objects})
	}
	if !options.Disabled.Has(cli.PartHosts) {
		providers = append(providers, hosts)
	}
	return restorer.Operator{Objects: objects, Machines: providers, Agent: nodeAgent()}
}
