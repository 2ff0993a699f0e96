// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"
	"errors"
	"fmt"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/conversion"
)

// Access runs commands in the containers of Machines.
type Access struct {
	Connector *containers.Connector
	Objects   client.Reader
}

// Connect implements access.Provider.
func (a Access) Connect(ctx context.Context, machine *clusterv1.Machine) (access.Node, error) {
	snapshot, err := a.read(ctx, machine)
	if err != nil {
		return access.Node{}, err
	}
	infrastructure, err := readDockerCluster(ctx, snapshot.Kinds.ClientReader(a.Objects), &snapshot)
	if err != nil {
		return access.Node{}, err
	}
	docker, err := (&observer{connector: a.Connector}).connect(ctx, infrastructure, &snapshot)
	if err != nil {
		return access.Node{}, err
	}
	container, err := docker.Machine(ctx, keyOf(snapshot.DockerMachine))
	switch {
	case err != nil:
		return access.Node{}, err
	case snapshot.DockerMachine.Spec.ProviderID == "":
		return access.Node{}, errors.New("its container has not started yet")
	case snapshot.DockerMachine.Spec.ProviderID != snapshot.ProviderID || container.TakenBy != "":
		return access.Node{}, errors.New("its container is not known")
	case !container.Exists:
		return access.Node{}, access.ErrGone
	}
	node := docker.Node(container.Key)
	snapshot.Machine = machine
	return access.Node{
		Name: node.Name(), Address: container.NodeAddresses()[0], Stream: node.Stream, Updater: updater{snapshot, docker, container},
		Console: func(ctx context.Context) (string, error) { return docker.ConsoleTail(ctx, container.Container) },
	}, nil
}

func (a Access) read(ctx context.Context, machine *clusterv1.Machine) (Snapshot, error) {
	s, ref := Snapshot{Cluster: &clusterv1.Cluster{}, DockerMachine: &infrav1.DockerMachine{}, Kinds: conversion.Docker}, machine.Spec.InfrastructureRef
	key := engine.Key{Namespace: machine.Namespace, Name: ref.Name}
	if ref.Kind == conversion.Dev.MachineGVK().Kind {
		s.Kinds = conversion.Dev
	}
	if kind := s.Kinds.MachineGVK(); ref.APIGroup != kind.Group || ref.Kind != kind.Kind {
		return s, access.ErrUnsupported
	}
	if dev := (&infrav1.DevMachine{}); s.Kinds == conversion.Dev && a.Objects.Get(ctx, key, dev) == nil && dev.Spec.Backend.InMemory != nil {
		return s, access.ErrUnsupported
	}
	if err := s.Kinds.ClientReader(a.Objects).Get(ctx, key, s.DockerMachine); err != nil {
		return s, err
	}
	if !machines.Owns(machine, s.DockerMachine) {
		return s, fmt.Errorf("it does not own %s %s", ref.Kind, ref.Name)
	}
	return s, a.Objects.Get(ctx, engine.Key{Namespace: machine.Namespace, Name: machine.Spec.ClusterName}, s.Cluster)
}
