// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"slices"
	"strings"
)

// IsOutage selects the reasons of ReadyCondition that applications notice.
func IsOutage(reason string) bool {
	return reason == FailingReason || reason == NotServingReason || reason == NetworkFailingReason
}

// Beginnings of the reports of the Pod network's agent.
const (
	ServicesFail = "Services fail: "
	DNSFails     = "DNS fails: "
	PodsCutOff   = "Pods are cut off: "
)

// IsReport distinguishes the result of an agent's checks from a fault of the agent.
func IsReport(cause string) bool {
	return strings.HasPrefix(cause, ServicesFail) || strings.HasPrefix(cause, DNSFails) || strings.HasPrefix(cause, PodsCutOff)
}

// DNSService is the name of CoreDNS's Service, and the value of the label k8s-app on its Pods.
const DNSService = "kube-dns"

// dnsDown begins a message.
const dnsDown = "DNS is down; "

// Absence is the state of an add-on for which Kubernetes will start no Pod, or of a Service that will get none.
type Absence string

// The text follows the name in a message.
const (
	Deleted      Absence = "does not exist"
	ScaledToZero Absence = "is scaled to 0"
	OnNoNode     Absence = "selects no Node"
	OfNoPod      Absence = "selects no Pod"
)

// absent describes the add-ons that the cluster needs and does not run.
func (v View) absent(c Circumstances) (parts []string) {
	_, ownNetwork := v.find(Network)
	for _, workload := range Workloads {
		addon, exists := v.find(workload.Name)
		needed := slices.Contains(c.Expected, workload.Name)
		switch workload.Name {
		case Network: // its label may also select the user's manifest
			needed = needed && (exists || v.NetworkDeleted)
		case KubeProxy: // other Pod networks can replace it
			needed = needed && ownNetwork
		case CoreDNS: // another server can take over its Service
			needed = needed && !v.DNSServed
		default: // Report.pending has the missing ones
			needed = exists && c.Report.Addons[workload.Of].State == Installed
		}
		switch {
		case !needed:
		case !exists:
			parts = append(parts, workload.Name+" "+string(Deleted))
		case addon.Absence != "":
			parts = append(parts, workload.Name+" "+string(addon.Absence))
		case workload.Name == CoreDNS && v.DNSAbsence != "":
			parts = append(parts, "the Service "+DNSService+" "+string(v.DNSAbsence))
		}
	}
	return parts
}

func (v View) find(name string) (Addon, bool) {
	if at := slices.IndexFunc(v.Addons, func(a Addon) bool { return a.Name == name }); at >= 0 {
		return v.Addons[at], true
	}
	return Addon{}, false
}

// SubjectOf returns the first add-on or Service in a message of the condition, and its Absence if it has one.
func SubjectOf(message string) (name string, _ Absence) {
	first, _, _ := strings.Cut(strings.TrimPrefix(message, dnsDown), "; ")
	name, rest, _ := strings.Cut(strings.TrimPrefix(first, "the Service "), " ")
	if slices.Contains([]Absence{Deleted, ScaledToZero, OnNoNode, OfNoPod}, Absence(rest)) {
		return name, Absence(rest)
	}
	return name, ""
}
