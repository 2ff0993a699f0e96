// SPDX-License-Identifier: Apache-2.0

package host

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/providers/hosts/operations"
)

// forwardedTimeout keeps a check quick while the cluster's API is down.
const forwardedTimeout = 3 * time.Second

// observeOpenPorts connects to the ports that a host listens on or forwards. Programs log such connections, so only a request causes them.
func (o *observer) observeOpenPorts(ctx context.Context, workloads engine.Workloads, s Snapshot) string {
	prober, canTry := o.remote.(operations.ExposureProber)
	request := s.Host.Annotations[hostsv1.CheckAnnotation]
	if !canTry || s.Inspection.Problem != nil || !strings.HasPrefix(request, hosts.PortsRequest) || request == s.Host.Status.Checked {
		return ""
	}
	// The inspection has just logged in, and servers ban clients that connect without a login.
	ssh := cmp.Or(s.Host.Spec.Port, 22)
	found := hosts.Exposure{Uses: hosts.Uses{{Protocol: corev1.ProtocolTCP, Number: ssh}: "SSH"}, Open: []int32{ssh}}
	note := func(ports string, err error) {
		if err != nil {
			found.Gaps = append(found.Gaps, ports+" were not tried: "+err.Error())
		}
	}
	if hosts.SharesAddress(s.Host, s.Others) {
		found.Gaps = []string{"other ports were not tried: several Hosts have this address"}
		return found.Text(s.Host)
	}
	if s.Inspection.Facts.Joined && !s.Inspection.Facts.Stopped {
		note("the ports of Services and Pods", addForwarded(ctx, workloads, s, found.Uses))
	}
	programs, err := prober.Listeners(ctx, s.Host)
	note("the ports of programs", err)
	found.Uses.AddListeners(programs)
	open, err := prober.Answering(ctx, s.Host, slices.DeleteFunc(found.Uses.ToTry(), func(port int32) bool { return port == ssh }))
	note("some ports", err)
	found.Open = append(found.Open, open...)
	return found.Text(s.Host)
}

func addForwarded(ctx context.Context, workloads engine.Workloads, s Snapshot, uses hosts.Uses) error {
	if workloads == nil || s.Cluster == nil {
		return engine.ErrNotConnected
	}
	ctx, cancel := context.WithTimeout(ctx, forwardedTimeout)
	defer cancel()
	reader, err := workloads.Reader(ctx, client.ObjectKeyFromObject(s.Cluster))
	if err != nil {
		return err
	}
	services, pods := &corev1.ServiceList{}, &corev1.PodList{}
	onNode := client.MatchingFields{"spec.nodeName": cmp.Or(s.Inspection.Facts.NodeName, s.Inspection.Facts.System.Hostname)}
	err = cmp.Or(reader.List(ctx, services), reader.List(ctx, pods, onNode))
	uses.AddForwarded(s.Host, services.Items, pods.Items)
	return err
}
