// SPDX-License-Identifier: Apache-2.0

package hosts

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// CheckInstallation compares a host with the record of the files and settings that Slipway has written there.
const CheckInstallation hostsv1.Check = "Installation"

// The warnings of a HostMachine. Each condition exists only while it is false, and does not affect the readiness.
const (
	// UneditedCondition of a HostMachine: no configuration file or sysctl of the installation was changed.
	UneditedCondition = "InstallationUnedited"
	// DiskSpaceCondition of a HostMachine: no disk of its node is about to fill. Its reason is the cause of the finding.
	DiskSpaceCondition = "DiskSpaceAvailable"
)

// IsWarning reports whether a condition of a HostMachine announces trouble, and holds nothing up.
func IsWarning(conditionType string) bool {
	return conditionType == BundleCondition || conditionType == UneditedCondition || conditionType == DiskSpaceCondition
}

// IsRepairable reports whether a finding is an error that a repair of the Machine solves.
func IsRepairable(f hostsv1.Finding) bool {
	return (f.Check == hostsv1.CheckServices || f.Check == CheckInstallation) && f.Severity == hostsv1.SeverityError
}

// WarningsOf returns the warnings of a Host's HostMachine.
func WarningsOf(host *hostsv1.Host) (list []metav1.Condition) {
	add := func(conditionType, reason string, matches func(hostsv1.Finding) bool) {
		var texts []string
		for _, finding := range host.Status.Findings {
			if matches(finding) {
				texts = append(texts, finding.Message+"; "+finding.Remedy)
			}
		}
		if len(texts) > 0 {
			list = append(list, conditions.False(conditionType, reason, "Host "+host.Name+": "+strings.Join(texts, ". Also, ")))
		}
	}
	add(UneditedCondition, "Edited", func(f hostsv1.Finding) bool {
		return f.Check == CheckInstallation && f.Severity == hostsv1.SeverityWarning
	})
	cause := CauseDiskFills
	if slices.ContainsFunc(host.Status.Findings, func(f hostsv1.Finding) bool { return f.Cause == CauseVolumeDiskFills }) {
		cause = CauseVolumeDiskFills
	}
	add(DiskSpaceCondition, string(cause), isAboutFilling)
	return list
}

func repairCommand(host *hostsv1.Host) string {
	if host.Spec.Claim == nil {
		return "slipway repair machine"
	}
	return shell.Command("slipway repair machine %s -n %s", host.Spec.Claim.Machine, host.Namespace)
}

func (f *findings) checkInstallation(host *hostsv1.Host, facts Facts) {
	damage := facts.Damage
	if lost := (healing.Damage{Missing: damage.Missing, Broken: damage.Broken}).String(); lost != "" {
		f.fail(CheckInstallation, lost, "run "+repairCommand(host))
	}
	if edited := (healing.Damage{Edited: damage.Edited}).String(); edited != "" {
		f.warn(CheckInstallation, edited, "move settings that you want to keep into a drop-in, and run "+repairCommand(host))
	}
	others := slices.DeleteFunc(slices.Clone(facts.Runtimes), func(name string) bool { return name == "containerd" })
	if len(others) == 0 {
		return
	}
	// The packages of containerd use the same names for the unit and the configuration.
	remedy := "removing its packages can stop the node's containerd and delete its configuration, so "
	if facts.Recorded {
		remedy += "remove them, keep /var/lib/containerd, and then run " + repairCommand(host)
	} else {
		remedy += `copy /etc/containerd first, keep /var/lib/containerd, put the copy back afterwards, and run "systemctl enable --now containerd"`
	}
	f.warn(hostsv1.CheckRuntime, "another container runtime is installed beside the node's: "+strings.Join(others, ", "), remedy)
}
