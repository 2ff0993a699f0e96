// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"runtime"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	hostrules "github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/nodeimage"
	"github.com/slipway-project/slipway/internal/nodeimage/bundles"
	"github.com/slipway-project/slipway/internal/operations/clusters/creation"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
	"github.com/slipway-project/slipway/internal/providers/hosts/remote"
	"github.com/slipway-project/slipway/internal/providers/selfmanaged"
)

const (
	cacheVariable = "SLIPWAY_CACHE"
	cacheMount    = "/cache"
)

// hosts keeps the controllers' image and the bundles on each control plane.
type hosts struct{ anyProvider }

func (*hosts) name() string { return creation.ProviderHosts }

func (*hosts) adapt(pod *corev1.PodSpec) {
	mount(pod, corev1.HostPathVolumeSource{Path: operations.SuppliesDirectory, Type: new(corev1.HostPathDirectory)},
		corev1.VolumeMount{Name: "cache", MountPath: cacheMount, ReadOnly: true}, corev1.EnvVar{Name: cacheVariable, Value: cacheMount})
}

func (h *hosts) prepare(ctx context.Context) error {
	if _, err := h.settledTree(ctx); err != nil {
		return err
	}
	needed, err := h.findBundles(ctx)
	if err == nil {
		err = checkAgents(needed, cmp.Or(h.chosen.architecture, runtime.GOARCH))
	}
	if err != nil || h.DryRun {
		return err
	}
	h.Begin("Delivering the controllers' image and the bundles")
	for _, bundle := range needed {
		compiles := func() { h.Note("restic is compiled for the backups of volumes, which takes a minute or two") }
		if _, err := nodeimage.FindRestic(ctx, bundle.Architecture, compiles); err != nil {
			h.Note(fmt.Sprintf("backups of volumes will need /usr/local/bin/restic on %s hosts: %v", bundle.Architecture, err))
		}
	}
	if h.chosen.delivered() != "" {
		if _, err := h.pack(h.chosen); err != nil {
			return err
		}
	}
	return supply(ctx, h.Source, selfmanaged.Cluster{Key: h.Key, Image: h.chosen.delivered()}, needed, h.Detail)
}

// findBundles returns the bundles for all machines on hosts. Without them the cluster could replace none.
func (h *hosts) findBundles(ctx context.Context) ([]bundles.Bundle, error) {
	if h.Update { // the user may have built one for the next change
		return bundles.List("")
	}
	all, err := inventory.List(ctx, h.Source, "")
	if err != nil {
		return nil, err
	}
	machines := &clusterv1.MachineList{}
	if err := h.Source.List(ctx, machines); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	var needed []bundles.Bundle
	for _, machine := range machines.Items {
		at := slices.IndexFunc(all, func(host hostsv1.Host) bool { return serves(&host, &machine) })
		if at < 0 {
			continue
		}
		version, architecture := machine.Spec.Version, all[at].Status.System.Architecture
		switch bundle, err := bundles.Find("", version, architecture); {
		case errors.Is(err, fs.ErrNotExist):
			build := machineimage.BundleBuild(version, architecture)
			return nil, fmt.Errorf("the successor of Machine %s would need the bundle %s; build it here with: %s", machine.Name, build.Name, build.Command)
		case err != nil:
			return nil, err
		case !slices.ContainsFunc(needed, func(other bundles.Bundle) bool { return other.Node == bundle.Node }):
			needed = append(needed, bundle)
		}
	}
	return needed, nil
}

// checkAgents needs a current bundle for each architecture but that of the controllers. In a Pod, they can neither be nor compile its agent.
func checkAgents(all []bundles.Bundle, controllers string) error {
	for _, bundle := range slices.Backward(all) {
		current := func(other bundles.Bundle) bool {
			return other.Architecture == bundle.Architecture && nodeimage.HasCurrentAgent(other)
		}
		if bundle.Architecture != controllers && !slices.ContainsFunc(all, current) {
			build := machineimage.BundleBuild(bundle.Version, bundle.Architecture)
			return fmt.Errorf("updates and restores on %s hosts would need the agent of this version; build it here with: %s", bundle.Architecture, build.Command)
		}
	}
	return nil
}

func serves(host *hostsv1.Host, machine *clusterv1.Machine) bool {
	claim, ref := host.Spec.Claim, machine.Spec.InfrastructureRef
	return claim != nil && claim.Phase == hostsv1.ClaimActive && host.Namespace == machine.Namespace &&
		ref.Kind == hostsv1.HostMachineKind && claim.Machine == ref.Name
}

// SendBundles delivers the bundles that this machine has of some versions to a management cluster on hosts that manages itself.
func (own Own) SendBundles(ctx context.Context, c client.Reader, versions, architectures []string, progress func(string)) error {
	var found []bundles.Bundle
	for _, version := range versions {
		for _, architecture := range architectures {
			if bundle, err := bundles.Find("", version, architecture); err == nil {
				found = append(found, bundle)
			} else if !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
	}
	return supply(ctx, c, selfmanaged.Cluster{Key: own.Key}, found, progress)
}

// supply delivers files to the control planes. It ends with a round that sends nothing: a machine that is installed later gets the
// files from the controllers, whose nodes have them by then.
func supply(ctx context.Context, c client.Reader, own selfmanaged.Cluster, of []bundles.Bundle, progress func(string)) error {
	supplies, err := operations.FindSupplies(of, own.Image)
	if err != nil {
		return err
	}
	pool := remote.NewPool()
	defer pool.Close()
	connection := operations.NewClient(pool, c)
	for {
		holders, err := listControlPlanes(ctx, c, own)
		if err != nil {
			return err
		}
		sent, failures := make([]bool, len(holders)), make([]error, len(holders))
		var group sync.WaitGroup
		for i, host := range holders {
			group.Go(func() {
				sent[i], failures[i] = supplyHost(ctx, connection, host, supplies, progress)
				if failures[i] != nil {
					failures[i] = fmt.Errorf("Host %s: %w", host.Name, failures[i])
				}
			})
		}
		group.Wait()
		if err := errors.Join(failures...); err != nil || !slices.Contains(sent, true) {
			return err
		}
	}
}

func listControlPlanes(ctx context.Context, c client.Reader, own selfmanaged.Cluster) ([]*hostsv1.Host, error) {
	all, err := inventory.List(ctx, c, own.Key.Namespace)
	if err != nil {
		return nil, err
	}
	machines := &clusterv1.MachineList{}
	if err := c.List(ctx, machines, client.InNamespace(own.Key.Namespace)); err != nil {
		return nil, fmt.Errorf("list Machines: %w", err)
	}
	var found []*hostsv1.Host
	for i := range all {
		// A lost host must not prevent the delivery that its successor needs.
		lost := conditions.HasStatus(all[i].Status.Conditions, hostsv1.ReachableCondition, metav1.ConditionFalse)
		if !lost && slices.ContainsFunc(machines.Items, func(machine clusterv1.Machine) bool {
			return own.MayRunControllers(&machine) && machine.DeletionTimestamp == nil && serves(&all[i], &machine)
		}) {
			found = append(found, &all[i])
		}
	}
	return found, nil
}

func supplyHost(ctx context.Context, connection *operations.Client, host *hostsv1.Host, supplies []operations.Supply, progress func(string)) (bool, error) {
	on := operations.OnHost(plan.RefTo(hostrules.HostKind, host), host)
	for sent := false; ; sent = true {
		state, err := connection.Progress(ctx, host)
		if err != nil || !state.Installed {
			return sent, err
		}
		next := operations.NextSupply(on, state, supplies)
		if next == nil {
			return sent, nil
		}
		if upload, ok := next.(operations.Upload); ok {
			progress(fmt.Sprintf("sending %s to Host %s", upload.File.Name, host.Name))
		}
		if err := connection.Operate(ctx, next); err != nil {
			return sent, err
		}
	}
}
