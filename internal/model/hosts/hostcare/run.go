// SPDX-License-Identifier: Apache-2.0

package hostcare

import (
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/system/shell"
)

const (
	// RequestAnnotation on a Cluster records the last request to reboot its hosts. Do not copy it into manifests.
	RequestAnnotation = "slipway.dev/reboot"
	// RebootedAnnotation on a Machine records the last planned reboot of its host.
	RebootedAnnotation = "slipway.dev/rebooted"
	// PatchSecretType is the type of a Secret with a patch command. The content of no other Secret runs on hosts.
	PatchSecretType corev1.SecretType = "slipway.dev/patch-command"
	// PatchKey is the entry with the command.
	PatchKey = "command"
	// MaxPatchSize is in bytes.
	MaxPatchSize = 64 << 10
	// BootTimeout allows for the self-test of a large server.
	BootTimeout = 20 * time.Minute
)

// Run takes the hosts of a Cluster through a reboot. The zero value is none.
type Run struct {
	ID string `json:"id"`
	// Since is set by the controller, whose clock is closer to that of the API server than a user's. Later Machines are left out.
	Since time.Time `json:"since,omitzero"`
	// Policy names the MaintenancePolicy that has begun it, for the hosts that ask; empty for a command.
	Policy string `json:"policy,omitempty"`
	// Secret has the patch command; may be empty.
	Secret      string `json:"secret,omitempty"`
	AllowOutage bool   `json:"allowOutage,omitempty"`
	// BootSeconds limits the time for which a host may be away; 0 means BootTimeout.
	BootSeconds int32 `json:"bootSeconds,omitempty"`
	// Stopped is the failure. It is not only on the Machine, or a repair would let a bad patch reach the next host. A retry raises Attempt.
	Stopped string `json:"stopped,omitempty"`
	Attempt int    `json:"attempt,omitempty"`
	// Waiting is the reason why no host begins.
	Waiting  string    `json:"waiting,omitempty"`
	Ended    time.Time `json:"ended,omitzero"`
	Canceled bool      `json:"canceled,omitempty"`
}

// Valid keeps a PatchID within 32 letters and digits.
func (r Run) Valid() bool {
	return r.ID != "" && len(r.ID) <= 20 && strings.Trim(r.ID, "abcdefghijklmnopqrstuvwxyz0123456789") == "" && r.Attempt >= 0 && r.Attempt < 1e9
}

// UnreadableRun is the ID of a Run whose annotation cannot be read. It is stopped until a user cancels it.
const UnreadableRun = "unreadable"

// RunOf returns the last Run of a Cluster.
func RunOf(cluster metav1.Object) Run {
	text := cluster.GetAnnotations()[RequestAnnotation]
	if text == "" {
		return Run{}
	}
	run, err := records.Decode[Run](text)
	if err != nil {
		return Run{ID: UnreadableRun, Stopped: fmt.Sprintf("the annotation %s %v", RequestAnnotation, err)}
	}
	return run
}

// Active includes a Run that has stopped.
func (r Run) Active() bool { return r.ID != "" && r.Ended.IsZero() }

// OwnSecret names the Secret that a command creates for this Run, and that ends with it.
func (r Run) OwnSecret() string { return "patch-command-" + r.ID }

// StopMessage returns the failure with the next steps.
func (r Run) StopMessage(cluster metav1.Object) string {
	command := shell.Command("slipway rollout reboot %s -n %s", cluster.GetName(), cluster.GetNamespace())
	if r.ID == UnreadableRun {
		return fmt.Sprintf("%s; end the reboots with: %s --cancel", r.Stopped, command)
	}
	return fmt.Sprintf("%s; correct that and run: %s --retry; or end the reboots with: %[2]s --cancel", r.Stopped, command)
}

// Awaits reports whether a Machine has yet to reboot for the Run of a command.
func (r Run) Awaits(machine *clusterv1.Machine) bool {
	return OnHost(machine) && machine.DeletionTimestamp == nil && LastOf(machine).Run != r.ID && (r.Since.IsZero() || !lifecycle.Created(machine).After(r.Since))
}

// Last is the value of RebootedAnnotation.
type Last struct {
	Run  string    `json:"run"`
	Time time.Time `json:"time"`
	// StillAsks is true while the host has asked for a reboot ever since this one. Another one would not help.
	StillAsks bool `json:"stillAsks,omitempty"`
}

// Valid accepts all values.
func (Last) Valid() bool { return true }

// LastOf returns the zero value for an unreadable annotation, which costs one more reboot at most.
func LastOf(machine metav1.Object) (last Last) {
	if text := machine.GetAnnotations()[RebootedAnnotation]; text != "" {
		last, _ = records.Decode[Last](text)
	}
	return last
}

// OnHost reports whether the provider of a Machine can reboot it.
func OnHost(machine *clusterv1.Machine) bool {
	return machine.Spec.InfrastructureRef.APIGroup == hostsv1.GroupVersion.Group && machine.Spec.InfrastructureRef.Kind == hostsv1.HostMachineKind
}

// Serves reports whether a Host is that of a Machine in its namespace.
func Serves(host *hostsv1.Host, machine *clusterv1.Machine) bool {
	claim := host.Spec.Claim
	return claim != nil && claim.Phase == hostsv1.ClaimActive && claim.Cluster == machine.Spec.ClusterName &&
		claim.Machine == machine.Spec.InfrastructureRef.Name && OnHost(machine)
}

// Compare sorts Machines in the order of their reboots.
func Compare(a, b *clusterv1.Machine) int {
	_, first := a.Labels[clusterv1.MachineControlPlaneLabel]
	switch _, second := b.Labels[clusterv1.MachineControlPlaneLabel]; {
	case first == second:
		return strings.Compare(a.Name, b.Name)
	case first:
		return -1
	}
	return 1
}
