// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	utilrand "k8s.io/apimachinery/pkg/util/rand"

	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

var errNoAddress = errors.New("a Service of type LoadBalancer gets no address")

// checkLoadBalancer connects from a Pod, because this computer may have no route to the address.
func (r *run) checkLoadBalancer(ctx context.Context) Result {
	if addons.Selected(r.cluster, addons.LoadBalancer) && addons.OnNodeAddresses(r.cluster) {
		return r.checkNodeAddresses(ctx)
	}
	services, address := r.api.CoreV1().Services(r.namespace), ""
	err := create(ctx, services.Create, newService("outside", corev1.ServiceTypeLoadBalancer))
	if err == nil {
		err = retry(ctx, func() error {
			service, err := services.Get(ctx, "outside", metav1.GetOptions{})
			if err != nil || len(service.Status.LoadBalancer.Ingress) == 0 {
				address = ""
				if r.addressesUsedUp(ctx) {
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

// checkNodeAddresses uses a random port, because the Service takes it on each node. Servers rarely have one just below the NodePorts.
func (r *run) checkNodeAddresses(ctx context.Context) Result {
	services, wanted := r.api.CoreV1().Services(r.namespace), newService("outside", corev1.ServiceTypeLoadBalancer)
	outer := utilrand.IntnRange(29000, 30000)
	wanted.Spec.Ports[0] = corev1.ServicePort{Port: int32(outer), TargetPort: intstr.FromInt32(port)}
	var addresses []string
	err := create(ctx, services.Create, wanted)
	if err == nil {
		err = retry(ctx, func() error {
			service, err := services.Get(ctx, wanted.Name, metav1.GetOptions{})
			if err != nil || len(service.Status.LoadBalancer.Ingress) == 0 {
				return cmp.Or(err, errNoAddress)
			}
			addresses = nil
			for _, ingress := range service.Status.LoadBalancer.Ingress[:min(fullMesh, len(service.Status.LoadBalancer.Ingress))] {
				addresses = append(addresses, ingress.IP)
			}
			found, err := r.fetchAt(ctx, r.pods[0], outer, addresses...)
			if at := slices.IndexFunc(addresses, func(address string) bool { return errors.Is(found[address], errUnreachable) }); at >= 0 {
				return fmt.Errorf("%w to %s", errUnreachable, addresses[at])
			}
			return err
		})
	}
	if err != nil {
		advice := "If the check service passes, the Deployment " + addons.NodeBalancer + " does not run, or all Nodes are excluded from load balancers. "
		return failed(r.withWarning(ctx, err, "Service", wanted.Name), advice+r.seeWhy())
	}
	return passed("a Service gets the addresses of the nodes, and a Pod reaches it at %s", plan.JoinFirst(addresses, 3, ", "))
}

// addressesUsedUp also looks for a Service with an address, because MetalLB's event is the same without any pool.
func (r *run) addressesUsedUp(ctx context.Context) bool {
	if !foreign.MetalLBLacksAddresses(r.withWarning(ctx, errNoAddress, "Service", "outside").Error()) {
		return false
	}
	list, err := r.api.CoreV1().Services("").List(ctx, metav1.ListOptions{FieldSelector: "spec.type=LoadBalancer"})
	return err == nil && slices.ContainsFunc(list.Items, func(s corev1.Service) bool { return len(s.Status.LoadBalancer.Ingress) > 0 })
}
