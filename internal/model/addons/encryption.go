// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"encoding/json"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/machines/features"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

const (
	// Encryption is a mode of the Pod network that only network.encrypt selects. Its objects have the label of Policies.
	Encryption = "encryption"
	// WireGuardAnnotation on a Node has its public key, and the state of its encryption. The Pod network's agent writes it.
	WireGuardAnnotation = "slipway.dev/wireguard"
)

// The modes of the agent. A running cluster passes EncryptionOptional on its way to EncryptionRequired and back.
const (
	EncryptionOff      = "off"
	EncryptionOptional = "optional"
	EncryptionRequired = "required"
)

// Reported are the names in a Report.
var Reported = append(slices.Clone(All), Encryption)

// Requested is Selection with Encryption.
func Requested(cluster metav1.Object) []string {
	if Selected(cluster, Encryption) {
		return append(Selection(cluster), Encryption)
	}
	return Selection(cluster)
}

// WireGuard is the value of WireGuardAnnotation.
type WireGuard struct {
	Mode    string `json:"mode"`
	Key     string `json:"key"`
	Problem string `json:"problem"`
}

// WireGuardOf returns the zero value for a Node that has published nothing.
func WireGuardOf(node metav1.Object) (published WireGuard) {
	_ = json.Unmarshal([]byte(node.GetAnnotations()[WireGuardAnnotation]), &published) // the agent replaces a damaged one
	return published
}

// Encrypts reports whether the nodes of a Cluster need WireGuard: from the request until the last of them has stopped using it.
func Encrypts(cluster *clusterv1.Cluster) bool {
	state := ReportOf(cluster).Addons[Encryption].State
	return state != "" && state != Aside && HasDefaultNetwork(cluster)
}

// StartsEncrypted reports whether a Cluster must not get the plain DaemonSet of the Pod network, because it gets one that encrypts.
func StartsEncrypted(cluster *clusterv1.Cluster) bool {
	return Selected(cluster, Encryption) && HasDefaultNetwork(cluster) && !features.OfOtherProvider(cluster.Spec.InfrastructureRef.Kind)
}

// HasDefaultNetwork reports whether a Cluster selects Slipway's Pod network.
func HasDefaultNetwork(cluster *clusterv1.Cluster) bool {
	return fixed.Labels(cluster)[fixed.NetworkLabel] == fixed.DefaultNetwork && !effective.Of(cluster).OwnNetwork.Value
}
