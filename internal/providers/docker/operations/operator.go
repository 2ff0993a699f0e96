// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// Operator performs operations in a container engine.
type Operator struct {
	engine  *containers.Connector
	secrets client.Reader
	agent   access.Agent
}

// NewOperator returns an Operator. secrets reads Secrets of the management cluster without a cache.
func NewOperator(engine *containers.Connector, secrets client.Reader, agent access.Agent) *Operator {
	return &Operator{engine: engine, secrets: secrets, agent: agent}
}

// Operate performs one operation. Errors that the user can fix have a FailureReason for conditions.
func (o *Operator) Operate(ctx context.Context, operation plan.Operation) error {
	return withReason(o.operate(ctx, operation))
}

func (o *Operator) operate(ctx context.Context, operation plan.Operation) error {
	do, err := o.prepare(ctx, operation)
	if err != nil {
		return err
	}
	docker, err := o.engine.Client(ctx)
	if err != nil {
		return err
	}
	return do(docker.For(managementIDOf(operation)))
}

// prepare validates an operation without the engine and returns a function that performs it.
func (o *Operator) prepare(ctx context.Context, operation plan.Operation) (func(*containers.Client) error, error) {
	switch operation := operation.(type) {
	case CreateLoadBalancer:
		return func(docker *containers.Client) error {
			_, err := docker.CreateLoadBalancer(ctx, operation.Spec)
			return err
		}, nil
	case UpdateLoadBalancer:
		return func(docker *containers.Client) error {
			return docker.UpdateLoadBalancer(ctx, operation.Cluster, operation.Config)
		}, nil
	case StartLoadBalancer:
		return func(docker *containers.Client) error { return docker.StartLoadBalancer(ctx, operation.Cluster) }, nil
	case DeleteLoadBalancer:
		return func(docker *containers.Client) error {
			return docker.DeleteLoadBalancer(ctx, operation.Cluster, operation.OwnerUID)
		}, nil
	case DeleteUnusedNetwork:
		return func(docker *containers.Client) error {
			_, err := docker.DeleteNetwork(ctx)
			return err
		}, nil
	case TakeCluster:
		return func(docker *containers.Client) error { return docker.TakeCluster(ctx, operation.Cluster) }, nil
	case ReleaseCluster:
		return func(docker *containers.Client) error { return docker.ReleaseCluster(ctx, operation.Cluster) }, nil
	case CreateMachine:
		return func(docker *containers.Client) error {
			_, err := docker.CreateMachine(ctx, operation.Spec)
			return err
		}, nil
	case CopyImages:
		return func(docker *containers.Client) error {
			return docker.CopyImages(ctx, operation.From, operation.To, operation.Images)
		}, nil
	case StopBootstrap:
		return func(docker *containers.Client) error { return cloudconfig.Stop(ctx, docker.Node(operation.Machine)) }, nil
	case StopAPIServer:
		return func(docker *containers.Client) error { return o.stopAPIServer(ctx, docker.Node(operation.Machine)) }, nil
	case StartMachine:
		return func(docker *containers.Client) error { return docker.StartMachine(ctx, operation.Machine) }, nil
	case DeleteMachine:
		return func(docker *containers.Client) error {
			return docker.DeleteMachine(ctx, operation.Machine, operation.OwnerUID)
		}, nil
	case LoadImages:
		return func(docker *containers.Client) error {
			return docker.LoadImages(ctx, operation.Machine, operation.Images)
		}, nil
	case StartBootstrap:
		data, err := o.bootstrapData(ctx, operation)
		return func(docker *containers.Client) error { return o.startBootstrap(ctx, docker, operation, data) }, err
	default:
		return nil, fmt.Errorf("perform %T: the Docker provider does not support this operation", operation)
	}
}

// stopAPIServer is the handover of a container. The API server finishes open requests and asks its clients to reconnect, which takes
// four seconds, or up to 35 on a busy machine, and does not start again.
func (o *Operator) stopAPIServer(ctx context.Context, node containers.Node) error {
	return o.agent.Run(ctx, access.Node{Name: node.Name(), Stream: node.Stream}, access.Call{Args: []string{"stop-apiserver"}, Limit: time.Minute})
}

// bootstrapData reads a machine's bootstrap data.
func (o *Operator) bootstrapData(ctx context.Context, operation StartBootstrap) ([]byte, error) {
	secret := &corev1.Secret{}
	key := secretKey(operation)
	if err := o.secrets.Get(ctx, key, secret); err != nil {
		return nil, fmt.Errorf("read bootstrap data: %w", err)
	}
	data, ok := secret.Data["value"]
	if !ok {
		return nil, errorWithReason{"InvalidBootstrapData", fmt.Errorf("Secret %s has no key \"value\", which must contain the bootstrap data", key)}
	}
	if format := string(secret.Data["format"]); format != "" && format != "cloud-config" && format != "ignition" {
		return nil, errorWithReason{"InvalidBootstrapData", fmt.Errorf("Secret %s has the format %q; Docker machines support cloud-config and ignition", key, format)}
	}
	return data, nil
}

func secretKey(operation StartBootstrap) types.NamespacedName {
	return types.NamespacedName{Namespace: operation.Machine.Namespace, Name: operation.Secret}
}

func (o *Operator) startBootstrap(ctx context.Context, docker *containers.Client, operation StartBootstrap, data []byte) error {
	node := docker.Node(operation.Machine)
	machine, err := docker.Machine(ctx, operation.Machine)
	if err != nil {
		return err
	}
	steps, err := cloudconfig.ParseAnyFormat(data, cloudconfig.Metadata{
		LocalHostname: node.Name(), InstanceID: operation.InstanceID, Address: machine.Address.String(),
	})
	if err != nil {
		return errorWithReason{"InvalidBootstrapData", fmt.Errorf("Secret %s: %w", secretKey(operation), err)}
	}
	if cloudconfig.Writes(steps, nodefiles.Marker) {
		if err := docker.CheckFiles(ctx); err != nil {
			return err
		}
	}
	if err := o.agent.SendFor(ctx, access.Node{Name: node.Name(), Stream: node.Stream}, steps); err != nil {
		return err
	}
	steps = cloudconfig.WithFilesInEffect(steps)
	if _, ownImage := machine.Labels[containers.LabelNetwork]; ownImage {
		steps = cloudconfig.WithKubeletSlice(steps)
	} else if err := docker.TagPauseImage(ctx, operation.Machine); err != nil {
		return err
	}
	steps = cloudconfig.WithKubeletRestart(cloudconfig.WithQuickStaticPods(cloudconfig.AdaptToContainers(steps)))
	steps = withIPv6(steps, machine)
	return cloudconfig.Start(ctx, node, cloudconfig.WithProviderID(cloudconfig.WithMirrorPodCheck(steps), operation.ProviderID), operation.Timeout)
}
