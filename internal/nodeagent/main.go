// SPDX-License-Identifier: Apache-2.0

// Command slipway-host is the agent on nodes. On containers and hosts it updates in place, fences, and restores etcd
// (docs/adr/0056-one-agent.md). On hosts it also installs Kubernetes, holds the control plane's virtual IP, and returns the host to its
// earlier state (docs/adr/0044-host-agent.md).
package main

import "github.com/slipway-project/slipway/internal/nodeagent/commands"

func main() { commands.Main() }
