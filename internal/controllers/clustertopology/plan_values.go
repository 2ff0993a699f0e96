// SPDX-License-Identifier: Apache-2.0

package clustertopology

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/contract"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// checkValues returns the reason why the wanted objects must not be applied, and the problems that stop nothing. With a class of the first version,
// the values that a Cluster has already are only warnings, so that an update of Slipway blocks nothing.
func (c *changes) checkValues(wanted topology.Objects) (refusal string, warnings []string) {
	if builtin.ClassOf(c.Cluster) == "" {
		return "", nil
	}
	if changed := cmp.Or(c.changedInfrastructure(wanted.Infrastructure), c.changedProxy(wanted.ControlPlane)); changed != "" {
		return changed, nil
	}
	situation := builtin.Situation{IsNew: c.ControlPlane == nil, Port: settings.WithRanges(c.Cluster).APIServerPort}
	situation.SecretContent = c.files.Content
	situation.UsersVariables = builtin.UsersVariables(builtin.Extended(c.Class))
	if record, found := fixed.Of(c.Cluster); found {
		situation.Port = record.Network.APIServerPort
	}
	situation.HasOwnFiles, situation.Machines = c.hasOwnFiles(wanted.ControlPlane), c.machinesOf(wanted)
	var refused []string
	problems := builtin.Problems(c.Cluster, situation)
	for _, problem := range problems {
		var stops bool
		isCurrent := builtin.IsCurrent(c.Cluster)
		switch {
		case problem.Warns:
		case problem.Starts:
			stops = isCurrent && c.changesMachines(wanted)
		default:
			stops = isCurrent || c.changesMachines(wanted) || c.problemsAtRunningVersion(situation) < len(problems)
		}
		if stops {
			refused = append(refused, problem.Text)
		} else {
			warnings = append(warnings, problem.Text)
		}
	}
	const most = 10
	return plan.JoinFirst(refused, most, "; "), warnings
}

// problemsAtRunningVersion finds an upgrade that adds some, as when a flag is removed.
func (c *changes) problemsAtRunningVersion(situation builtin.Situation) int {
	running := *c.Cluster
	running.Spec.Topology.Version = c.ControlPlane.DesiredVersion()
	return len(builtin.Problems(&running, situation))
}

// changesMachines reports whether the wanted objects describe other machines than the existing ones, apart from their number and version.
func (c *changes) changesMachines(wanted topology.Objects) bool {
	replaces := func(existing *contract.Object, template *unstructured.Unstructured) bool {
		return template != nil && (existing == nil || existing.GetName() != template.GetName())
	}
	if c.ControlPlane == nil || c.Infrastructure == nil {
		return true
	}
	infrastructureChanges := topology.SpecHash(c.Infrastructure.Unstructured) != topology.SpecHash(wanted.Infrastructure)
	if infrastructureChanges || !topology.SameKubeadmConfig(c.ControlPlane.Unstructured, wanted.ControlPlane, "spec", "kubeadmConfigSpec") {
		return true
	}
	return replaces(c.ControlPlaneMachines, wanted.ControlPlaneMachines) || slices.ContainsFunc(wanted.Workers, func(workers topology.Workers) bool {
		existing := c.groups[workers.Group]
		return replaces(existing.Bootstrap, workers.Bootstrap) || replaces(existing.Infrastructure, workers.Infrastructure)
	})
}

// changedInfrastructure names a variable whose change the API server refuses for a provisioned HostCluster; empty if there is none.
func (c *changes) changedInfrastructure(wanted *unstructured.Unstructured) string {
	var has, wants hostsv1.HostCluster
	convert := runtime.DefaultUnstructuredConverter.FromUnstructured
	isProvisionedHostCluster := c.Infrastructure != nil && wanted.GetKind() == hostsv1.HostClusterKind && c.Infrastructure.Provisioned()
	if !isProvisionedHostCluster {
		return ""
	}
	if err := cmp.Or(convert(c.Infrastructure.Object, &has), convert(wanted.Object, &wants)); err != nil {
		return ""
	}
	before, after := has.Spec.ControlPlaneEndpoint, wants.Spec.ControlPlaneEndpoint
	if wants.Spec.EndpointType == hostsv1.EndpointLoadBalancer { // its address may be in the Cluster alone
		after.Host = cmp.Or(after.Host, c.Cluster.Spec.ControlPlaneEndpoint.Host)
	}
	var advice string
	switch {
	case has.Spec.EndpointType == hostsv1.EndpointHost && wants.Spec.EndpointType != hostsv1.EndpointHost:
		advice = "the cluster runs on the address of its Host: remove the variables endpoint and endpointType"
	case has.Spec.EndpointType != hostsv1.EndpointHost && before.Host != after.Host:
		advice = "set the variable endpoint to " + before.Host
	case has.Spec.EndpointType != wants.Spec.EndpointType:
		advice = "set the variable endpointType to " + string(has.Spec.EndpointType)
	case before.Port != after.Port:
		advice = fmt.Sprint("set the variable endpointPort to ", before.Port)
	case has.Spec.Site != "" && has.Spec.Site != wants.Spec.Site && (wants.Spec.Site != "" || builtin.IsCurrent(c.Cluster)):
		return "the site of a cluster cannot change, because its Hosts are there: set the variable site to " + has.Spec.Site + ", or create another cluster"
	default:
		return ""
	}
	return "the endpoint of a cluster cannot change, because its nodes and certificates have it: " + advice + ", or create another cluster"
}

// scaleOnly passes on nothing but the numbers of machines. Repairs need no change here, because they use the existing templates.
func (c *changes) scaleOnly(wanted topology.Objects, reason, refusal string) plan.Decision {
	// Further control planes may need the refused endpoint, and a smaller group the refused new one.
	if c.ControlPlane != nil && c.changedInfrastructure(wanted.Infrastructure) == "" {
		c.applyReplicas(c.ControlPlane.Unstructured, wanted.ControlPlane)
	}
	addsGroup := slices.ContainsFunc(wanted.Workers, func(workers topology.Workers) bool {
		_, exists := c.groups[workers.Group]
		return !exists
	})
	for _, workers := range wanted.Workers {
		if !addsGroup {
			c.scaleWaiting(c.groups[workers.Group], workers.Object)
		}
	}
	if len(c.actions) > 0 {
		return plan.Act("ApplyingClusterClass", "", c.actions...)
	}
	return plan.Block(reason, refusal)
}
