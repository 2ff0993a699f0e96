// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"fmt"
	"slices"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// notAllowingFiles is the Mismatch of a Host that lacks only spec.allowFiles.
const notAllowingFiles = "not allowing files"

// mostNamed limits the Hosts in one command.
const mostNamed = 20

// servingHosts returns the Hosts of some Machines. Machines that are being deleted get nothing more.
func servingHosts(all []hostsv1.Host, of []*clusterv1.Machine) (serving []*hostsv1.Host) {
	staying := map[string]bool{}
	for _, machine := range of {
		if ref := machine.Spec.InfrastructureRef; ref.Kind == MachineKind.Kind && machine.DeletionTimestamp == nil {
			staying[ref.Name] = true
		}
	}
	for i := range all {
		if claim := all[i].Spec.Claim; claim != nil && claim.Phase == hostsv1.ClaimActive && staying[claim.Machine] {
			serving = append(serving, &all[i])
		}
	}
	return serving
}

// RefusingFiles returns the Hosts of some Machines that lack spec.allowFiles.
func RefusingFiles(all []hostsv1.Host, of []*clusterv1.Machine) (names []string) {
	for _, host := range servingHosts(all, of) {
		if !host.Spec.AllowFiles {
			names = append(names, host.Name)
		}
	}
	slices.Sort(names)
	return names
}

// RefusingSuccessors returns the spare Hosts whose permission a group with files lacks: its requirements exclude some of its present Hosts,
// and too few of the spares that fit allow files. It returns nil if the successors have enough Hosts.
func (n Need) RefusingSuccessors(all []hostsv1.Host, of []*clusterv1.Machine, replicas int) (names []string) {
	serving := servingHosts(all, of)
	missing := min(replicas, len(serving))
	for _, host := range serving {
		n.site = host.Spec.Site // that of a cluster cannot change
		if n.mismatchWithoutFiles(host) == "" {
			missing--
		}
	}
	for i := range all {
		host := &all[i]
		switch isSpare := Free(host) || FreeSoon(host); {
		case !isSpare || n.mismatchWithoutFiles(host) != "":
		case host.Spec.AllowFiles:
			missing--
		default:
			names = append(names, host.Name)
		}
	}
	if missing <= 0 {
		return nil
	}
	slices.Sort(names)
	return names
}

// FilesRefusal is the message about Hosts that keep the machines of a cluster from getting their files.
func FilesRefusal(namespace string, names []string) string {
	subject := "Hosts " + plan.JoinFirst(names, mostNamed, ", ") + " do"
	if len(names) == 1 {
		subject = "Host " + names[0] + " does"
	}
	return fmt.Sprintf("%s not allow the variables files, groupFiles, sysctls and kernelModules, which give root on a host; remove them, or %s",
		subject, allowFiles(namespace, names))
}

func allowFiles(namespace string, names []string) string {
	text := "have the owner of the Hosts run: slipway host allow-files"
	for _, name := range names[:min(len(names), mostNamed)] {
		text += shell.Command(" %s", name)
	}
	return text + shell.Command(" -n %s", namespace)
}
