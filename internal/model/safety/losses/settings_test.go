// SPDX-License-Identifier: Apache-2.0

package losses

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
)

func TestOfSettings(t *testing.T) {
	cluster := func(selection, addresses string) metav1.Object {
		return &metav1.ObjectMeta{Annotations: map[string]string{addons.SelectionAnnotation: selection, addons.AddressesAnnotation: addresses}}
	}
	web := corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}
	web.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "10.0.0.2"}}
	const both, all, address = "storage,load-balancer", "10.0.0.1-10.0.0.5", "the address 10.0.0.2 of Service shop/web"
	for after, want := range map[metav1.Object][]string{
		cluster(both, "10.0.0.3-10.0.0.9"):   {address},
		cluster(both, "10.0.0.2"):            nil,
		cluster(both, "10.0.0.300"):          nil,
		cluster("storage", all):              {addons.LoadBalancer, address},
		cluster("storage,loadbalancer", all): nil,
	} {
		var got []string
		for _, loss := range OfSettings(cluster(both, all), after, func() ([]corev1.Service, error) { return []corev1.Service{web}, nil }) {
			got = append(got, loss.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v: got %q, want %q", after.GetAnnotations(), got, want)
		}
	}
}

func TestOfNodeAddresses(t *testing.T) {
	cluster := func(selection, addresses string, onNodes bool) metav1.Object {
		annotations := map[string]string{addons.SelectionAnnotation: selection, keys.AppliedAnnotation: fmt.Sprintf("loadBalancer.nodeAddresses=%t x\n", onNodes)}
		if addresses != "" {
			annotations[addons.AddressesAnnotation] = addresses
		}
		return &metav1.ObjectMeta{Annotations: annotations}
	}
	web := corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web"}}
	web.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "10.0.0.2"}}
	const name, lost = addons.LoadBalancer, "the addresses of its nodes for Service shop/web"
	nodes, pool := cluster(name, "", true), cluster(name, "10.0.0.2", true)
	for change, want := range map[[2]metav1.Object][]string{
		{nodes, cluster("storage,"+name, "", true)}: nil,
		{nodes, cluster(name, "", false)}:           {lost},
		{nodes, cluster("storage", "", true)}:       {name, lost},
		{nodes, pool}:                               {lost},
		{pool, nodes}:                               {"the address 10.0.0.2 of Service shop/web"},
	} {
		var got []string
		for _, loss := range OfSettings(change[0], change[1], func() ([]corev1.Service, error) { return []corev1.Service{web}, nil }) {
			got = append(got, loss.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%v: got %q, want %q", change[1].GetAnnotations(), got, want)
		}
	}
}
