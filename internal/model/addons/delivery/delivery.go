// SPDX-License-Identifier: Apache-2.0

// Package delivery describes the images and registry settings that a Cluster wants on its nodes, and the receipts of its Machines
// (docs/adr/0066-images-and-registries.md).
package delivery

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/registries"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	// System names the operator of Deliver.
	System = "containerd"
	// ReceiptAnnotation on a Machine shows whether its node has the loaded images and the registry settings of its Cluster.
	ReceiptAnnotation = "slipway.dev/delivered"

	// NodeNotReachedReason means that a machine runs no commands, and gets its images and registry settings when it is back.
	NodeNotReachedReason = "NodeNotReached"
	// ImagesNotLoadedReason means that a node lacks images of slipway image load.
	ImagesNotLoadedReason = "ImagesNotLoaded"
	// RegistriesNotSetReason means that a node lacks the registry settings of its Cluster.
	RegistriesNotSetReason = "RegistriesNotSet"
)

// Settings returns a text that changes with the annotations of a Cluster that concern its nodes; empty if it has none.
func Settings(cluster metav1.Object) string {
	all := cluster.GetAnnotations()
	secret := cmp.Or(effective.Of(cluster).RegistriesSecret.Value, strings.Join(keys.Misspellings(cluster, registries.Annotation), ","))
	return strings.TrimSpace(all[ImagesAnnotation] + " " + secret + " " + all[registries.ChangedAnnotation])
}

// Request identifies the desired state. It has the version of the Secret, because a hash of its content would allow guessing passwords.
func Request(cluster metav1.Object, secretVersion string) string {
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(Settings(cluster)+"\n"+secretVersion)))
}

// Receipt is the value of ReceiptAnnotation.
type Receipt struct {
	Request string `json:"request"`
	// BeforeNode marks registry settings that were checked while the bootstrap could still change containerd's configuration.
	BeforeNode bool `json:"beforeNode,omitempty"`
	// Reason, Message and Failed are empty after a complete delivery.
	Reason  string    `json:"reason,omitempty"`
	Message string    `json:"message,omitempty"`
	Failed  time.Time `json:"failed,omitzero"`
}

// Valid implements records.Record.
func (r Receipt) Valid() bool { return r.Request != "" }

// ReceiptOf treats an unreadable receipt as none, because a delivery can be repeated.
func ReceiptOf(machine metav1.Object) Receipt {
	receipt, _ := records.Decode[Receipt](machine.GetAnnotations()[ReceiptAnnotation])
	return receipt
}

// Bootstrapped reports whether a Machine is the controller's to update. Its bootstrap has begun, and its provider has delivered just before.
func Bootstrapped(machine *clusterv1.Machine) bool {
	return ptr.Deref(machine.Status.Initialization.InfrastructureProvisioned, false)
}

// Busy is the request in the receipt of a Machine while an update in place or a restore of etcd uses its containerd.
const Busy = "none"

// Deliver gives the node of a Machine the images and registry settings that its Cluster has at that moment.
type Deliver struct {
	Machine plan.Ref
	Request string
}

// Target implements plan.Operation.
func (d Deliver) Target() plan.Ref { return d.Machine }

func (d Deliver) String() string { return "deliver images and registry settings " + d.Request }
