// SPDX-License-Identifier: Apache-2.0

package clustertree

import (
	"slices"
	"strings"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/topology/settings"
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
	return settings.Remarks(t.Settings, t.Cluster, t.SettingOwners())
}
