// SPDX-License-Identifier: Apache-2.0

package dockermachine

import (
	"context"
	"strings"

	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/operations"
	"github.com/slipway-project/slipway/internal/providers/pools/hosts"
)

// The conditions that the waiter awaits in a node.
const (
	bootEnds      = "boot"
	bootstrapEnds = "bootstrap"
)

// observeNode reads the state inside a running container until its bootstrap is complete. Operations in progress are
// awaited in the background, so that their end triggers a reconcile at once.
func (o *observer) observeNode(ctx context.Context, docker *containers.Client, snapshot *Snapshot) {
	key, container := keyOf(snapshot.DockerMachine), snapshot.Container.Value
	cached := o.cache.get(key, container)
	defer func() { o.cache.set(key, cached) }()

	boot, err := cached.boot, error(nil)
	if !boot.Ready && (!o.waiter.IsWaiting(key, bootEnds) || snapshot.Now.Sub(cached.readAt) >= nodeReadInterval) {
		if boot, err = docker.BootState(ctx, key); err == nil {
			cached.boot, cached.readAt = boot, snapshot.Now
		}
	}
	snapshot.Boot = plan.Observed(boot, err, snapshot.Now)
	if err != nil || !boot.Ready {
		if snapshot.Now.Sub(container.Started) > bootGracePeriod {
			diagnose(ctx, docker, snapshot)
		}
		o.waiter.Start(key, bootEnds, func(ctx context.Context) error { return docker.WaitForBoot(ctx, key) })
		return
	}

	network, err := missingNetworkImage(ctx, docker, container, o.networkImage)
	if err == nil && needsSeriesImages(snapshot) {
		repository, _, _ := strings.Cut(o.networkImage, ":")
		snapshot.PoliciesImage, err = missingNetworkImage(ctx, docker, container, repository+":"+addons.PoliciesTag)
	}
	snapshot.NetworkImage = plan.Observed(network, err, snapshot.Now)
	if o.own.MayRunControllers(snapshot.Machine) {
		snapshot.ControllersImage = o.own.Image
	}
	o.observeBootstrap(ctx, docker.Node(key), &cached, snapshot)
	if snapshot.Bootstrap.Value.Phase != cloudconfig.Running && (len(desiredImages(*snapshot)) > 0 || needsSeriesImages(snapshot)) {
		images, err := docker.NodeImages(ctx, key)
		snapshot.LoadedImages = plan.Observed(images, err, snapshot.Now)
	}
}

// observeBootstrap runs a command in the node only if the state can have changed without a report.
func (o *observer) observeBootstrap(ctx context.Context, node cloudconfig.Node, cached *nodeState, snapshot *Snapshot) {
	key, bootstrap, age := keyOf(snapshot.DockerMachine), cached.bootstrap, snapshot.Now.Sub(cached.readAt)
	active := snapshot.Machine != nil && !machines.Deleting(snapshot.Machine)
	// No bootstrap starts without data. If another process has started one since, a second start does nothing.
	known := active && cached.awaitsData
	if bootstrap.Phase == cloudconfig.Running {
		known = o.waiter.IsWaiting(key, bootstrapEnds) && (age < nodeReadInterval || bootstrap.RunsCommand() && age < progressRecheck)
	}
	var err error
	if !known {
		if bootstrap, err = cloudconfig.ReadState(ctx, node); err == nil {
			cached.bootstrap, cached.readAt = bootstrap, snapshot.Now
		}
	}
	cached.awaitsData = bootstrap.Phase == cloudconfig.NotStarted && active && hosts.BootstrapSecret(snapshot.Machine, snapshot.DockerMachine) == ""
	snapshot.Bootstrap = plan.Observed(bootstrap, err, snapshot.Now)
	if bootstrap.Phase == cloudconfig.Running {
		o.waiter.Start(key, bootstrapEnds, func(ctx context.Context) error { return cloudconfig.Wait(ctx, node) })
	}
}

// observeLoadBalancer keeps kubeadm, which cannot be repeated, from running against a load balancer that does not start.
func observeLoadBalancer(ctx context.Context, docker *containers.Client, snapshot *Snapshot) {
	if container := snapshot.Container.Value; container.Role == containers.RoleControlPlane {
		balancer, err := docker.LoadBalancer(ctx, container.Cluster)
		snapshot.WaitForLoadBalancer = err == nil && balancer.NeverStarted()
	}
}

// missingNetworkImage returns the pod network image if the engine has it and the node does not; else "". A label on
// node images built by Slipway, inherited by containers, has the version that they include.
func missingNetworkImage(ctx context.Context, docker *containers.Client, node containers.Machine, name string) (string, error) {
	_, tag, _ := strings.Cut(name, ":")
	included := node.Labels[containers.LabelNetwork]
	hasEarlierTags := strings.HasPrefix(included, "v0.2.") || strings.HasPrefix(included, "v0.3.")
	if strings.HasPrefix(included+".", tag+".") || hasEarlierTags && (tag == "v0.1" || tag == "v0.2") {
		return "", nil
	}
	image, err := docker.Image(ctx, name)
	if err != nil || !image.Exists {
		return "", err
	}
	return name, nil
}

// preflight checks whether the container can be created.
func preflight(ctx context.Context, docker *containers.Client, snapshot *Snapshot) {
	hasLiveMachine := snapshot.Machine != nil && snapshot.Machine.DeletionTimestamp == nil
	provisioned := snapshot.DockerMachine.Spec.ProviderID != ""
	if !hasLiveMachine || snapshot.Cluster == nil || provisioned {
		return
	}
	spec := machineSpec(*snapshot)
	err := docker.PreflightMachine(ctx, spec)
	if reason := operations.Reason(err); reason != "" {
		snapshot.Diagnosis = plan.KnownValue(Diagnosis{Cause: err.Error(), Reason: reason}, snapshot.Now)
	}
	if spec.Role == containers.RoleWorker && awaitsFirstControlPlane(snapshot.Cluster) {
		runs, err := docker.HasRunningControlPlane(ctx, spec.Cluster)
		snapshot.WaitForControlPlane = err == nil && !runs
	}
}

// awaitsFirstControlPlane reports whether a cluster will get a control plane and none has been initialized.
func awaitsFirstControlPlane(cluster *clusterv1.Cluster) bool {
	return cluster.Spec.ControlPlaneRef.Kind == "KubeadmControlPlane" && !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false)
}

// diagnose finds out why a node does not boot. Errors are ignored: the outcome then shows the boot state only.
func diagnose(ctx context.Context, docker *containers.Client, snapshot *Snapshot) {
	found, err := docker.Diagnose(ctx, keyOf(snapshot.DockerMachine))
	if err != nil {
		return
	}
	diagnosis := Diagnosis{LastLine: cloudconfig.Redact(found.LastLine)}
	if found.Cause != nil {
		diagnosis.Cause, diagnosis.Reason = found.Cause.Error(), operations.Reason(found.Cause)
	}
	snapshot.Diagnosis = plan.KnownValue(diagnosis, snapshot.Now)
}
