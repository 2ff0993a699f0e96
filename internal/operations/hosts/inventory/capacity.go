// SPDX-License-Identifier: Apache-2.0

package inventory

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// Group is the machines of a control plane or a MachineDeployment.
type Group struct {
	// Title names the group in a sentence.
	Title    string
	Need     hosts.Need
	Replicas int
}

// Layout is a cluster on Hosts.
type Layout struct {
	Cluster        *clusterv1.Cluster
	Infrastructure hostsv1.HostClusterSpec
	// Groups begin with the control plane.
	Groups []Group
}

// LayoutOf returns the layout of a Cluster's objects.
func LayoutOf(cluster *clusterv1.Cluster, objects topology.Objects) (*Layout, error) {
	layout, err := newLayout(cluster, objects.Infrastructure)
	if err == nil {
		err = layout.addGroup(objects.ControlPlane, objects.ControlPlaneMachines, objects.ControlPlane)
	}
	for _, workers := range objects.Workers {
		if err == nil {
			err = layout.addGroup(workers.Object, workers.Infrastructure, workers.Bootstrap)
		}
	}
	return layout, err
}

// newLayout returns a layout without groups. infrastructure may be nil, or of another provider.
func newLayout(cluster *clusterv1.Cluster, infrastructure *unstructured.Unstructured) (*Layout, error) {
	layout := &Layout{Cluster: cluster}
	if !isKind(infrastructure, hostsv1.HostClusterKind) {
		layout.Infrastructure.EndpointType = hostsv1.EndpointLoadBalancer
		return layout, nil
	}
	return layout, decode(infrastructure, &layout.Infrastructure, "spec")
}

// addGroup adds a control plane or a MachineDeployment, unless its machine template is nil or of another provider. config has its files.
func (l *Layout) addGroup(owner, template, config *unstructured.Unstructured) error {
	if !isKind(template, hostsv1.HostMachineTemplateKind) {
		return nil
	}
	var settings hostsv1.HostMachineSettings
	if err := decode(template, &settings, "spec", "template", "spec"); err != nil {
		return err
	}
	replicas, found, _ := unstructured.NestedInt64(owner.Object, "spec", "replicas")
	if !found {
		replicas = 1
	}
	domain, _, _ := unstructured.NestedString(owner.Object, "spec", "template", "spec", "failureDomain")
	need := hosts.NeedOf(l.Cluster, l.Infrastructure, settings, owner.GetKind() != clusterv1.MachineDeploymentKind, domain)
	need.Files = nodefiles.Marked(nodefiles.In(config))
	l.Groups = append(l.Groups, Group{Title: owner.GetKind() + " " + owner.GetName(), Replicas: int(replicas), Need: need})
	return nil
}

func isKind(object *unstructured.Unstructured, kind string) bool {
	return object != nil && object.GetKind() == kind && object.GroupVersionKind().Group == hostsv1.GroupVersion.Group
}

func decode(object *unstructured.Unstructured, into any, path ...string) error {
	content, _, err := unstructured.NestedMap(object.Object, path...)
	if err == nil {
		err = runtime.DefaultUnstructuredConverter.FromUnstructured(content, into)
	}
	if err != nil {
		return fmt.Errorf("read %s %s: %w", object.GetKind(), object.GetName(), err)
	}
	return nil
}

// CheckNew returns an error if a new cluster cannot have its endpoint, or too few of the Hosts of its namespace fit.
func (l *Layout) CheckNew(ctx context.Context, c client.Reader, all []hostsv1.Host) error {
	others := &hostsv1.HostClusterList{}
	err := c.List(ctx, others)
	if apierrors.IsForbidden(err) {
		err = c.List(ctx, others, client.InNamespace(l.Cluster.Namespace))
	}
	if err != nil {
		return fmt.Errorf("list HostClusters: %w", err)
	}
	// The same command may be running a second time.
	others.Items = slices.DeleteFunc(others.Items, func(other hostsv1.HostCluster) bool {
		return other.Namespace == l.Cluster.Namespace && other.Name == l.Cluster.Name
	})
	endpoint, problem := hosts.ChooseEndpoint(l.Cluster, l.Infrastructure, all, others.Items)
	if problem != "" {
		if hosts.VirtualIPOfHost(l.Cluster, l.Infrastructure, all) {
			problem += ". One control plane also works without an endpoint, at the address of its Host"
		}
		return fmt.Errorf("Cluster %s cannot have its endpoint: %s", l.Cluster.Name, problem)
	}
	pool := hosts.Unreserved(all, others.Items)
	for _, group := range l.Groups {
		if l.Infrastructure.EndpointType == hostsv1.EndpointHost {
			group.Need.EndpointHost = endpoint.Host
		}
		if group.Need.Fixed() && group.Replicas > 1 {
			return fmt.Errorf("%d control planes need an endpoint: a free IPv4 address of the hosts' network, that of your load balancer, or a name", group.Replicas)
		}
		peers := map[string]int{}
		for placed := range group.Replicas {
			if !take(pool, group.Need, peers) {
				return fmt.Errorf("%s needs %s and would get %d: %s", group.Title, phrase.Plural(group.Replicas, "Host"), placed, group.Need.Among(pool).Explain(all))
			}
		}
	}
	return nil
}

// EndpointNote names the later costs of a new cluster's endpoint; empty if it has none.
func EndpointNote(infrastructure hostsv1.HostClusterSpec) string {
	if infrastructure.EndpointType != hostsv1.EndpointHost {
		return ""
	}
	return hosts.FixedControlPlane + ".\nUpgrades must be in place, a recovery needs a host at the same address, and the CAs cannot be rotated.\n" +
		"Only a new cluster can get another endpoint; see docs/guides/hosts.md."
}

// take claims a Host in a copy of the Hosts, as a machine would.
func take(pool []hostsv1.Host, need hosts.Need, peers map[string]int) bool {
	need = need.Among(pool)
	host := need.Choose(pool, peers, "")
	if host != nil {
		host.Spec.Claim = need.Claim(host, "", "")
		peers[host.Spec.FailureDomain]++
	}
	return host != nil
}

// Architectures returns the architectures of the Hosts that the cluster has or can get.
func (l *Layout) Architectures(all []hostsv1.Host) []string {
	var found []string
	for i := range all {
		host := &all[i]
		own := host.Spec.Claim != nil && host.Spec.Claim.Cluster == l.Cluster.Name && host.Spec.Claim.Phase == hostsv1.ClaimActive
		canUse := func(group Group) bool { return group.Replicas > 0 && group.Need.Mismatch(host) == "" }
		architecture := host.Status.System.Architecture
		if architecture != "" && (own || hosts.Free(host) && slices.ContainsFunc(l.Groups, canUse)) {
			found = append(found, architecture)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}
