// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

// watchNodes returns a store of all Node objects and the controller that fills it. The controller calls
// changed from one goroutine after every change that is relevant to the agent; heartbeats are not.
//
// During an outage of the API server, the store keeps its content. Afterwards, a new list updates it.
func watchNodes(client *rest.RESTClient, changed func()) (cache.Store, cache.Controller) {
	return cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(client, "nodes", metav1.NamespaceAll, fields.Everything()),
		ObjectType:    &corev1.Node{},
		Transform:     func(obj any) (any, error) { return trimNode(obj), nil },
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(any) { changed() },
			DeleteFunc: func(any) { changed() },
			UpdateFunc: func(before, after any) {
				if !reflect.DeepEqual(relevantFields(before), relevantFields(after)) {
					changed()
				}
			},
		},
	})
}

// trimNode removes the fields that the agent does not read, to save memory.
func trimNode(obj any) any {
	n, ok := obj.(*corev1.Node)
	if !ok {
		return obj
	}
	var annotations map[string]string
	if value, found := n.Annotations[publicationKey]; found {
		annotations = map[string]string{publicationKey: value}
	}
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{
			Name: n.Name, UID: n.UID, ResourceVersion: n.ResourceVersion, CreationTimestamp: n.CreationTimestamp, Annotations: annotations,
		},
		Spec:   corev1.NodeSpec{PodCIDR: n.Spec.PodCIDR, PodCIDRs: n.Spec.PodCIDRs},
		Status: trimStatus(n.Status),
	}
}

// relevantFields returns a node without the fields that change in every heartbeat.
func relevantFields(obj any) any {
	n, ok := trimNode(obj).(*corev1.Node)
	if !ok {
		return obj
	}
	n.ResourceVersion = ""
	return n
}

// parseNode parses a Node object. It omits invalid values and describes them in problems.
func parseNode(n *corev1.Node) (out node, problems []string) {
	out = node{Name: n.Name, UID: string(n.UID), Created: n.CreationTimestamp.Time}
	if value, found := n.Annotations[publicationKey]; found && json.Unmarshal([]byte(value), &out.WireGuard) != nil {
		out.WireGuard = publication{Problem: "invalid"} // its agent writes it again
	}
	out.parseStatus(n.Status)
	cidrs := n.Spec.PodCIDRs
	if len(cidrs) == 0 && n.Spec.PodCIDR != "" {
		cidrs = []string{n.Spec.PodCIDR}
	}
	for _, s := range cidrs {
		p, err := netip.ParsePrefix(s)
		if err != nil {
			problems = append(problems, fmt.Sprintf("node %s: spec.podCIDRs contains %q, which is not a CIDR: delete the Node object so that it registers again", n.Name, s))
			continue
		}
		out.PodCIDRs = append(out.PodCIDRs, p.Masked())
	}
	for _, a := range n.Status.Addresses {
		if a.Type != corev1.NodeInternalIP {
			continue
		}
		ip, err := netip.ParseAddr(a.Address)
		if err != nil {
			problems = append(problems, fmt.Sprintf("node %s: InternalIP %q is not an IP address: correct the kubelet's --node-ip", n.Name, a.Address))
			continue
		}
		out.Addresses = append(out.Addresses, ip.Unmap())
	}
	return out, problems
}

// parseNodes parses all Node objects in a store.
func parseNodes(store cache.Store) (nodes []node, problems []string) {
	for _, obj := range store.List() {
		if n, ok := obj.(*corev1.Node); ok {
			parsed, wrong := parseNode(n)
			nodes = append(nodes, parsed)
			problems = append(problems, wrong...)
		}
	}
	return nodes, problems
}
