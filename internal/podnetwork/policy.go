// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/vishvananda/netlink"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
)

// gateName is the file without which the CNI configuration starts no Pod. A reboot removes it together with the rules.
const gateName = "network-policies-are-enforced"

// policyStatus is the result of the enforcer's last reconcile.
type policyStatus struct {
	Gate    string // path of gateName; empty if the cluster has no policies
	Problem string // why they are not enforced
}

// enforcer reconciles the policies' table. It has a loop of its own, so that routes never wait for it.
type enforcer struct {
	options
	client  *rest.RESTClient
	nodes   cache.Store
	log     *slog.Logger
	trigger wakeup
	last    atomic.Pointer[policyStatus]

	policies *watched[*networkingv1.NetworkPolicy]
	// The other fields are unused while the cluster has no policies.
	pods       *watched[*corev1.Pod]
	namespaces *watched[*corev1.Namespace]
	table      *tableWriter
	withoutFib bool
	remote     map[netip.Addr]types.UID // the Pods of other nodes
}

// startEnforcer returns nil if enforcement is off, and removes the rules of an earlier agent. changed reports a new status.
func startEnforcer(ctx context.Context, o options, client *rest.RESTClient, nodes cache.Store, log *slog.Logger, changed func()) (*enforcer, error) {
	if !o.enforce {
		if err := deletePolicyTable(); !isPermissionDenied(err) { // the agent explains a missing capability
			return nil, err
		}
		return nil, nil
	}
	e := &enforcer{options: o, client: client, nodes: nodes, log: log, trigger: newWakeup()}
	e.policies = watchAll(ctx, client, "/apis/networking.k8s.io/v1", "networkpolicies", &networkingv1.NetworkPolicy{}, e.wake)
	interval := resyncInterval
	if err := watchFiles(ctx, o.resultsDir, e.wake); err != nil {
		log.Warn("cannot watch the CNI results; looking for new Pods every second", "directory", o.resultsDir, "error", err)
		interval = time.Second
	}
	select { // so that a cluster without policies never gets a gate
	case <-e.policies.controller.HasSyncedChecker().Done():
	case <-time.After(2 * time.Second):
	}
	e.reconcile(ctx)
	go e.run(ctx, interval, changed)
	return e, nil
}

func (e *enforcer) wake() { e.trigger.send() }

// status returns the file that new Pods must wait for, if any, and an error while policies are not enforced.
func (e *enforcer) status() (gate string, _ error) {
	if e == nil {
		return "", nil
	}
	last := e.last.Load()
	if last.Problem != "" {
		return last.Gate, errors.New("NetworkPolicies are not applied: " + last.Problem)
	}
	return last.Gate, nil
}

func (e *enforcer) run(ctx context.Context, interval time.Duration, changed func()) {
	for {
		before, wait := *e.last.Load(), interval
		if before.Problem != "" {
			wait = time.Second
		}
		select {
		case <-ctx.Done():
			return
		case <-e.trigger:
		case <-time.After(wait):
		}
		start := time.Now()
		e.reconcile(ctx)
		if *e.last.Load() != before {
			changed()
		}
		time.Sleep(min(2*time.Since(start), time.Second)) // joins the changes of a busy cluster
	}
}

func (e *enforcer) reconcile(ctx context.Context) {
	gate := filepath.Join(e.runDir, gateName)
	status := policyStatus{Gate: gate}
	policies, err := e.policies.list()
	switch {
	case err != nil:
	case len(policies) == 0:
		status.Gate, err = "", e.idle()
	default:
		err = e.apply(ctx, policies)
	}
	if err == nil {
		err = os.WriteFile(gate, nil, 0o600)
	} else {
		err = errors.Join(err, os.RemoveAll(gate))
	}
	if err != nil {
		status.Problem, _, _ = strings.Cut(err.Error(), "\n") // the kernel answers each message of a transaction
	} else if _, err := netlink.LinkByName("kube-ipvs0"); err == nil && len(policies) > 0 {
		status.Problem = "Services in kube-proxy's mode ipvs bypass them: use the mode iptables or nftables, and reboot the node; " +
			"or run `slipway addons disable CLUSTER network-policies`"
	}
	e.last.Store(&status)
}

// idle releases everything that only a cluster with policies needs.
func (e *enforcer) idle() error {
	if e.pods != nil {
		e.pods.stop()
		e.namespaces.stop()
	}
	e.pods, e.namespaces, e.remote = nil, nil, nil
	e.closeTable()
	return deletePolicyTable()
}

func (e *enforcer) closeTable() {
	if e.table != nil {
		e.table.close()
		e.table = nil
	}
}

// apply leaves the kernel's rules unchanged until all caches are complete.
func (e *enforcer) apply(ctx context.Context, policies []*networkingv1.NetworkPolicy) error {
	if e.pods == nil {
		e.pods = watchAll(ctx, e.client, "/api/v1", "pods", &corev1.Pod{}, e.wake)
		e.namespaces = watchAll(ctx, e.client, "/api/v1", "namespaces", &corev1.Namespace{}, e.wake)
		e.withoutFib = !kernelAccepts(ifForged)
		if e.withoutFib {
			e.log.Warn("without the kernel module nft_fib_inet, a new Pod can forge its source address until it has its rules")
		}
	}
	pods, podsErr := e.pods.list()
	namespaces, err := e.namespaces.list()
	if err := cmp.Or(podsErr, err); err != nil {
		return err
	}
	var self node
	if obj, exists, _ := e.nodes.GetByKey(e.nodeName); exists {
		self, _ = parseNode(obj.(*corev1.Node))
	}
	if len(self.PodCIDRs) == 0 {
		return errors.New("this node has no pod CIDR yet")
	}
	attached, err := readAttachments(self.PodCIDRs, e.resultsDir)
	if err != nil {
		return err
	}
	if err := e.write(policyInput{self.PodCIDRs, policies, namespaces, findEndpoints(pods, self.PodCIDRs, attached), e.withoutFib}); err != nil {
		e.closeTable()
		return fmt.Errorf("write nftables table %s, which needs the kernel modules nft_ct and nf_conntrack_netlink: %w", policyTable.Name, err)
	}
	return nil
}

func (e *enforcer) write(in policyInput) (err error) {
	if e.table != nil && e.table.disturbed.Load() {
		e.log.Warn("another program may have changed the rules of NetworkPolicies; writing them again")
		e.closeTable()
	}
	if e.table == nil {
		if e.table, err = newTableWriter(e.wake); err != nil {
			return err
		}
	}
	// Tracked connections pass without a check, so the next owner of an address must not inherit them. They are deleted before a
	// new link opens, and after a Pod of another node has lost its permissions.
	opening, ended, remote := flowsOf{}, flowsOf{}, map[netip.Addr]types.UID{}
	for _, pod := range in.Endpoints {
		for _, address := range pod.Addresses {
			if pod.Link == "" {
				remote[address.Addr()] = pod.UID
			} else if e.table.links != nil && !e.table.links[pod.Link] {
				opening[address.Addr()] = true
			}
		}
	}
	for address, uid := range e.remote {
		if remote[address] != uid {
			ended[address] = true
		}
	}
	if err := opening.forget(); err != nil {
		return err
	}
	changed, err := e.table.write(planPolicies(in, e.table.salt))
	if err != nil {
		return err
	}
	e.log.Debug("policies reconciled", "policies", len(in.Policies), "changed", changed)
	if err := ended.forget(); err != nil {
		return err
	}
	e.remote = remote
	return nil
}
