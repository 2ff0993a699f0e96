// SPDX-License-Identifier: Apache-2.0

package losses

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/addons"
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
