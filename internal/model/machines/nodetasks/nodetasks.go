// SPDX-License-Identifier: Apache-2.0

// Package nodetasks has the single commands that the agent runs on control planes, outside of any longer operation.
package nodetasks

import "github.com/slipway-project/slipway/internal/model/plan"

const (
	// System is the name of the operator.
	System = "node-tasks"
	// FailoverAnnotation on a control-plane Machine has the version of the agent that runs slipway-failover.service there, or the time and the cause of a failure.
	FailoverAnnotation = "slipway.dev/failover-agent"
)

// InstallFailover starts the service of package nodeagent/failover.
type InstallFailover struct{ Machine plan.Ref }

// Target implements plan.Operation.
func (i InstallFailover) Target() plan.Ref { return i.Machine }

func (i InstallFailover) String() string { return "install the failover service on " + i.Machine.Name }

// ReinstallAddon makes kubeadm write CoreDNS or kube-proxy again.
type ReinstallAddon struct {
	Machine plan.Ref
	Name    string
}

// Target implements plan.Operation.
func (r ReinstallAddon) Target() plan.Ref { return r.Machine }

func (r ReinstallAddon) String() string { return "reinstall " + r.Name + " from " + r.Machine.Name }
