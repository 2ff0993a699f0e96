// SPDX-License-Identifier: Apache-2.0

// Package effective is the only reader of the settings that ClusterSettings, built-in classes and annotations give a cluster
// (docs/adr/0100-typed-settings.md).
package effective

import (
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

// The paths of the settings in ClusterSettings.
const (
	Addons        = "addons"
	Provider      = "network.provider"
	Policies      = "network.policies"
	ClosePorts    = "network.closeInternalPorts"
	Encrypt       = "network.encrypt"
	Addresses     = "loadBalancer.addresses"
	NodeAddresses = "loadBalancer.nodeAddresses"
	Subnet        = "loadBalancer.subnet"
	Registries    = "registries.secretName"
	SafeDefaults  = "safeDefaults"
	Workerless    = "runPodsWithoutWorkers"
	Moves         = "volumes.moveWithRollouts"
	Outage        = "volumes.allowOutage"
	DrainOutage   = "drains.allowOutage"
	Strategy      = "updateStrategy"
	Behavior      = "behavior"
)

// Values of Provider, Behavior and Addons.
const (
	DefaultNetwork = "Default"
	OwnNetwork     = "None"
	LikeClusterAPI = "ClusterAPI"
	NoAddons       = "none"
)

// Setting is one value with its origin.
type Setting[T any] struct {
	Value T
	// Source is KIND/NAME of ClusterSettings or of a class, or the key of an annotation. It is empty for a default.
	Source string
	// Annotated is true if an annotation gives the value. It overrides the other sources.
	Annotated bool
	// Err is an annotation with a mistake in its key or its value. Callers then keep the present state.
	Err error
}

// IsSet reports whether the value has a source.
func (s Setting[T]) IsSet() bool { return s.Source != "" }

// Or returns the value, or the caller's safe choice while the setting is not understood.
func (s Setting[T]) Or(unclear T) T {
	if s.Err != nil {
		return unclear
	}
	return s.Value
}

// Names is a list with commas.
type Names string

// Has reports whether a name is in the list.
func (n Names) Has(name string) bool {
	for listed := range strings.SplitSeq(string(n), ",") {
		if strings.TrimSpace(listed) == name {
			return true
		}
	}
	return false
}

// Settings are the values in effect.
type Settings struct {
	Addons                        Setting[Names]
	NetworkProvider               Setting[string]
	OwnNetwork, NetworkPolicies   Setting[bool]
	CloseInternalPorts, Encrypt   Setting[bool]
	NodeAddresses                 Setting[bool]
	Addresses, Subnet             Setting[string]
	RegistriesSecret              Setting[string]
	RunPodsWithoutWorkers         Setting[bool]
	MoveWithRollouts, AllowOutage Setting[bool]
	DrainOutage                   Setting[bool]
	Behavior                      Setting[string]

	// Read these from the control plane or the MachineDeployment. They get a copy of the Cluster's record, and have annotations of their own.
	UpdateStrategy               Setting[string]
	SafeDefaults, CreateOneByOne Setting[bool]
}

// Of returns the settings of a Cluster, its control plane or one of its MachineDeployments. It allocates nothing for an object without
// mistakes, because controllers call it in each reconcile.
func Of(object metav1.Object) Settings {
	r := reader{object: object, annotations: object.GetAnnotations(), suspect: keys.MayHaveMistakes(object)}
	r.record = r.annotations[keys.AppliedAnnotation]
	addons := r.text(Addons, "slipway.dev/addons")
	s := Settings{
		Addons:                with(addons, Names(addons.Value)),
		NetworkProvider:       r.recorded(Provider),
		OwnNetwork:            r.equals(Provider, OwnNetwork, "slipway.dev/own-network"),
		NetworkPolicies:       r.equals(Policies, "true", "slipway.dev/network-policies"),
		CloseInternalPorts:    r.equals(ClosePorts, "true", ""),
		Encrypt:               r.equals(Encrypt, "true", ""),
		NodeAddresses:         r.equals(NodeAddresses, "true", ""),
		Addresses:             r.text(Addresses, "slipway.dev/load-balancer-addresses"),
		Subnet:                r.text(Subnet, "slipway.dev/load-balancer-subnet"),
		RegistriesSecret:      r.text(Registries, "slipway.dev/registries"),
		RunPodsWithoutWorkers: r.equals(Workerless, "true", "slipway.dev/run-pods-without-workers"),
		MoveWithRollouts:      r.equals(Moves, "true", ""),
		AllowOutage:           r.equals(Outage, "true", ""),
		DrainOutage:           r.equals(DrainOutage, "true", ""),
		Behavior:              r.recorded(Behavior),
		UpdateStrategy:        r.text(Strategy, "slipway.dev/update-strategy"),
		SafeDefaults:          r.equals(SafeDefaults, "true", "slipway.dev/safe-defaults"),
		CreateOneByOne:        r.equals(Behavior, LikeClusterAPI, "slipway.dev/create-one-by-one"),
	}
	if s.OwnNetwork.Annotated && s.OwnNetwork.Or(true) {
		s.NetworkProvider = with(s.OwnNetwork, OwnNetwork)
	}
	return s
}

func with[T, U any](s Setting[T], value U) Setting[U] {
	return Setting[U]{Value: value, Source: s.Source, Annotated: s.Annotated, Err: s.Err}
}

type reader struct {
	object      metav1.Object
	annotations map[string]string
	record      string
	// suspect is false if no key can be a misspelling, which saves the search for each setting.
	suspect bool
}

func (r *reader) recorded(field string) (s Setting[string]) {
	for line := range strings.Lines(r.record) {
		if rest, found := strings.CutPrefix(line, field); found && strings.HasPrefix(rest, "=") {
			s.Value, s.Source, _ = strings.Cut(strings.TrimSuffix(rest[1:], "\n"), " ")
		}
	}
	return s
}

func (r *reader) text(field, annotation string) Setting[string] {
	if _, annotated := r.annotations[annotation]; annotation == "" || !annotated && !r.suspect {
		return r.recorded(field)
	}
	value, annotated, err := keys.Read(r.object, annotation)
	s := Setting[string]{Value: value, Source: annotation, Annotated: true}
	if !annotated {
		s = r.recorded(field)
	}
	s.Err = err
	return s
}

// equals is on if the field has a value, or if the annotation is on.
func (r *reader) equals(field, value, annotation string) Setting[bool] {
	s := r.text(field, annotation)
	if s.Annotated {
		return with(s, s.Err == nil && keys.IsOn(s.Value))
	}
	return with(s, s.Value == value)
}
