// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"context"
	"encoding/json"
	"regexp"
	"slices"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	manifests "github.com/slipway-project/slipway/deploy/addons"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// NodeBalancing is the state of the load balancer on the nodes' addresses. All but Served is read only while the Cluster selects it.
type NodeBalancing struct {
	// Served are the Services in whose status its controller has fields.
	Served []metav1.PartialObjectMetadata
	// Refused describes the Services that get no address until a user acts.
	Refused []string
	// Written is the configuration that the cluster has.
	Written manifests.NodeConfig
	// APIPorts are those of the running API servers. NodePorts and TunnelPort are zero for the defaults.
	APIPorts   []int32
	NodePorts  [2]int32
	TunnelPort int32
	// OwnNetwork is true without Slipway's Pod network.
	OwnNetwork bool
}

// readHosts shares the content of the objects with the cache.
func readHosts(ctx context.Context, reader engine.Reader, cluster metav1.Object) ([]hostsv1.Host, error) {
	if !addons.ServesNodeAddresses(cluster) || !engine.IsWatched(reader, hostsv1.GroupVersion.WithKind("Host").GroupKind()) {
		return nil, nil
	}
	list := &hostsv1.HostList{}
	err := reader.List(ctx, list, client.InNamespace(cluster.GetNamespace()), client.UnsafeDisableDeepCopy)
	return hosts.Serving(list.Items, cluster.GetName()), err
}

// inspectBalancerImages also precedes a change between MetalLB and the nodes' addresses, so that one stays until the other can start.
func (v survey) inspectBalancerImages(ctx context.Context, found *Found) error {
	onNodes, needed := addons.OnNodeAddresses(v.cluster), images[addons.LoadBalancer]
	if onNodes {
		needed = []string{network.EncryptionImage}
	}
	wanted := Found{Objects: only(found.Objects, func(object metav1.PartialObjectMetadata) bool { return isOfNodeBalancer(object) == onNodes })}
	if !addons.Selected(v.cluster, addons.LoadBalancer) || wanted.runs() {
		return nil
	}
	return v.inspectImages(ctx, needed, found)
}

// nodePortRange matches the argument of the API server in kubeadm's configuration.
var nodePortRange = regexp.MustCompile(`service-node-port-range\s+value: "?(\d+)-(\d+)`)

func (v survey) inspectNodeBalancing(ctx context.Context, services []metav1.PartialObjectMetadata, found *NodeBalancing) error {
	found.Served = only(services, func(service metav1.PartialObjectMetadata) bool { return addons.HasNodeStatus(&service) })
	if !addons.ServesNodeAddresses(v.cluster) {
		return nil
	}
	written, kubeadm, api, agents := &corev1.ConfigMap{}, &corev1.ConfigMap{}, &discoveryv1.EndpointSlice{}, &appsv1.DaemonSet{}
	for key, object := range map[client.ObjectKey]client.Object{
		{Namespace: speakersKey.Namespace, Name: addons.NodeBalancer}: written, {Namespace: metav1.NamespaceSystem, Name: "kubeadm-config"}: kubeadm,
		{Namespace: metav1.NamespaceDefault, Name: "kubernetes"}: api, {Namespace: metav1.NamespaceSystem, Name: addons.Network}: agents,
	} {
		if err := v.Get(ctx, key, object); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	_ = json.Unmarshal([]byte(written.Data[manifests.NodeConfigKey]), &found.Written) // the Hosts replace a damaged one
	for _, port := range api.Ports {
		found.APIPorts = append(found.APIPorts, ptr.Deref(port.Port, 0))
	}
	if match := nodePortRange.FindStringSubmatch(kubeadm.Data["ClusterConfiguration"]); match != nil {
		found.NodePorts = [2]int32{parsePort(match[1]), parsePort(match[2])}
	}
	found.OwnNetwork = agents.Name == ""
	for _, container := range agents.Spec.Template.Spec.Containers {
		if at := slices.IndexFunc(container.Env, func(e corev1.EnvVar) bool { return e.Name == "TUNNEL_PORT" }); at >= 0 {
			found.TunnelPort = parsePort(container.Env[at].Value)
		}
	}
	return v.inspectRefusals(ctx, found)
}

func (v survey) inspectRefusals(ctx context.Context, found *NodeBalancing) error {
	if len(found.Served) == 0 {
		return nil
	}
	list := &corev1.ServiceList{}
	err := v.List(ctx, list, client.MatchingFields{"spec.type": string(corev1.ServiceTypeLoadBalancer)})
	for _, service := range list.Items {
		c := meta.FindStatusCondition(service.Status.Conditions, "slipway.dev/Served")
		// A Service without Pods is the business of its owner.
		if c != nil && c.Status == metav1.ConditionFalse && c.Reason != "NoNode" {
			found.Refused = append(found.Refused, "Service "+service.Namespace+"/"+service.Name+" gets no address: "+addons.Excerpt(c.Message))
		}
	}
	return err
}

// parsePort returns 0 for a text that is no port.
func parsePort(text string) int32 {
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return int32(port)
}
