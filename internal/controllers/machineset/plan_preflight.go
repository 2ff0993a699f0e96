// SPDX-License-Identifier: Apache-2.0

package machineset

import (
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// preflight explains why no Machine can be created or replaced now; nil if one can.
func preflight(s Snapshot) *plan.Decision {
	template := &s.MachineSet.Spec.Template.Spec
	checks := machines.Preflight{
		Workers: s.MachineSet, TemplateOwner: templateOwner(s), Version: template.Version,
		Kubeadm: template.Bootstrap.ConfigRef.Kind == "KubeadmConfigTemplate", MachineVersions: s.ControlPlaneVersions, WindowClosed: s.Gate.Closed,
	}
	if bootstrap := s.BootstrapTemplate.Value; bootstrap != nil {
		checks.TemplateAnnotations = bootstrap.GetAnnotations()
	}
	if s.Cluster == nil || !s.Cluster.Spec.ControlPlaneRef.IsDefined() || checks.Skips(clusterv1.MachineSetPreflightCheckAll) {
		return nil
	}
	if !s.ControlPlane.OK() {
		return new(plan.Wait("ControlPlaneNotKnown", "the control plane cannot be read: "+s.ControlPlane.Err).RecheckAt(s.Now.Add(unreadableRecheck)))
	}
	if s.ControlPlane.Value != nil {
		checks.ControlPlane = s.ControlPlane.Value
	}
	return checks.Run(s.Cluster)
}

// templateOwner names the object in which the user changes the template.
func templateOwner(s Snapshot) string {
	if s.Deployment != nil {
		return "MachineDeployment " + s.Deployment.Name
	}
	return "MachineSet " + s.MachineSet.Name
}
