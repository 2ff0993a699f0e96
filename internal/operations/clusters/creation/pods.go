// SPDX-License-Identifier: Apache-2.0

package creation

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/addons/workerless"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/operations"
	addonops "github.com/slipway-project/slipway/internal/operations/addons"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

// Pods are the flags for the Pod network and the add-ons. Empty values select the defaults.
type Pods struct {
	Network, Addons, Addresses string
	// nodeAddresses is true if the class gives Services the addresses of the nodes.
	nodeAddresses bool
}

func (p Pods) validate() error {
	if p.Network != "" && p.Network != NetworkDefault && p.Network != addonops.None {
		return operations.UsageErrorf("--network: unknown network %q; use %s, or %s to install your own", p.Network, NetworkDefault, addonops.None)
	}
	if _, err := addonops.ParseNames(p.Addons, addons.Optional); err != nil && p.Addons != "" && p.Addons != addonops.None {
		return operations.UsageErrorf("--addons: %s, or only %s", err, addonops.None)
	}
	if _, err := addons.ParseRanges(p.Addresses); err != nil && p.Addresses != "" {
		return operations.UsageErrorf("--load-balancer-addresses: %s", err)
	}
	return nil
}

// CheckAddons refuses flags that do not fit the infrastructure, which a class reveals only after Validate.
func (p Spec) CheckAddons() error {
	switch balances := slices.Contains(p.selection(), addons.LoadBalancer); {
	case !p.hasImages() && len(p.selection()) > 0:
		return operations.UsageErrorf("--addons: only containers and hosts run Slipway's add-ons; omit the flag")
	case p.Hosts == nil && p.Addresses != "":
		return operations.UsageErrorf("--load-balancer-addresses is for hosts, and containers get addresses of their network; omit the flag")
	case !balances && p.Addresses != "":
		return operations.UsageErrorf("--load-balancer-addresses is for the add-on load-balancer; name it in --addons")
	case balances && p.Hosts != nil && p.Addresses == "" && !p.nodeAddresses:
		return fmt.Errorf("%w, which then name the add-ons in place of --addons", addonops.ErrNoAddresses)
	}
	return nil
}

func (p Spec) selection() []string {
	if p.Addons == "" && p.hasImages() {
		return addonops.Defaults(p.Hosts == nil || p.Addresses != "" || p.nodeAddresses)
	}
	names, _ := addonops.ParseNames(p.Addons, addons.Optional) // "none" is the only other text that validate accepts
	return names
}

// hasImages is false in memory, where no Pods run, and for the machines of other providers, which lack Slipway's images.
func (p Spec) hasImages() bool { return !p.InMemory && !p.OtherProvider }

// HasDefaultNetwork reports whether the cluster gets Slipway's Pod network.
func (p Spec) HasDefaultNetwork() bool { return p.hasImages() && !p.hasOwnNetwork() }

func (p Spec) hasOwnNetwork() bool { return p.Network == addonops.None && !p.InMemory }

// podMetadata returns the labels and annotations of the Cluster that give Pods a network, a Node and the add-ons, with the user's labels.
func (p Spec) podMetadata() (labels, annotations map[string]string) {
	annotations = map[string]string{
		addons.SelectionAnnotation: strings.Join(p.selection(), ","), addons.AddressesAnnotation: p.Addresses, addons.SubnetAnnotation: p.AddressSubnet,
	}
	labels = maps.Clone(p.Labels)
	if p.HasDefaultNetwork() {
		labels, annotations[addons.PoliciesAnnotation] = map[string]string{NetworkLabel: NetworkDefault}, "true"
		maps.Copy(labels, p.Labels)
	}
	if p.hasOwnNetwork() {
		annotations[addons.OwnNetworkAnnotation] = "true"
	}
	if !p.InMemory && p.Workers == 0 {
		annotations[workerless.Annotation] = "true"
	}
	maps.DeleteFunc(annotations, func(_, value string) bool { return value == "" })
	return labels, annotations
}

// KeepPodMetadata copies these choices from an existing Cluster, which an earlier version or other flags may have created.
func KeepPodMetadata(object, live *unstructured.Unstructured) {
	if object.GroupVersionKind() != clustertree.ClusterKind {
		return
	}
	object.SetAnnotations(nil) // the manifest has no others
	for key, value := range live.GetAnnotations() {
		if keys.Annotation(key).AtCreation {
			_ = unstructured.SetNestedField(object.Object, value, "metadata", "annotations", key) // it has metadata
		}
	}
	if HasOwnNetwork(live) {
		unstructured.RemoveNestedField(object.Object, "metadata", "labels", NetworkLabel)
	}
	if value, found := live.GetLabels()[NetworkLabel]; found && object.GetLabels()[NetworkLabel] == "" {
		_ = unstructured.SetNestedField(object.Object, value, "metadata", "labels", NetworkLabel)
	}
	keepLabels(object, live)
}

// HasOwnNetwork reports whether a Cluster was created with --network none.
func HasOwnNetwork(cluster metav1.Object) bool {
	return effective.Of(cluster).OwnNetwork.Or(true)
}

// joinStep is the last step without a Pod network, because the user installs one after the command.
func joinStep(tree clustertree.Tree, desired int) diagnosis.Step {
	joined := countJoined(tree.Machines)
	return diagnosis.Step{Title: "Nodes", Done: joined >= desired, Detail: fmt.Sprintf("%d of %d joined", joined, desired)}
}

// PodNotes explain where the Pods of a cluster run, and name a missing Pod network and flags without effect.
func PodNotes(spec Spec, cluster metav1.Object) []string {
	var notes []string
	if spec.Workers == 0 && effective.Of(cluster).RunPodsWithoutWorkers.Or(false) {
		notes = append(notes, "Pods run on the control plane until the cluster has workers.")
	}
	switch {
	case HasOwnNetwork(cluster):
		notes = append(notes, "Install a Pod network: until then, Nodes are not Ready, and CoreDNS and the add-ons wait.")
	case spec.OtherProvider:
		notes = append(notes, "Slipway's Pod network is for containers and hosts only. Unless the class brings one, install one: Nodes are not Ready without it.")
	case spec.hasOwnNetwork():
		notes = append(notes, "The cluster keeps its Pod network in spite of --network.")
	}
	present := slices.DeleteFunc(addons.Selection(cluster), func(name string) bool { return name == addons.Policies })
	otherAddons := spec.Addons != "" && !slices.Equal(present, spec.selection())
	otherAddresses := spec.Addresses != "" && spec.Addresses != addons.Addresses(cluster)
	if otherAddons || otherAddresses {
		notes = append(notes, "The cluster keeps its add-ons and their addresses; to change them, see: slipway addons --help")
	}
	return append(notes, labelNotes(spec, cluster)...)
}
