// SPDX-License-Identifier: Apache-2.0

package hostcluster

import (
	"fmt"
	"time"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const recheckInterval = 10 * time.Second

var kind = hostsv1.GroupVersion.WithKind(hostsv1.HostClusterKind)

// Plan decides the next actions for a HostCluster.
func Plan(s Snapshot) plan.Plan[hostsv1.HostClusterStatus] {
	decided, object := decide(s), s.HostCluster
	status := hostsv1.HostClusterStatus{ThroughSSH: s.ThroughSSH, APIServers: s.APIServers}
	ready := conditions.False(clusterv1.ReadyCondition, decided.Outcome.Reason, decided.Outcome.Message)
	if provisioned(object) || decided.Outcome.Kind == plan.Converged {
		status.Initialization.Provisioned = ptr.To(true)
		ready = conditions.True(clusterv1.ReadyCondition, clusterv1.ReadyReason, "")
	}
	status.Conditions = conditions.Update(object.Status.Conditions, object.Generation, s.Now, ready,
		lifecycle.PausedCondition(lifecycle.Paused(s.Cluster, object)))
	return plan.New(decided, status)
}

func decide(s Snapshot) plan.Decision {
	object := s.HostCluster
	if paused, why := lifecycle.Paused(s.Cluster, object); paused {
		return plan.Wait(clusterv1.PausedReason, why)
	}
	if len(s.Abandoned) > 0 {
		return plan.Act("DeletingNode", "", hosts.DeleteNodes(s.Cluster, s.Abandoned)...)
	}
	if provisioned(object) {
		return planLosses(s)
	}
	if s.Cluster == nil {
		return plan.Wait("WaitingForCluster", "no Cluster owns this HostCluster yet")
	}
	endpoint, problem := hosts.ChooseEndpoint(s.Cluster, object.Spec, s.Hosts, s.Earlier)
	if problem != "" {
		return plan.Block(hostsv1.InvalidEndpointReason, problem).RecheckAt(s.Now.Add(recheckInterval))
	}
	if awaited := hosts.AwaitedCarrier(s.Cluster, object.Spec, s.Hosts); awaited != "" {
		message := fmt.Sprintf("waiting for the first check of Host %s, which may carry the virtual IP %s", awaited, endpoint.Host)
		return plan.Wait("WaitingForHost", message).RecheckAt(s.Now.Add(recheckInterval))
	}
	if endpoint != object.Spec.ControlPlaneEndpoint {
		return plan.Act("SettingEndpoint", "", hosts.PatchSpec(kind, object, "the Cluster needs host and port",
			plan.PatchOperation{Op: "add", Path: "/spec/controlPlaneEndpoint", Value: endpoint}))
	}
	return plan.Converge(clusterv1.ProvisionedReason)
}

func provisioned(object *hostsv1.HostCluster) bool {
	return ptr.Deref(object.Status.Initialization.Provisioned, false)
}
