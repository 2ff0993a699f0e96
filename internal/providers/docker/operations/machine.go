// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// In these operations, Ref is the DockerMachine.

// CreateMachine creates and starts a machine's container.
type CreateMachine struct {
	ManagementID
	Ref  plan.Ref
	Spec containers.MachineSpec
}

func (o CreateMachine) Target() plan.Ref { return o.Ref }

func (o CreateMachine) String() string {
	text := fmt.Sprintf("create the container of machine %s as %s from image %s", o.Spec.Key, o.Spec.Role, o.Spec.Image)
	if o.Spec.FailureDomain != "" {
		text += " in failure domain " + o.Spec.FailureDomain
	}
	for _, mount := range o.Spec.Mounts {
		text += fmt.Sprintf(", mounting %s at %s", mount.HostPath, mount.ContainerPath)
	}
	return text
}

// StartMachine starts a machine's stopped container.
type StartMachine struct {
	ManagementID
	Ref     plan.Ref
	Machine types.NamespacedName
}

func (o StartMachine) Target() plan.Ref { return o.Ref }

func (o StartMachine) String() string {
	return fmt.Sprintf("start the container of machine %s", o.Machine)
}

// DeleteMachine deletes a machine's container and volumes.
type DeleteMachine struct {
	ManagementID
	Ref     plan.Ref
	Machine types.NamespacedName
	// OwnerUID is the UID in the labels of container and volume. Objects with another UID are newer than the plan and
	// stay.
	OwnerUID string
}

func (o DeleteMachine) Target() plan.Ref { return o.Ref }

func (o DeleteMachine) String() string {
	return fmt.Sprintf("delete the container and volumes of machine %s", o.Machine) + describeOwnerUID(o.OwnerUID, o.Ref)
}

// LoadImages copies images from the host into a machine.
type LoadImages struct {
	ManagementID
	Ref     plan.Ref
	Machine types.NamespacedName
	Images  []string
}

func (o LoadImages) Target() plan.Ref { return o.Ref }

func (o LoadImages) String() string {
	return fmt.Sprintf("load images %s into machine %s", strings.Join(o.Images, ", "), o.Machine)
}

// CopyImages copies images from one machine into another.
type CopyImages struct {
	ManagementID
	Ref      plan.Ref
	From, To types.NamespacedName
	// Images are full names as listed by containerd.
	Images []string
}

func (o CopyImages) Target() plan.Ref { return o.Ref }

func (o CopyImages) String() string {
	return fmt.Sprintf("copy images %s from machine %s into machine %s", strings.Join(o.Images, ", "), o.From, o.To)
}

// StartBootstrap starts a machine's bootstrap.
type StartBootstrap struct {
	ManagementID
	Ref     plan.Ref
	Machine types.NamespacedName
	// Secret in the machine's namespace contains the bootstrap data under the key "value".
	Secret string
	// ProviderID is the provider ID of the Node.
	ProviderID string
	// InstanceID distinguishes this machine from earlier ones of the same name.
	InstanceID string
	Timeout    time.Duration
}

func (o StartBootstrap) Target() plan.Ref { return o.Ref }

func (o StartBootstrap) String() string {
	return fmt.Sprintf("bootstrap machine %s with Secret %s as %s within %s", o.Machine, o.Secret, o.ProviderID, o.Timeout)
}

// StopBootstrap ends a machine's bootstrap for good.
type StopBootstrap struct {
	ManagementID
	Ref     plan.Ref
	Machine types.NamespacedName
}

func (o StopBootstrap) Target() plan.Ref { return o.Ref }

func (o StopBootstrap) String() string {
	return fmt.Sprintf("stop the bootstrap of machine %s", o.Machine)
}

// StopAPIServer permanently stops the API server of a control-plane machine after it has finished open requests.
type StopAPIServer struct {
	ManagementID
	Ref     plan.Ref
	Machine types.NamespacedName
}

func (o StopAPIServer) Target() plan.Ref { return o.Ref }

func (o StopAPIServer) String() string {
	return fmt.Sprintf("stop the API server of machine %s", o.Machine)
}
