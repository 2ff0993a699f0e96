// SPDX-License-Identifier: Apache-2.0

package capacity

import (
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/memory/clusters"
)

// Status is the status of all kinds.
type Status = infrav1.DevMachineTemplateStatus

// Snapshot is the input of a plan for a template.
type Snapshot struct {
	Now      time.Time
	Template client.Object `json:"-"`
	// Current is the stored status. Edited is true if a user has written to it.
	Current Status
	Edited  bool
	// Machine describes a new machine.
	Machine plan.Known[Status]
	// UnknownReason is the reason if Machine is unknown; empty if the container engine is the cause.
	UnknownReason string `json:",omitempty"`
}

// DockerController returns the controller for DockerMachineTemplates.
func DockerController(docker *containers.Connector) engine.Controller[Snapshot, Status] {
	return controller(infrav1.DockerMachineTemplateKind, docker, func() client.Object { return &infrav1.DockerMachineTemplate{} })
}

// DevController returns the controller for DevMachineTemplates. Without a connector it leaves the ones of containers alone.
func DevController(docker *containers.Connector) engine.Controller[Snapshot, Status] {
	return controller(infrav1.DevMachineTemplateKind, docker, func() client.Object { return &infrav1.DevMachineTemplate{} })
}

func controller(kind string, docker *containers.Connector, newTemplate func() client.Object) engine.Controller[Snapshot, Status] {
	name := strings.ToLower(kind)
	return engine.Controller[Snapshot, Status]{
		Name: name, Kind: infrav1.GroupVersion.WithKind(kind),
		Inputs:  []engine.Input{engine.For(newTemplate())},
		Outputs: []engine.Output{engine.Writes(infrav1.GroupVersion.WithKind(kind), "patch status")},
		Observe: func(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
			template := newTemplate()
			if err := reader.Get(ctx, key, template); err != nil {
				return Snapshot{}, client.IgnoreNotFound(err)
			}
			return observe(ctx, template, plan.FieldManager(name), docker, reader.Now()), nil
		},
		Object: func(s Snapshot) client.Object { return s.Template },
		Plan:   Plan,
	}
}

// edited reports whether another field manager has written the status.
func edited(template client.Object, manager string) bool {
	return slices.ContainsFunc(template.GetManagedFields(), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Subresource == "status" && entry.Manager != manager
	})
}

func observe(ctx context.Context, template client.Object, manager string, docker *containers.Connector, now time.Time) Snapshot {
	s := Snapshot{Now: now, Template: template, Edited: edited(template, manager)}
	switch template := template.(type) {
	case *infrav1.DockerMachineTemplate:
		s.Current = Status(template.Status)
	case *infrav1.DevMachineTemplate:
		s.Current = template.Status
		if template.Spec.Template.Spec.Backend.InMemory != nil {
			s.Machine = plan.KnownValue(Status{Capacity: clusters.NodeCapacity(), NodeInfo: linux(clusters.NodeArchitecture)}, now)
			return s
		}
	}
	if docker == nil {
		return Snapshot{}
	}
	machine, err := containerStatus(ctx, docker)
	s.Machine = plan.Observed(machine, err, now)
	return s
}

// containerStatus has the size of the engine's host, because each kubelet reports all of it.
func containerStatus(ctx context.Context, docker *containers.Connector) (Status, error) {
	c, err := docker.Client(ctx)
	if err != nil {
		return Status{}, err
	}
	host, err := c.HostSize(ctx)
	return Status{NodeInfo: linux(host.Architecture), Capacity: corev1.ResourceList{
		corev1.ResourceCPU: *resource.NewQuantity(host.Processors, resource.DecimalSI), corev1.ResourceMemory: *resource.NewQuantity(host.MemoryBytes, resource.BinarySI),
	}}, err
}

func linux(architecture string) infrav1.NodeInfo {
	return infrav1.NodeInfo{Architecture: architecture, OperatingSystem: "linux"}
}
