// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"slices"
)

// IsOutage selects the reasons of ReadyCondition that applications notice.
func IsOutage(reason string) bool {
	return reason == FailingReason || reason == NotServingReason || reason == NetworkFailingReason
}

// DNSService is the name of CoreDNS's Service, and the value of the label k8s-app on its Pods.
const DNSService = "kube-dns"

// dnsDown begins a message.
const dnsDown = "DNS is down; "

// Absence is the state of an add-on for which Kubernetes will start no Pod, or of a Service that will get none.
type Absence string

// The values are reasons of a fact.
const (
	Deleted      Absence = "Deleted"
	ScaledToZero Absence = "ScaledToZero"
	OnNoNode     Absence = "OnNoNode"
	OfNoPod      Absence = "OfNoPod"
)

func (a Absence) of(name string) Finding {
	text := name + " " + map[Absence]string{Deleted: "does not exist", ScaledToZero: "is scaled to 0", OnNoNode: "selects no Node", OfNoPod: "selects no Pod"}[a]
	if name == DNSService {
		text = "the Service " + text
	}
	return Finding{Addon: name, Absence: a, text: text}
}

// absent describes the add-ons that the cluster needs and does not run.
func (v View) absent(c Circumstances) (parts []Finding) {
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
			parts = append(parts, Deleted.of(workload.Name))
		case addon.Absence != "":
			parts = append(parts, addon.Absence.of(workload.Name))
		case workload.Name == CoreDNS && v.DNSAbsence != "":
			parts = append(parts, v.DNSAbsence.of(DNSService))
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
