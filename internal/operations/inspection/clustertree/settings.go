// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"slices"
	"strings"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/settings"
)

func (c *collector) selectSettings() {
	c.Settings = slices.DeleteFunc(c.Settings, func(object configv1.ClusterSettings) bool {
		return c.Cluster == nil || !settings.Concerns(&object, c.Cluster)
	})
	slices.SortFunc(c.Settings, func(a, b configv1.ClusterSettings) int { return strings.Compare(a.Name, b.Name) })
}

// SettingOwners returns the parts that have settings of their own.
func (t Tree) SettingOwners() (owners []settings.Owner) {
	if t.ControlPlane != nil && t.ControlPlane.GetKind() == KubeadmControlPlaneKind.Kind {
		owners = append(owners, settings.Owner{Object: t.ControlPlane, Kind: t.ControlPlane.GetKind(), Conditions: Of(t.ControlPlane).Conditions})
	}
	for i := range t.MachineDeployments {
		owners = append(owners, settings.Owner{Object: &t.MachineDeployments[i], Kind: MachineDeploymentKind.Kind})
	}
	return owners
}

// SettingRemarks returns the differences between the ClusterSettings and the Cluster.
func (t Tree) SettingRemarks() []settings.Remark {
	if t.Cluster == nil || t.SettingsHidden || len(t.Settings) == 0 && !settings.HasRecord(t.Cluster) {
		return nil
	}
	remarks := settings.Remarks(t.Settings, t.Cluster, t.SettingOwners())
	for i, remark := range remarks {
		if strings.Contains(remark.Text, inplace.StrategyAnnotation) && hasStrategy(t.Cluster.Spec.Topology) {
			remarks[i].Text += "; remove it from the metadata of controlPlane and of the workers in spec.topology of the Cluster"
		}
	}
	return remarks
}

// hasStrategy reports whether a topology passes the annotation on, so that it returns to the parts.
func hasStrategy(topology clusterv1.Topology) bool {
	return topology.ControlPlane.Metadata.Annotations[inplace.StrategyAnnotation] != "" ||
		slices.ContainsFunc(topology.Workers.MachineDeployments, func(group clusterv1.MachineDeploymentTopology) bool {
			return group.Metadata.Annotations[inplace.StrategyAnnotation] != ""
		})
}
