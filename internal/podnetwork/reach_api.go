// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

// The names of the agent's image. Each later image also has the names of the earlier series.
const agentWithoutProbes, agentWithProbes = "slipway.dev/network:v0.1", "slipway.dev/network:v0.2"

// proxyPatience is the time after which a new node is taken to have no kube-proxy, and so no Services to wait for.
const proxyPatience = 30 * time.Second

// trimStatus keeps no times, so a heartbeat changes nothing in it.
func trimStatus(status corev1.NodeStatus) corev1.NodeStatus {
	trimmed := corev1.NodeStatus{Addresses: status.Addresses}
	for _, c := range status.Conditions {
		switch {
		case c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue:
			trimmed.Conditions = append(trimmed.Conditions, corev1.NodeCondition{Type: c.Type, Status: c.Status})
		case c.Type == corev1.NodeNetworkUnavailable:
			trimmed.Conditions = append(trimmed.Conditions, corev1.NodeCondition{Type: c.Type, Status: c.Status, Reason: c.Reason, Message: c.Message})
		}
	}
	if name := agentImage(status); name != "" {
		trimmed.Images = []corev1.ContainerImage{{Names: []string{name}}}
	}
	return trimmed
}

func agentImage(status corev1.NodeStatus) string {
	for _, name := range []string{agentWithProbes, agentWithoutProbes} {
		if slices.ContainsFunc(status.Images, func(image corev1.ContainerImage) bool { return slices.Contains(image.Names, name) }) {
			return name
		}
	}
	return ""
}

func (n *node) parseStatus(status corev1.NodeStatus) {
	n.Agent = agentImage(status)
	for _, c := range status.Conditions {
		switch c.Type {
		case corev1.NodeReady:
			n.Ready = c.Status == corev1.ConditionTrue
		case corev1.NodeNetworkUnavailable:
			n.Reach = reachReport{c.Status == corev1.ConditionTrue, c.Reason, c.Message}
		}
	}
}

// judgeReach runs after the routes and sockets of a reconcile are in place.
func (a *agent) judgeReach(self node, nodes []node) reachVerdict {
	contacts, listens := a.prober.contacts(a.settings.Port)
	v := a.reach.judge(reachInput{
		now: time.Now(), self: self, nodes: nodes, contacts: append(contacts, a.encryption.sizes.contacts()...),
		probes: listens || a.encryption.required(), configured: hasConflist(a.confDir), awaitAPI: a.apiTrial.problem,
	})
	a.prober.hurry.Store(v.held)
	if a.recheck != nil {
		a.recheck.Stop()
	}
	if v.recheck > 0 {
		a.recheck = time.AfterFunc(v.recheck, a.prober.changed.send)
	}
	// A condition of another program, such as the route controller of a cloud, stays its own.
	if a.reporter != nil && (self.Reach == reachReport{} || self.Reach.ours()) {
		a.reporter.set(self, v.report)
	}
	return v
}

// apiTrial waits until the Service of the API server works on a new node. A nil one has nothing to wait for.
type apiTrial struct {
	text   string
	passed atomic.Bool
}

func (t *apiTrial) problem() string {
	if t == nil || t.passed.Load() {
		return ""
	}
	return t.text
}

// startAPITrial overlaps its attempts, because one that begins before kube-proxy has written its rules only times out.
func startAPITrial(ctx context.Context, c *checker, changed func()) *apiTrial {
	t := &apiTrial{text: fmt.Sprintf("%sthe Service kubernetes at %s %s", servicesFail, c.service, errNoAnswer)}
	try := func(late bool) {
		err := reachService(ctx, c.service)
		passed := err == nil || errors.Is(err, errRefused) || lacksRoute(c.service) // a refusal counts as in checker.judge
		if !passed && late {
			_, noProxy := proxyMode(ctx)
			passed = noProxy != nil
		}
		if passed && !t.passed.Swap(true) {
			changed()
		}
	}
	go func() {
		for started := time.Now(); ctx.Err() == nil && !t.passed.Load(); {
			late := time.Since(started) > proxyPatience
			go try(late)
			time.Sleep(probeTick)
			if late {
				time.Sleep(checkInterval)
			}
		}
	}()
	return t
}

// lacksRoute is true on a host without a default route. Its own programs reach no Service, but its Pods do. The test sends no packet.
func lacksRoute(address netip.AddrPort) bool {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(address))
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, unix.ENETUNREACH)
}

// reachReporter writes the condition in the background, so that no repair waits for the API server.
type reachReporter struct {
	// wanted is nil while the Node has the right condition.
	wanted atomic.Pointer[node]
	due    wakeup
}

func (r *reachReporter) set(self node, report reachReport) {
	if report == (reachReport{}) || report == self.Reach {
		r.wanted.Store(nil)
		return
	}
	self.Reach = report
	r.wanted.Store(&self)
	r.due.send()
}

// startReporter leaves a second attempt to the next reconcile, which knows the present state.
func startReporter(ctx context.Context, client *rest.RESTClient, log *slog.Logger) *reachReporter {
	r := &reachReporter{due: newWakeup()}
	go func() {
		for refusals := 0; ctx.Err() == nil; {
			pauseOrWake(ctx, time.Hour, r.due)
			self := r.wanted.Swap(nil)
			if self == nil {
				continue
			}
			err := client.Patch(types.StrategicMergePatchType).Resource("nodes").Name(self.Name).SubResource("status").
				Body(reachPatch(*self, time.Now())).Timeout(2 * dialTimeout).Do(ctx).Error()
			switch {
			case err == nil:
				refusals = 0
				log.Info("condition NetworkUnavailable written", "status", self.Reach.Unavailable, "reason", self.Reach.Reason)
			case !apierrors.IsForbidden(err):
				log.Warn("cannot write the condition NetworkUnavailable; retrying", "error", err)
			default:
				// The right of a new cluster comes a moment after the agent. Clusters of earlier versions have none.
				refusals++
				if refusals == 10 {
					log.Info("without the role slipway-network-reach, this node keeps taking Pods if it loses all peers", "error", err)
				}
				if refusals >= 10 {
					pauseOrWake(ctx, 5*time.Minute, nil)
				}
			}
			pauseOrWake(ctx, settleTime, nil)
		}
	}()
	return r
}

// reachPatch has the UID, so that it fails for a later Node of the same name.
func reachPatch(self node, now time.Time) []byte {
	c := corev1.NodeCondition{
		Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionFalse, Reason: self.Reach.Reason, Message: self.Reach.Message,
		LastHeartbeatTime: metav1.NewTime(now), LastTransitionTime: metav1.NewTime(now),
	}
	if self.Reach.Unavailable {
		c.Status = corev1.ConditionTrue
	}
	patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{"uid": self.UID}, "status": map[string]any{"conditions": []corev1.NodeCondition{c}}})
	return patch
}
