// SPDX-License-Identifier: Apache-2.0

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"
)

const (
	// resyncInterval limits how long a route, rule or file is missing after another program removes it without an event.
	resyncInterval = 10 * time.Second
	// settleTime joins the events of one cleanup, and slows a conflict with a program that undoes each repair.
	settleTime = 200 * time.Millisecond

	// waitingLogInterval is the time that a node can be without a pod CIDR before the agent logs the
	// likely cause. The controller manager assigns a pod CIDR within seconds of the node's
	// registration.
	waitingLogInterval = time.Minute
)

// agent reconciles the routes, packet filter and CNI configuration of one node with the Node objects.
type agent struct {
	self    string // name of this node
	confDir string // directory of the CNI configuration
	nodes   func() ([]node, []string)
	log     *slog.Logger
	health  *health

	resultsDir string // directory of the CNI results
	nodeRoutes nodeRoutes

	settings tunnelSettings
	prober   *prober
	policies *enforcer // nil if NetworkPolicies are ignored

	encryption encryptor

	reach    reachJudge
	recheck  *time.Timer // for the judge's next step
	apiTrial *apiTrial
	reporter *reachReporter

	waitingSince   time.Time       // start of the wait; zero if this node has a pod CIDR
	waitingLogged  time.Time       // time of the last log entry about the wait
	loggedProblems map[string]bool // current problems, which have been logged
}

// run reconciles at every trigger and every resyncInterval until ctx ends. It retries errors of the
// kernel and the disk, and returns only errors that retries cannot fix.
func (a *agent) run(ctx context.Context, trigger <-chan struct{}) error {
	settings, err := parseTunnelSettings(os.Getenv)
	if err != nil {
		return err
	}
	a.settings, a.prober = settings, newProber()
	go a.prober.run(ctx)
	go (&proxyKeeper{log: a.log}).run(ctx)
	if checks := newChecker(os.Getenv); checks != nil {
		go checks.run(ctx, a.log, a.policies, a.health.report)
		if !hasConflist(a.confDir) {
			a.apiTrial = startAPITrial(ctx, checks, a.prober.changed.send)
		}
	}
	damaged := newWakeup()
	if err := errors.Join(watchDamage(ctx, damaged.send), watchFiles(ctx, a.confDir, damaged.send)); err != nil {
		a.log.Warn("lost routes, rules or files return only with the periodic check", "error", err)
	}
	if err := watchFiles(ctx, a.resultsDir, damaged.send); err != nil {
		a.log.Warn("cannot watch the CNI results, from which lost host ports and routes to Pods return", "directory", a.resultsDir, "error", err)
	}
	ticker := time.NewTicker(resyncInterval)
	defer ticker.Stop()
	for {
		start := time.Now()
		err := a.reconcile(start)
		if isPermissionDenied(err) {
			return fmt.Errorf("%w: the agent needs the capability NET_ADMIN, the host's network and write access to %s", err, a.confDir)
		}
		if errors.Is(err, errDirectoryDeleted) {
			return err
		}
		pause := min(settleTime+10*time.Since(start), 2*time.Second) // limits the processor time while many Pods start
		select {
		case <-ctx.Done():
			return nil
		case <-damaged:
			select {
			case <-trigger:
			case <-time.After(pause):
			}
		case <-trigger:
		case <-a.prober.changed:
		case <-ticker.C:
		}
	}
}

// reconcile updates the packet filter first, because pods must not be reachable while their responses
// would be masqueraded. It writes the CNI configuration last, because that makes the node Ready.
func (a *agent) reconcile(now time.Time) error {
	nodes, problems := a.nodes()
	i := slices.IndexFunc(nodes, func(n node) bool { return n.Name == a.self })
	if i < 0 {
		// If even this node is missing, the cluster was recreated or the node is being removed.
		// Deleting all routes would disconnect pods that are still running.
		a.logWaiting(now, fmt.Sprintf("no Node object is named %s: routes remain unchanged until it exists", a.self))
		var err error
		if a.encryption.required() {
			err = a.encryption.guard(node{}, nodes)
		}
		a.health.record(now, reconcileResult{Err: err})
		return nil
	}
	if len(nodes[i].PodCIDRs) == 0 {
		a.logWaiting(now, fmt.Sprintf("node %s has no pod CIDR: kube-controller-manager runs without --allocate-node-cidrs (kubeadm: networking.podSubnet) "+
			"or its --cluster-cidr is exhausted; waiting for a pod CIDR", a.self))
	} else {
		a.waitingSince, a.waitingLogged = time.Time{}, time.Time{}
	}

	result := reconcileResult{Nodes: len(nodes)}
	err := a.apply(nodes, nodes[i], &result, problems)
	result.Err = err
	result.Ready = err == nil && len(nodes[i].PodCIDRs) > 0
	a.health.record(now, result)
	if err != nil {
		a.log.Error("reconcile failed; retrying", "error", err)
	}
	return err
}

// apply updates the kernel and the disk. A route that the kernel refuses does not block other changes.
func (a *agent) apply(nodes []node, self node, result *reconcileResult, problems []string) error {
	rules := planMasquerade(a.self, nodes)
	changed, err := ensureMasquerade(rules)
	if err != nil {
		return err
	}
	if changed {
		result.FilterChanges++
		a.log.Info("packet filter written", "families", len(rules), "podCIDRs", self.PodCIDRs)
	}
	if err := a.repair(self, result); err != nil {
		problems = append(problems, err.Error())
	}
	current, err := currentRoutes()
	if err != nil {
		return err
	}
	encrypted := a.encryption.ensure(self, nodes, current, a.settings.MTU)
	tunnels := a.ensureTunnels(encrypted.Plain, current)
	result.Tunnels = tunnels.Used
	if tunnels.Err != nil {
		problems = append(problems, tunnels.Err.Error())
	}
	if current, err = currentRoutes(); err != nil { // ensureTunnels has tried routes, and may have replaced a device
		return err
	}
	plan := planRoutes(a.self, nodes, current, slices.Concat(tunnels.Routes, encrypted.Routes)...)
	result.Outage = cmp.Or(result.Outage, blockingRoute(a.self, nodes, current))
	var refused error
	for _, c := range plan.Changes {
		if err := applyChange(c); err != nil {
			if isPermissionDenied(err) {
				return err
			}
			refused = errors.Join(refused, err)
			continue
		}
		result.RouteChanges++
		a.log.Info("route changed", "change", c.String())
	}
	problems = slices.Concat(problems, plan.Problems, encrypted.Problems, a.prober.problems(a.settings.Port))
	var reach reachVerdict
	hasNetwork := len(self.PodCIDRs) > 0 && (encrypted.Err == nil || hasConflist(a.confDir))
	if hasNetwork {
		reach = a.judgeReach(self, nodes)
	}
	if reach.outage != "" {
		problems = append(problems, reach.outage)
	}
	result.Outage, result.Suspicion = cmp.Or(result.Outage, reach.outage), reach.suspicion
	a.logProblems(problems)
	result.Problems, result.Silent = len(problems), encrypted.Silent
	gate, unenforced := a.policies.status()
	// A new node must not become Ready while its Pods would reach no others.
	if hasNetwork && !reach.held {
		// The gate of the policies opens after that of the encryption, so it serves both.
		if err := a.writeCNIConfiguration(self, cmp.Or(encrypted.MTU, tunnels.MTU), cmp.Or(gate, encrypted.Gate), result); err != nil {
			return errors.Join(err, refused)
		}
	}
	return errors.Join(encrypted.Err, refused, unenforced)
}

// writeCNIConfiguration writes the CNI configuration of this node.
func (a *agent) writeCNIConfiguration(self node, tunnelMTU int, gate string, result *reconcileResult) error {
	mtu, err := uplinkMTU(self.Addresses)
	if err != nil {
		return err
	}
	mtu = cmp.Or(tunnelMTU, mtu)
	if tunnelMTU > 0 && len(self.PodCIDRs) > 1 {
		mtu = max(mtu, minimumMTU6)
	}
	content, err := conflist(self.PodCIDRs, mtu, gate)
	if err != nil {
		return err
	}
	written, err := writeConflist(a.confDir, content)
	if err != nil {
		return err
	}
	if written {
		result.ConflistWrites++
		a.log.Info("CNI configuration written", "file", conflistName, "podCIDRs", self.PodCIDRs, "mtu", mtu)
	}
	return nil
}

// logWaiting logs the reason why this node has no network yet, once in each waitingLogInterval.
func (a *agent) logWaiting(now time.Time, why string) {
	if a.waitingSince.IsZero() {
		a.waitingSince, a.waitingLogged = now, now
		a.log.Info("waiting for the node's pod CIDR", "node", a.self)
		return
	}
	if now.Sub(a.waitingLogged) >= waitingLogInterval {
		a.waitingLogged = now
		a.log.Warn(why, "waited", now.Sub(a.waitingSince).Round(time.Second).String())
	}
}

// logProblems logs each problem once until it is resolved.
func (a *agent) logProblems(problems []string) {
	current := map[string]bool{}
	for _, p := range problems {
		if !a.loggedProblems[p] {
			a.log.Warn(p)
		}
		current[p] = true
	}
	a.loggedProblems = current
}
