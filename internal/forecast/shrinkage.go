// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/topology"
)

// Shrinkage has the losses that a comparison of each Cluster before and after a change shows, whichever object causes them.
type Shrinkage struct {
	Workers, Redundancy, Addresses, Backups []string
}

// addShrinkage runs after the controllers. effects are those of a forecast of classes, which deletes no Machine and simulates only one of
// several equal Clusters.
func (s *Simulator) addShrinkage(f *Forecast, before map[client.ObjectKey]*assets, dryRuns []DryRunResult, effects []ClusterEffect) {
	after, replaced, secrets := s.assets(), map[string][]string{}, s.replacedSecrets(dryRuns)
	for _, effect := range effects {
		replaced[effect.Cluster] = effect.Machines
	}
	var workers, redundancy, addresses, backends, backups byCluster
	for _, cluster := range s.clusterObjects() {
		key := client.ObjectKeyFromObject(cluster)
		had, has := before[key], after[key]
		if had == nil || has == nil {
			continue
		}
		if model := after[s.simulatedAs[key]]; model != nil {
			has.follow(model)
		}
		workers.add(cluster, fewerWorkers(had, has, s.pruned.names)...)
		redundancy.add(cluster, lessRedundancy(had, has)...)
		lost, behindBalancer := leavingServers(had, has, replaced[key.String()])
		addresses.add(cluster, slices.Concat(fewerAddresses(had, has), lost)...)
		backends.add(cluster, behindBalancer...)
		backups.add(cluster, slices.Concat(weakerBackups(key, had, has, secrets), s.replacedKeys(key, secrets))...)
	}
	f.Shrinkage = Shrinkage{workers.lines(), redundancy.lines(), addresses.lines(), backups.lines()}
	f.Losses = slices.Concat(f.Losses, f.Shrinkage.Workers, f.Shrinkage.Redundancy, f.Shrinkage.Addresses, f.Shrinkage.Backups)
	f.LeavingBackends = backends.lines()
	f.Warnings = append(f.Warnings, f.LeavingBackends...)
}

// title is the same for the Clusters of a fleet, so that they share a line.
func (g *groupAssets) title() string {
	if g.inTopology != (topology.Group{}) {
		return "the group " + g.inTopology.Name
	}
	return g.object
}

func (a *assets) sortedWorkers() []groupKey {
	return slices.SortedFunc(maps.Keys(a.workers), func(x, y groupKey) int { return cmp.Or(cmp.Compare(x.name, y.name), cmp.Compare(x.kind, y.kind)) })
}

// shrinksTo is false for a lower number that only cancels machines that never ran.
func (g *groupAssets) shrinksTo(next *groupAssets) bool {
	return next.replicas < min(g.replicas, g.running)
}

// fewerWorkers leaves out the pruned groups, whose losses are named with their Machines.
func fewerWorkers(had, has *assets, pruned sets.Set[string]) (lost []string) {
	for _, key := range had.sortedWorkers() {
		old, next := had.workers[key], has.workers[key]
		if next == nil {
			if !pruned.Has(old.object) || !old.hasMachines {
				lost = append(lost, fmt.Sprintf("%s is deleted with %s.", old.title(), counted(old.running, "worker")))
			}
			continue
		}
		if old.shrinksTo(next) {
			lost = append(lost, fmt.Sprintf("%s shrinks from %d to %s.", old.title(), old.replicas, counted(next.replicas, "worker")))
		}
		switch {
		case old.most == nil:
		case next.most == nil && next.replicas < *old.most:
			lost = append(lost, fmt.Sprintf("%s no longer grows by autoscaling, which allowed %s.", old.title(), counted(*old.most, "worker")))
		case next.most != nil && (*next.most < *old.most || *next.least < *old.least):
			lost = append(lost, fmt.Sprintf("the autoscaler keeps %s at %d to %d workers, instead of %d to %d.",
				old.title(), *next.least, *next.most, *old.least, *old.most))
		}
	}
	return lost
}

func lessRedundancy(had, has *assets) (lost []string) {
	const noRepairs = " loses its health check, so its failed machines are no longer replaced."
	if old, next := &had.controlPlane, &has.controlPlane; next.object != "" && old.shrinksTo(next) {
		effect := "its API then stops with any one of them"
		if next.replicas <= 1 {
			effect = "nothing takes over if that fails"
		} else if tolerated := (next.replicas - 1) / 2; tolerated > 0 {
			effect = fmt.Sprintf("etcd on them then survives the loss of %d", tolerated)
		}
		lost = append(lost, fmt.Sprintf("the control plane shrinks from %d to %s; %s.", old.replicas, counted(next.replicas, "machine"), effect))
	}
	losesCheck := func(old, next *groupAssets) bool {
		return old.checked && next != nil && next.hasMachines && !next.checked
	}
	if losesCheck(&had.controlPlane, &has.controlPlane) {
		lost = append(lost, "the control plane"+noRepairs)
	}
	for _, key := range had.sortedWorkers() {
		if losesCheck(had.workers[key], has.workers[key]) {
			lost = append(lost, had.workers[key].title()+noRepairs)
		}
	}
	return lost
}

// fewerAddresses leaves the end of the add-on, and the Services that use an address, to SettingLosses.
func fewerAddresses(had, has *assets) (lost []string) {
	if names := onlyIn(had.certNames, has.certNames); len(names) > 0 && has.controlPlane.object != "" {
		lost = append(lost, fmt.Sprintf("the certificate of the API no longer lists %s, so clients cannot connect there.", plan.JoinFirst(names, namesShown, ", ")))
	}
	old, _ := addons.ParseRanges(had.pool)
	next, invalid := addons.ParseRanges(has.pool) // without valid addresses, the controller keeps the pool
	if invalid == nil && slices.ContainsFunc(old, func(part addons.Range) bool { return !containsRange(next, part) }) {
		lost = append(lost, fmt.Sprintf("the load balancer gives up addresses of %s, and then has %s.", had.pool, has.pool))
	}
	return lost
}

// containsRange also accepts several ranges that adjoin.
func containsRange(ranges []addons.Range, part addons.Range) bool {
	for {
		at := slices.IndexFunc(ranges, func(r addons.Range) bool { return r.Overlaps(addons.Range{First: part.First, Last: part.First}) })
		if at < 0 || !ranges[at].Last.Less(part.Last) {
			return at >= 0
		}
		part.First = ranges[at].Last.Next()
	}
}

// leavingServers names the addresses that others may know. One that only the load balancer of the API knows is no loss, because clients
// keep their endpoint.
func leavingServers(had, has *assets, replaced []string) (lost, behindBalancer []string) {
	var ofClients, ofBalancer []hosts.Departure
	for _, old := range had.servers {
		forAPI := old.controlPlane && hosts.ExposesControlPlanes(had.endpointType)
		// A replaced Machine counts, because its successor can get another Host.
		departure := func(forAPI bool) (d hosts.Departure, counts bool) {
			d = hosts.Departure{Host: old.host, Address: old.address, MayReturn: keepsAddress(had, has, old, forAPI)}
			isFixed := d.MayReturn && had.endpointType == hostsv1.EndpointHost // the successor needs this address
			d.Use = hosts.AddressUse{API: forAPI && !isFixed, Services: had.onNodeAddresses}
			return d, d.Matters() && (!d.MayReturn || slices.Contains(replaced, old.machine))
		}
		whole, counts := departure(forAPI)
		if _, isLoss := departure(forAPI && had.endpointType != hostsv1.EndpointLoadBalancer); isLoss {
			ofClients = append(ofClients, whole)
		} else if counts {
			ofBalancer = append(ofBalancer, whole)
		}
	}
	return hosts.DepartureLines(ofClients), hosts.DepartureLines(ofBalancer)
}

// keepsAddress reports whether the address of a server still has a node after a change, and for the API a control plane.
func keepsAddress(had, has *assets, old server, forAPI bool) bool {
	before, after := had.logins[old.host], has.logins[old.host]
	onlyLoginChanges := after.isOwn && after.address != before.address
	// The status of a Host follows only when its node has taken the new address. A name may stand for the old one.
	if next, err := netip.ParseAddr(after.address); err == nil && next != old.address && before.address == old.address.String() && !onlyLoginChanges {
		return false
	}
	return slices.ContainsFunc(has.servers, func(next server) bool {
		return (next.address == old.address || next.host == old.host && onlyLoginChanges) && (next.controlPlane || !forAPI)
	})
}

func onlyIn(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(item string) bool { return slices.Contains(other, item) })
}

func counted(number int32, noun string) string {
	if number != 1 {
		noun += "s"
	}
	return fmt.Sprint(number, " ", noun)
}
