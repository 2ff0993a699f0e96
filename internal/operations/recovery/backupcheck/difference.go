// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Difference lists the differences between the restored objects of a cluster and its containers or hosts.
type Difference struct {
	cluster types.NamespacedName
	// machinesWithoutContainer were deleted after the backup; unknownContainers were created after it.
	machinesWithoutContainer, unknownContainers []string
	// changedHosts have lost their machine after the backup, or got another.
	changedHosts []string
	// updatedMachines were updated in place during or after the backup.
	updatedMachines []string
	// changedReleases are the HelmReleaseProxies whose releases were upgraded, installed or uninstalled after the backup.
	changedReleases []string
	// hostCare describes the reboots and the maintenance that were unfinished in the backup.
	hostCare []string
	// restoresEtcd is true if a restore of etcd was unfinished in the backup.
	restoresEtcd bool
	// moved is true if the cluster has left this management cluster after the backup.
	moved bool
	// problem explains why the comparison failed.
	problem string
}

// entryFor returns the Difference of a cluster, and adds it to the list if it is missing.
func entryFor(list *[]Difference, namespace, name string) *Difference {
	cluster := types.NamespacedName{Namespace: namespace, Name: name}
	at := slices.IndexFunc(*list, func(d Difference) bool { return d.cluster == cluster })
	if at < 0 {
		at, *list = len(*list), append(*list, Difference{cluster: cluster})
	}
	return &(*list)[at]
}

// String ends with the command that resumes the cluster.
func (d Difference) String() string {
	var parts []string
	if d.problem != "" {
		parts = append(parts, "its containers cannot be read: "+phrase.OneLine(d.problem))
	}
	if d.moved {
		parts = append(parts, "it has moved away, so leave it paused while another management cluster has it")
	}
	if len(d.machinesWithoutContainer) > 0 {
		parts = append(parts, "machines without a container: "+sortedList(d.machinesWithoutContainer))
	}
	if len(d.unknownContainers) > 0 {
		parts = append(parts, "containers created after the backup: "+sortedList(d.unknownContainers))
	}
	if len(d.changedHosts) > 0 {
		parts = append(parts, "Hosts whose machines have changed: "+sortedList(d.changedHosts))
	}
	if len(d.updatedMachines) > 0 {
		parts = append(parts, "machines updated in place during or after the backup: "+sortedList(d.updatedMachines))
	}
	if len(d.changedReleases) > 0 {
		parts = append(parts, d.releasesText())
	}
	if d.restoresEtcd {
		parts = append(parts, "a restore of etcd was unfinished in the backup, and would continue (if it has ended, restore a later backup)")
	}
	parts = append(parts, d.hostCare...)
	if len(parts) == 0 {
		parts = []string{"no changed machine was found"}
	}
	return fmt.Sprintf("%s: %s; to continue with the state of the backup: %s", d.cluster, strings.Join(parts, ", "),
		shell.Command("kubectl patch cluster %s%s --type=merge -p %s", d.cluster.Name, operations.NamespaceFlag(d.cluster.Namespace), `{"spec":{"paused":false}}`))
}

func sortedList(names []string) string {
	return strings.Join(slices.Sorted(slices.Values(names)), ", ")
}
