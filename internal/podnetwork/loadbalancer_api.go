// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/yaml"
)

// limited leaves the pace to balancerPause. The client's own limit would make a pass over many Services take minutes.
func limited(request *rest.Request) *rest.Request {
	return request.Throttle(nil).Timeout(balancerTimeout)
}

// read fails without the add-on's ConfigMap, so that nothing is served on a guess, or written during a removal.
func (b *balancer) read(ctx context.Context) (s balancerState, _ error) {
	s.now, s.endpoints = time.Now(), map[string][]discoveryv1.Endpoint{}
	config, services, nodes := &corev1.ConfigMap{}, &corev1.ServiceList{}, &corev1.NodeList{}
	if err := limited(b.api.Get()).Namespace(balancerNamespace).Resource("configmaps").Name(balancerName).Do(ctx).Into(config); err != nil {
		return s, fmt.Errorf("read the reserved ports: %w", err)
	}
	if err := json.Unmarshal([]byte(config.Data["config.json"]), &s.config); err != nil || len(s.config.Reserved) == 0 {
		return s, fmt.Errorf("ConfigMap %s/%s has no valid reserved ports; delete it, and Slipway writes it again", balancerNamespace, balancerName)
	}
	if err := limited(b.api.Get()).Resource("services").Do(ctx).Into(services); err != nil {
		return s, fmt.Errorf("list Services: %w", err)
	}
	s.services = services.Items
	if !slices.ContainsFunc(s.services, func(service corev1.Service) bool { return isBalanced(&service) }) {
		return s, nil
	}
	if err := limited(b.api.Get()).Resource("nodes").Do(ctx).Into(nodes); err != nil {
		return s, fmt.Errorf("list Nodes: %w", err)
	}
	s.nodes = nodes.Items
	return s, errors.Join(b.readEndpoints(ctx, &s), b.readProxyMode(ctx, &s), b.readHostPorts(ctx, &s))
}

func (b *balancer) readEndpoints(ctx context.Context, s *balancerState) error {
	b.local.Clear() // a change in between is part of the lists below
	for i := range s.services {
		service, list := &s.services[i], &discoveryv1.EndpointSliceList{}
		if !isBalanced(service) || service.Spec.ExternalTrafficPolicy != corev1.ServiceExternalTrafficPolicyLocal {
			continue
		}
		b.local.Store(serviceKey(service), true)
		err := limited(b.api.Get()).AbsPath(slicesAPI, "namespaces", service.Namespace, "endpointslices").
			Param("labelSelector", discoveryv1.LabelServiceName+"="+service.Name).Do(ctx).Into(list)
		if err != nil {
			return fmt.Errorf("list the endpoints of Service %s: %w", serviceKey(service), err)
		}
		for _, slice := range list.Items {
			s.endpoints[serviceKey(service)] = append(s.endpoints[serviceKey(service)], slice.Endpoints...)
		}
	}
	return nil
}

// readProxyMode accepts a cluster without kube-proxy, whose Pod network may do that job.
func (b *balancer) readProxyMode(ctx context.Context, s *balancerState) error {
	config := &corev1.ConfigMap{}
	if err := limited(b.api.Get()).Namespace(metav1.NamespaceSystem).Resource("configmaps").Name("kube-proxy").Do(ctx).Into(config); apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return fmt.Errorf("read the mode of kube-proxy: %w", err)
	}
	var proxy struct{ Mode string }
	_ = yaml.Unmarshal([]byte(config.Data["config.conf"]), &proxy) // kube-proxy does not start with a broken file
	s.ipvs = proxy.Mode == "ipvs"
	for _, entry := range config.ManagedFields {
		if entry.Time != nil && entry.Time.After(s.proxyChanged) {
			s.proxyChanged = entry.Time.Time
		}
	}
	return nil
}

// write continues after a failure, but gives no Service a port that another one has failed to give up.
func (b *balancer) write(ctx context.Context, now time.Time, statuses []serviceStatus) (failures error) {
	var stuck []string
	for _, v := range statuses {
		if v.isCurrent() || slices.ContainsFunc(v.held, func(port string) bool { return slices.Contains(stuck, port) }) {
			continue
		}
		err := b.writeOne(ctx, now, v)
		if err != nil {
			stuck = append(stuck, heldPorts(v.service)...)
		}
		if err != nil && !apierrors.IsConflict(err) { // usually the other replica was faster, and its write causes the next pass
			failures = errors.Join(failures, fmt.Errorf("write the status of Service %s: %w", serviceKey(v.service), err))
		}
	}
	return failures
}

var errUnguarded = errors.New("the ValidatingAdmissionPolicy " + balancerName + " or its binding is not in effect, so an edit could capture SSH; " +
	"delete both if you have edited them, and Slipway's controllers write them again within five minutes")

func (b *balancer) writeOne(ctx context.Context, now time.Time, v serviceStatus) error {
	var unguarded error
	if len(v.addresses) > 0 && conditionOf(v.service, servedCondition).Reason != reasonServed {
		// The policy refuses this reason, which shows that it has become active.
		switch err := b.applyStatus(serviceStatus{service: v.service, reason: probeTag}, now).Param("dryRun", metav1.DryRunAll).Do(ctx).Error(); {
		case err == nil:
			unguarded = errUnguarded
			v.addresses, v.reason, v.message = nil, reasonUnguarded, errUnguarded.Error()
		case !refusedByPolicy(err, balancerName):
			return err
		}
	}
	if v.isCurrent() {
		return unguarded
	}
	if err := b.applyStatus(v, now).Do(ctx).Error(); err != nil {
		return err
	}
	b.log.Info("wrote a status", "service", serviceKey(v.service), "reason", v.reason, "addresses", v.addresses)
	if v.isRefusal() && v.message != conditionOf(v.service, servedCondition).Message {
		b.warn(ctx, now, v)
	}
	return unguarded
}

// applyStatus fails if the Service has changed, because it may have got a port that the plan does not know.
func (b *balancer) applyStatus(v serviceStatus, now time.Time) *rest.Request {
	service := v.service
	object := map[string]any{
		"apiVersion": "v1", "kind": "Service",
		"metadata": map[string]any{"name": service.Name, "namespace": service.Namespace, "resourceVersion": service.ResourceVersion},
	}
	if v.reason != "" {
		object["status"] = v.status(now)
	}
	body, _ := json.Marshal(object) // these types cause no error
	return limited(b.api.Patch(types.ApplyPatchType)).Namespace(service.Namespace).Resource("services").Name(service.Name).SubResource("status").
		Param("fieldManager", balancerManager).Param("force", "true").Body(body)
}

// warn is not repeated after a failure, because the condition has the same text.
func (b *balancer) warn(ctx context.Context, now time.Time, v serviceStatus) {
	service := v.service
	event := &corev1.Event{
		ObjectMeta:     metav1.ObjectMeta{Name: fmt.Sprintf("%s.%x", service.Name, now.UnixNano())},
		InvolvedObject: corev1.ObjectReference{APIVersion: "v1", Kind: "Service", Namespace: service.Namespace, Name: service.Name, UID: service.UID},
		Type:           corev1.EventTypeWarning, Reason: v.reason, Message: "The Service gets no address: " + v.message,
		Source: corev1.EventSource{Component: balancerName}, FirstTimestamp: metav1.NewTime(now), LastTimestamp: metav1.NewTime(now), Count: 1,
	}
	if err := limited(b.api.Post()).Namespace(service.Namespace).Resource("events").Body(event).Do(ctx).Error(); err != nil {
		b.log.Warn("create an event", "service", serviceKey(service), "error", err)
	}
}
