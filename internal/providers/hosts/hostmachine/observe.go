// SPDX-License-Identifier: Apache-2.0

package hostmachine

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/engine/jobs"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/selfmanaged"
)

// Snapshot is the input of Plan.
type Snapshot struct {
	Now         time.Time
	HostMachine *hostsv1.HostMachine
	// Machine is the owner, Cluster and HostCluster are its cluster, and Host is that of spec.claim; each is nil if it does not exist.
	Machine     *clusterv1.Machine
	Cluster     *clusterv1.Cluster
	HostCluster *hostsv1.HostCluster
	Host        *hostsv1.Host
	// Hosts and Siblings are the Hosts and HostMachines of the namespace. They are read while the machine has no provider ID, and Hosts also with Repair.
	Hosts    []hostsv1.Host
	Siblings []hostsv1.HostMachine
	// Machines are those of the cluster. They are read while the machine has not chosen a Host.
	Machines []clusterv1.Machine
	// OtherClusters are read with Hosts, some of which may be their endpoints.
	OtherClusters []hostsv1.HostCluster
	// OtherControlPlanes counts the other control planes that serve, and OtherVersions are the sorted versions of control planes whose
	// add-on images the node needs.
	OtherControlPlanes int
	OtherVersions      []string
	// BeforeFirst is true for a worker until the bootstrap of the first control plane begins, whose Machine may not exist yet.
	BeforeFirst bool
	// NodeNameHolder is another Machine whose Node has the host's name; empty for none.
	NodeNameHolder string
	// NotAdmitting is a Host whose firewall lacks the new node; empty for none.
	NotAdmitting string
	// ClosedPorts describes the ports that the network drops between the host and the nodes. It is read before the bootstrap.
	ClosedPorts string
	// EarlierNodes are the Nodes of other machines on the same host. They are read until the Machine has a Node.
	EarlierNodes plan.Known[[]corev1.Node]
	// NeedsFiles is true if the Host has to allow files, and LacksConfig if that is not known yet. Both are read until the bootstrap has
	// succeeded. SuccessorNeedsFiles is read while the owner asks whether it may replace the Machine.
	NeedsFiles, LacksConfig, SuccessorNeedsFiles bool
	// Repair is read while the owner asks whether it may replace the Machine.
	Repair *Repair
	// Recovery is read while a restart or a reboot may repair the Machine.
	Recovery *Recovery
	// Facts are read before the claim file is created, and Progress afterwards while there is work on the host. Problem is why they
	// could not be read.
	Facts    *hosts.Facts
	Progress *operations.Progress
	Problem  *hosts.Problem
	// Bundles has the existing bundles of the Machine's version and of OtherVersions.
	Bundles map[string]operations.Bundle
	// LacksBundle is true if a machine that has joined could not be installed again, as after a restore of the management cluster elsewhere.
	LacksBundle bool
	// OwnCluster is the name of the Cluster in which the controllers run; empty if they do not manage it.
	OwnCluster string
	// Supplies are the files of the controllers, for a new control plane of their own cluster.
	Supplies    []operations.Supply
	LastFailure *plan.Failure
}

type observer struct {
	remote operations.Reader
	waiter *jobs.Waiter
	own    selfmanaged.Cluster
	// ports has a portsVerdict by engine.Key.
	ports sync.Map
}

func (o *observer) observe(ctx context.Context, reader engine.Reader, key engine.Key) (Snapshot, error) {
	s := Snapshot{Now: reader.Now(), LastFailure: reader.LastFailure(), OwnCluster: o.own.Key.Name}
	var err error
	if s.HostMachine, err = get[hostsv1.HostMachine](ctx, reader, key.Namespace, key.Name); s.HostMachine == nil {
		o.ports.Delete(key)
		return s, err
	}
	if err := cmp.Or(observeOwners(ctx, reader, &s), observeFiles(ctx, reader, &s), observeHosts(ctx, reader, &s)); err != nil {
		return s, err
	}
	if s.Machine == nil {
		if s.Cluster, err = engine.PausedCluster(ctx, reader, s.HostMachine); err != nil {
			return s, err
		}
	}
	runsOnHost := s.HostMachine.Spec.ProviderID != "" && s.HostMachine.Spec.Claim != nil && s.HostMachine.DeletionTimestamp == nil
	if runsOnHost && hostForgotClaim(s) {
		progress, err := o.remote.Progress(ctx, s.Host)
		s.Progress, s.Problem = &progress, operations.ProblemOf(err)
		return s, ctx.Err()
	}
	if s.Machine == nil || s.Cluster == nil || !holdsActiveClaim(s) {
		return s, nil
	}
	if architecture := s.Host.Status.System.Architecture; bootstrapped(s.HostMachine) && architecture != "" && !machines.Deleting(s.Machine) {
		_, missing := o.remote.Bundle(s.Machine.Spec.Version, architecture)
		s.LacksBundle = missing != nil
	}
	if err := observeOtherMachines(ctx, reader, &s); err != nil {
		return s, err
	}
	if paused, _ := lifecycle.Paused(s.Cluster, s.HostMachine); !paused && s.HostMachine.DeletionTimestamp == nil {
		// The Nodes are read first: if the host then still has this machine's claim, none of them belongs to a later machine.
		observeEarlierNodes(ctx, reader, &s)
		o.observeHost(ctx, &s)
		err = cmp.Or(o.observeRecovery(ctx, reader, &s), o.observeRepair(ctx, reader, &s), observeFirewalls(ctx, reader, &s), observeFirst(ctx, reader, &s))
		err = cmp.Or(err, o.observePorts(ctx, reader, &s))
	}
	return s, cmp.Or(err, ctx.Err())
}

// get returns nil for an object that does not exist.
func get[T any, Pointer interface {
	*T
	client.Object
}](ctx context.Context, reader client.Reader, namespace, name string) (*T, error) {
	object := new(T)
	if err := reader.Get(ctx, engine.Key{Namespace: namespace, Name: name}, Pointer(object)); err != nil {
		return nil, client.IgnoreNotFound(err)
	}
	return object, nil
}

func observeOwners(ctx context.Context, reader engine.Reader, s *Snapshot) (err error) {
	owner, namespace := metav1.GetControllerOf(s.HostMachine), s.HostMachine.Namespace
	if owner == nil || owner.Kind != machineKind.Kind {
		return nil
	}
	machine, err := get[clusterv1.Machine](ctx, reader, namespace, owner.Name)
	if machine == nil || machine.UID != owner.UID {
		return err
	}
	s.Machine = machine
	if s.Cluster, err = get[clusterv1.Cluster](ctx, reader, namespace, machine.Spec.ClusterName); s.Cluster != nil && hasHostCluster(s.Cluster) {
		s.HostCluster, err = get[hostsv1.HostCluster](ctx, reader, namespace, s.Cluster.Spec.InfrastructureRef.Name)
	}
	return err
}

func observeHosts(ctx context.Context, reader engine.Reader, s *Snapshot) (err error) {
	namespace := s.HostMachine.Namespace
	if claim := s.HostMachine.Spec.Claim; claim != nil {
		s.Host, err = get[hostsv1.Host](ctx, reader, namespace, claim.Host)
		if err == nil && (s.Host == nil || s.HostMachine.DeletionTimestamp != nil && !hosts.Holds(s.HostMachine, s.Host)) {
			// After a restart the cache may be older than the claim, which would then never be released. After a move it may lack the Host.
			s.Host, err = get[hostsv1.Host](ctx, reader.APIReader(), namespace, claim.Host)
		}
		if err != nil || s.HostMachine.Spec.ProviderID != "" {
			return err
		}
	}
	all, siblings := &hostsv1.HostList{}, &hostsv1.HostMachineList{}
	err = cmp.Or(reader.List(ctx, all, client.InNamespace(namespace)), reader.List(ctx, siblings, client.InNamespace(namespace)))
	s.Hosts, s.Siblings = all.Items, siblings.Items
	slices.SortFunc(s.Hosts, func(a, b hostsv1.Host) int { return strings.Compare(a.Name, b.Name) })
	if err == nil && s.Machine != nil && s.HostMachine.Spec.Claim == nil {
		list := &clusterv1.MachineList{}
		err = reader.List(ctx, list, inCluster(namespace, s.Machine.Spec.ClusterName)...)
		s.Machines = list.Items
	}
	return cmp.Or(err, observeOtherClusters(ctx, reader, s))
}

func observeOtherClusters(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	list := &hostsv1.HostClusterList{}
	err := reader.List(ctx, list, client.InNamespace(s.HostMachine.Namespace))
	s.OtherClusters = slices.DeleteFunc(list.Items, func(other hostsv1.HostCluster) bool {
		return s.HostCluster != nil && other.Spec.ControlPlaneEndpoint.Host == s.HostCluster.Spec.ControlPlaneEndpoint.Host
	})
	return err
}

func observeOtherMachines(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	list, own := &clusterv1.MachineList{}, s.Machine
	if err := reader.List(ctx, list, inCluster(own.Namespace, own.Spec.ClusterName)...); err != nil {
		return err
	}
	s.OtherControlPlanes = machines.OtherServingControlPlanes(list.Items, own)
	for i := range list.Items {
		other := &list.Items[i]
		if other.UID != own.UID && other.Status.NodeRef.IsDefined() && other.Status.NodeRef.Name == s.Host.Status.System.Hostname {
			s.NodeNameHolder = max(s.NodeNameHolder, other.Name)
		}
		// A control plane that has joined is replaced before the add-ons get the version of a newer one.
		isJoinedControlPlane := machines.IsControlPlane(own) && bootstrapped(s.HostMachine)
		if machines.IsControlPlane(other) && other.Spec.Version != own.Spec.Version && !isJoinedControlPlane {
			s.OtherVersions = append(s.OtherVersions, other.Spec.Version)
		}
	}
	slices.Sort(s.OtherVersions)
	s.OtherVersions = slices.Compact(s.OtherVersions)
	return nil
}

func observeFirst(ctx context.Context, reader engine.Reader, s *Snapshot) error {
	isEarlyWorker := !machines.IsControlPlane(s.Machine) && !controlPlaneInitialized(s.Cluster)
	if !isEarlyWorker || s.HostCluster == nil || !s.Cluster.Spec.ControlPlaneRef.IsDefined() {
		return nil
	}
	list := &hostsv1.HostMachineList{}
	err := reader.List(ctx, list, inCluster(s.Machine.Namespace, s.Cluster.Name)...)
	s.BeforeFirst = !slices.ContainsFunc(list.Items, startedControlPlane)
	return err
}

// observeHost connects to the host only if the machine has work there.
func (o *observer) observeHost(ctx context.Context, s *Snapshot) {
	if s.HostMachine.Spec.ProviderID == "" {
		facts, err := o.remote.Inspect(ctx, s.Host)
		s.Problem = operations.ProblemOf(err)
		if err == nil {
			s.Facts = &facts
		}
		return
	}
	versions := unmarkedVersions(*s)
	if !bootstrapped(s.HostMachine) {
		versions = append(versions, s.Machine.Spec.Version)
	}
	s.Bundles = map[string]operations.Bundle{}
	for _, version := range versions {
		if bundle, err := o.remote.Bundle(version, s.Host.Status.System.Architecture); err == nil {
			s.Bundles[version] = bundle
		}
	}
	// A joined node does not wait for a host that is known to be off.
	if bootstrapped(s.HostMachine) && (len(s.Bundles) == 0 || machines.Deleting(s.Machine) || isUnreachable(s.Host)) {
		return
	}
	progress, err := o.remote.Progress(ctx, s.Host)
	s.Problem = operations.ProblemOf(err)
	if err != nil {
		return
	}
	s.Progress = &progress
	if progress.Bootstrap.Phase == cloudconfig.Running {
		host := s.Host
		o.waiter.Start(client.ObjectKeyFromObject(s.HostMachine), "bootstrap", func(ctx context.Context) error { return o.remote.WaitForBootstrap(ctx, host) })
	}
	if o.own.MayRunControllers(s.Machine) && bootstrapPhase(*s) == cloudconfig.NotStarted {
		o.observeSupplies(s)
	}
}

func (o *observer) observeSupplies(s *Snapshot) {
	all, err := bundles.List("")
	if err == nil {
		s.Supplies, err = operations.FindSupplies(all, o.own.Image)
	}
	if err != nil {
		s.Problem = &hosts.Problem{Reason: hostsv1.BundleNotAvailableReason, Message: err.Error(), Remedy: "run slipway pivot " + o.own.Key.Name + " again"}
	}
}
