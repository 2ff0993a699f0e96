// SPDX-License-Identifier: Apache-2.0

package reset

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Refusal returns an error with the next steps if a reset would orphan machines, or if that is unknown.
func (p *Plan) Refusal() error {
	if p.options.Orphan {
		return nil
	}
	var home string
	if !datadir.IsDefaultHome(p.Home) {
		home = shell.Command(" --home %s", p.Home)
	}
	anyway := "To reset anyway, and leave such machines running without management: slipway reset --orphan" + home
	if p.unknown != nil {
		return fmt.Errorf("cannot check whether clusters would be orphaned: %w\n%s", p.unknown, anyway)
	}
	var orphans, steps, notes []string
	for _, cluster := range p.Clusters {
		switch {
		case cluster.Moving:
			orphans = append(orphans, fmt.Sprintf("Cluster %s (in a move)", cluster))
			steps = append(steps, fmt.Sprintf("# repeat the slipway move or pivot of %s, or undo it: the same move with --rollback", cluster))
		case isExternal(cluster.Kind):
			orphans = append(orphans, fmt.Sprintf("Cluster %s (%s)", cluster, cluster.Kind))
			if key := p.protections[cluster.NamespacedName]; key != "" {
				steps = append(steps, fmt.Sprintf("# %s is protected from deletion; lift that only if you mean to lose it:", cluster),
					shell.Command("kubectl annotate cluster %s -n %s %s", cluster.Name, cluster.Namespace, key+"-"))
			}
			steps = append(steps, shell.Command("slipway delete cluster %s -n %s --wait", cluster.Name, cluster.Namespace))
			notes = []string{"To keep a cluster, move it instead of deleting it: slipway move NAME -n NAMESPACE --to OTHER-KUBECONFIG"}
		}
	}
	for _, host := range p.ClaimedHosts {
		orphans = append(orphans, fmt.Sprintf("Host %s (not cleaned)", host))
		steps = append(steps, shell.Command("slipway host release %s -n %s", host.Name, host.Namespace))
	}
	if len(orphans) == 0 {
		return nil
	}
	// KUBECONFIG may name another management cluster, with clusters of the same names.
	steps = slices.Insert(steps, 0, shell.Command("export KUBECONFIG=%s", filepath.Join(p.Home, "kubeconfig")))
	if !p.Running {
		steps = slices.Insert(steps, 0, "slipway up --detach"+home)
	}
	return fmt.Errorf("a reset would orphan %s\nFirst run:\n  %s\n%s",
		strings.Join(orphans, ", "), strings.Join(steps, "\n  "), strings.Join(append(notes, anyway), "\n"))
}
