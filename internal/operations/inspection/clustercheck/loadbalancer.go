// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var errNoAddress = errors.New("a Service of type LoadBalancer gets no address")

// checkLoadBalancer connects from a Pod, because this computer may have no route to the address.
func (r *run) checkLoadBalancer(ctx context.Context) Result {
	services, address := r.api.CoreV1().Services(r.namespace), ""
	err := create(ctx, services.Create, newService("outside", corev1.ServiceTypeLoadBalancer))
	if err == nil {
		err = retry(ctx, func() error {
			service, err := services.Get(ctx, "outside", metav1.GetOptions{})
			if err != nil || len(service.Status.LoadBalancer.Ingress) == 0 {
				if address = ""; r.addressesUsedUp(ctx) {
					return nil
				}
				return cmp.Or(err, errNoAddress)
			}
			address = cmp.Or(service.Status.LoadBalancer.Ingress[0].IP, service.Status.LoadBalancer.Ingress[0].Hostname)
			return r.connect(ctx, r.pods[0], address)
		})
	}
	if err != nil {
		advice := "If the check service passes, the load balancer has no addresses, or its controller does not run. "
		return failed(r.withWarning(ctx, err, "Service", "outside"), advice+r.seeWhy())
	}
	if address == "" {
		return Result{Status: Warning, Message: "all addresses are in use, so a new Service gets none", Advice: "Delete a Service, or add addresses."}
	}
	return passed("a Service gets the address %s, and a Pod reaches it there", address)
}

// addressesUsedUp also looks for a Service with an address, because MetalLB's event is the same without any pool.
func (r *run) addressesUsedUp(ctx context.Context) bool {
	if !strings.Contains(r.withWarning(ctx, errNoAddress, "Service", "outside").Error(), "no available IPs") {
		return false
	}
	list, err := r.api.CoreV1().Services("").List(ctx, metav1.ListOptions{FieldSelector: "spec.type=LoadBalancer"})
	return err == nil && slices.ContainsFunc(list.Items, func(s corev1.Service) bool { return len(s.Status.LoadBalancer.Ingress) > 0 })
}
