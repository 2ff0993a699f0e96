// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/klauspost/compress/zstd"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
	"github.com/slipway-project/slipway/internal/system/platform"
)

// docker gives each control plane the socket of the engine, and the controllers' image from that engine.
type docker struct {
	anyProvider
	engine *containers.Client
	// socket is the path on this machine, and mounted the path in the nodes.
	socket, mounted string
	socketInfo      os.FileInfo
	// isolated is the setting of the cluster's network, which new machines must match.
	isolated bool
}

func newDocker(ctx context.Context, common anyProvider) (provider, error) {
	engine, err := containers.New(ctx, common.Engine)
	if err != nil {
		return nil, fmt.Errorf("%w; run the command on the machine with the cluster's containers", err)
	}
	d := &docker{anyProvider: common, engine: engine}
	d.socket = strings.TrimPrefix(engine.Engine().Host, "unix://")
	if d.socketInfo, err = os.Stat(d.socket); err != nil {
		d.close()
		return nil, fmt.Errorf("the controllers need the socket of the container engine, and %s is none; run the command on the engine's machine", d.socket)
	}
	return d, nil
}

func (*docker) name() string { return creation.ProviderDocker }

func (d *docker) close() { _ = d.engine.Close() } // it only closes idle connections

func (d *docker) adapt(pod *corev1.PodSpec) {
	const path = "/var/run/docker.sock"
	mount(pod, corev1.HostPathVolumeSource{Path: d.mounted, Type: new(corev1.HostPathSocket)},
		corev1.VolumeMount{Name: "docker-socket", MountPath: path}, corev1.EnvVar{Name: "DOCKER_HOST", Value: "unix://" + path})
	pod.SecurityContext.SupplementalGroups = []int64{int64(platform.InodeOf(d.socketInfo).Group)}
	if d.isolated {
		pod.Containers[0].Env = append(pod.Containers[0].Env, corev1.EnvVar{Name: containers.IsolatedVariable, Value: "true"})
	}
}

func (d *docker) prepare(ctx context.Context) error {
	tree, err := d.settledTree(ctx)
	if err != nil {
		return err
	}
	owner, err := d.findOwner(ctx, tree)
	if err != nil {
		return err
	}
	network, err := owner.Network(ctx)
	if err != nil {
		return err
	}
	d.isolated = network.Isolated
	if tree, err = d.provideSocket(ctx, tree); err != nil || d.DryRun {
		return err
	}
	if name := d.chosen.delivered(); name != "" {
		d.Begin("Delivering the controllers' image")
		if err := d.loadIntoEngine(ctx); err != nil {
			return fmt.Errorf("load image %s into the container engine: %w", name, err)
		}
		for _, machine := range slices.DeleteFunc(tree.ControlPlaneMachines(), isUnavailable) {
			d.Detail("loading it into Machine " + machine.Name)
			if err := owner.LoadImages(ctx, containers.Key{Namespace: machine.Namespace, Name: machine.Spec.InfrastructureRef.Name}, []string{name}); err != nil {
				return err
			}
		}
	}
	return d.copyPolicy(ctx)
}

// isUnavailable keeps a lost machine from preventing an update. A first pivot has waited until there is none.
func isUnavailable(machine clusterv1.Machine) bool {
	return !conditions.HasStatus(machine.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue) || machine.DeletionTimestamp != nil
}

// findOwner returns the client for the cluster's containers.
func (d *docker) findOwner(ctx context.Context, tree clustertree.Tree) (*containers.Client, error) {
	references := containers.References{Cluster: d.Key}
	for _, machine := range tree.ControlPlaneMachines() {
		references.ProviderIDs = append(references.ProviderIDs, machine.Spec.ProviderID)
	}
	id, err := d.engine.FindManagementID(ctx, references)
	if err == nil && id == "" {
		err = fmt.Errorf("the engine at %s has no container of Cluster %s; run the command on the machine with its containers", d.socket, d.Key)
	}
	return d.engine.For(id), err
}

func (d *docker) loadIntoEngine(ctx context.Context) error {
	if found, err := d.engine.Image(ctx, d.chosen.name); err != nil || found.Exists {
		return err
	}
	archive, err := d.pack(d.chosen)
	if err != nil {
		return err
	}
	file, err := os.Open(archive.Path)
	if err != nil {
		return err
	}
	defer file.Close()
	decoder, err := zstd.NewReader(file)
	if err != nil {
		return err
	}
	defer decoder.Close()
	return d.engine.LoadArchive(ctx, decoder)
}

// copyPolicy keeps the administrator's limits on mounts and images, which belong to no cluster and would not move.
func (d *docker) copyPolicy(ctx context.Context) error {
	name, limits := metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: policy.ConfigMapName}, &corev1.ConfigMap{}
	err := d.Source.Get(ctx, client.ObjectKey{Namespace: name.Namespace, Name: name.Name}, limits)
	if err == nil && len(limits.Data) > 0 {
		present := &corev1.ConfigMap{ObjectMeta: name}
		_, err = controllerutil.CreateOrUpdate(ctx, client.WithFieldOwner(d.Target, string(operations.FieldOwner)), present, func() error {
			if len(present.Data) == 0 { // an installation creates it without lists
				present.Data = limits.Data
			}
			return nil
		})
	}
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("copy ConfigMap %s: %w", name.Name, err)
	}
	return nil
}
