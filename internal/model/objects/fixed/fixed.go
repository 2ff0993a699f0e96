// SPDX-License-Identifier: Apache-2.0

// Package fixed reads the fields of a Cluster that cannot change on running nodes. Controllers follow the values with which the nodes run, so an
// edit of these fields harms nothing and can be taken back.
package fixed

import (
	"cmp"
	"maps"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Annotation on a Cluster has the networks and the endpoint with which its nodes run. Controllers follow it if the spec differs. Remove it after
// you have changed the nodes yourself.
const Annotation = "slipway.dev/fixed-fields"

// NetworkLabel on a Cluster selects Slipway's Pod network by the value DefaultNetwork.
const NetworkLabel, DefaultNetwork = "cni", "default"

// The values of kubeadm for fields that a Cluster lacks.
const (
	DefaultServices = "10.96.0.0/12"
	DefaultDomain   = "cluster.local"
	DefaultPort     = 6443
)

// Record is the content of Annotation.
type Record struct {
	// UID is the first one of the Cluster, so that a copied manifest gives the record to no other.
	UID      types.UID                `json:"uid"`
	Network  clusterv1.ClusterNetwork `json:"network,omitzero"`
	Endpoint clusterv1.APIEndpoint    `json:"endpoint"`
	// First is set when Endpoint has changed. The certificates have it without a further name.
	First clusterv1.APIEndpoint `json:"firstEndpoint,omitzero"`
	// Label is the value of NetworkLabel; nil if the class of the Cluster leaves it to the user.
	Label *string `json:"cni,omitempty"`
}

// Valid implements records.Record.
func (r Record) Valid() bool { return r.Endpoint.IsValid() }

// Of returns the record of a Cluster. Without one, the spec counts.
func Of(cluster metav1.Object) (record Record, found bool) {
	text := cluster.GetAnnotations()[Annotation]
	if text == "" {
		return Record{}, false
	}
	record, err := records.Decode[Record](text)
	if err != nil || record.UID != lifecycle.FirstUID(cluster) {
		return Record{}, false
	}
	return record, true
}

// Forget returns the command after which the spec of a Cluster counts again.
func Forget(cluster metav1.Object) string {
	return shell.Command("kubectl annotate cluster %s -n %s %s-", cluster.GetName(), cluster.GetNamespace(), Annotation)
}

// Network returns the spec.clusterNetwork in effect.
func Network(cluster *clusterv1.Cluster) clusterv1.ClusterNetwork {
	network := cluster.Spec.ClusterNetwork
	record, found := Of(cluster)
	if !found {
		return network
	}
	if len(record.Network.Pods.CIDRBlocks) > 0 { // otherwise the Pod network has its own ranges, which the spec may describe later
		network.Pods = record.Network.Pods
	}
	if Text(network.Services, DefaultServices) != Text(record.Network.Services, DefaultServices) {
		network.Services = record.Network.Services
	}
	if cmp.Or(network.ServiceDomain, DefaultDomain) != cmp.Or(record.Network.ServiceDomain, DefaultDomain) {
		network.ServiceDomain = record.Network.ServiceDomain
	}
	if cmp.Or(network.APIServerPort, DefaultPort) != cmp.Or(record.Network.APIServerPort, DefaultPort) {
		network.APIServerPort = record.Network.APIServerPort
	}
	return network
}

// Endpoint returns the spec.controlPlaneEndpoint in effect.
func Endpoint(cluster *clusterv1.Cluster) clusterv1.APIEndpoint {
	record, _ := Of(cluster)
	return cmp.Or(record.Endpoint, cluster.Spec.ControlPlaneEndpoint)
}

// Labels returns the labels by which manifests and charts select a Cluster, so that it gets no second Pod network.
func Labels(cluster metav1.Object) map[string]string {
	labels := cluster.GetLabels()
	record, _ := Of(cluster)
	if record.Label == nil || (*record.Label == DefaultNetwork) == (labels[NetworkLabel] == DefaultNetwork) {
		return labels
	}
	inEffect := map[string]string{}
	maps.Copy(inEffect, labels)
	inEffect[NetworkLabel] = *record.Label
	if *record.Label == "" {
		delete(inEffect, NetworkLabel)
	}
	return inEffect
}

// Text returns ranges as kubeadm's configuration has them.
func Text(ranges clusterv1.NetworkRanges, fallback string) string {
	return cmp.Or(strings.Join(ranges.CIDRBlocks, ","), fallback)
}
