// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"encoding/json"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

// ReportAnnotation on a Cluster has the state of the add-ons that it selects. The controller restores it from the workload cluster.
const ReportAnnotation = "slipway.dev/addons-report"

// State is the progress of an add-on's objects. The View has that of its Pods.
type State string

const (
	// Queued: the Nodes of a new cluster come first.
	Queued State = "Queued"
	// Changing: objects are being written or deleted. The detail is the last failure.
	Changing State = "Changing"
	// Installed: all objects are current.
	Installed State = "Installed"
	// Lacking: images or addresses are missing, so nothing is installed.
	Lacking State = "Lacking"
	// Aside: the user's own installation does the job.
	Aside State = "SteppedAside"
	// Retained: the add-on is not selected any more, but volumes need it.
	Retained State = "Retained"
)

// Entry is the state of one add-on.
type Entry struct {
	State  State  `json:"state"`
	Detail string `json:"detail,omitempty"`
	// NoImage is true if it is Lacking for an image, which slipway addons enable delivers.
	NoImage bool `json:"noImage,omitempty"`
	// Warning names the Services that an installed load balancer refuses.
	Warning string `json:"warning,omitempty"`
}

// Report is the value of ReportAnnotation.
type Report struct {
	// Request identifies the settings that the report answers, because annotations have no generation.
	Request string           `json:"request"`
	Addons  map[string]Entry `json:"addons"`
}

// RequestOf returns the Request of a current report.
func RequestOf(cluster metav1.Object) string {
	selection := strings.Join(Requested(cluster), ",")
	if OnNodeAddresses(cluster) {
		return selection + " " + NodeAspect
	}
	return strings.TrimSpace(selection + " " + Addresses(cluster))
}

// Managed reports whether Slipway has add-ons to install or to remove.
func Managed(cluster metav1.Object) bool {
	return cluster.GetAnnotations()[ReportAnnotation] != "" || effective.Of(cluster).Addons.Value != "" || Selected(cluster, Policies) ||
		Selected(cluster, Encryption)
}

// ReportOf returns the report of a Cluster. Until the controller has answered its settings, all add-ons are Queued or Changing.
func ReportOf(cluster metav1.Object) Report {
	if !Managed(cluster) {
		return Report{}
	}
	stored := storedReport(cluster)
	report := Report{Request: stored.Request, Addons: map[string]Entry{}}
	for _, name := range Reported {
		switch entry, found := stored.Addons[name]; {
		case found && (stored.Request == RequestOf(cluster) || entry.State == Queued):
			report.Addons[name] = entry
		case found:
			report.Addons[name] = Entry{State: Changing}
		case Selected(cluster, name):
			report.Addons[name] = Entry{State: Queued}
		}
	}
	return report
}

func storedReport(cluster metav1.Object) (stored Report) {
	_ = json.Unmarshal([]byte(cluster.GetAnnotations()[ReportAnnotation]), &stored) // the controller replaces a damaged one
	return stored
}

// Encode returns the annotation; empty if there is nothing to report.
func (r Report) Encode() string {
	if len(r.Addons) == 0 {
		return ""
	}
	text, _ := json.Marshal(r) // it has only plain values
	return string(text)
}

// In returns the add-ons that have one of the states.
func (r Report) In(states ...State) (names []string) {
	for _, name := range Reported {
		if slices.Contains(states, r.Addons[name].State) {
			names = append(names, name)
		}
	}
	return names
}

// Summary describes the add-ons that do not change.
func (r Report) Summary() string {
	var parts []string
	if names := r.In(Installed); len(names) > 0 {
		parts = append(parts, "with "+strings.Join(names, ", "))
	}
	verbs := map[State]string{Lacking: " is not installed: ", Aside: " steps aside: ", Retained: " stays: "}
	for _, name := range r.In(Lacking, Aside, Retained) {
		parts = append(parts, name+verbs[r.Addons[name].State]+r.Addons[name].Detail)
	}
	return strings.Join(parts, "; ")
}

// pending returns the add-ons whose objects are not written yet, or not in the view yet.
func (r Report) pending(v View) (list []Addon) {
	for _, name := range r.In(Queued, Changing, Installed) {
		entry := r.Addons[name]
		unseen := slices.ContainsFunc(Workloads, func(w Workload) bool {
			return r.Runs(w, name) && !slices.ContainsFunc(v.Addons, func(a Addon) bool { return a.Name == w.Name && a.Labelled })
		})
		if entry.State != Installed || unseen {
			list = append(list, Addon{Name: name, Outdated: true, Trouble: Trouble{Cause: entry.Detail}})
		}
	}
	return list
}
