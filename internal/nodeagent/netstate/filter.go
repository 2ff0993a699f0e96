// SPDX-License-Identifier: Apache-2.0

package netstate

import (
	"errors"
	"fmt"
	"regexp"
	"slices"

	"github.com/google/nftables"
	"golang.org/x/sys/unix"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

var (
	// kubernetesTable matches the tables of programs that use nftables directly.
	kubernetesTable = regexp.MustCompile(`^(kube-proxy|kube-network-policies|slipway-(network|tunnel|encryption|policies)|cni_hostport|cni_plugins_masquerade|` +
		`flannel-ipv[46]|calico|kindnet-.*)$`)
	// kubernetesChain matches the chains of programs that use iptables-nft, which shares its tables with the administrator.
	kubernetesChain = regexp.MustCompile(`^(KUBE-|CNI-|FLANNEL-|cali-|(OLD_)?CILIUM_|ANTREA-|WEAVE)`)
	iptablesTables  = []string{"filter", "nat", "mangle", "raw", "security"}
)

// batchSize keeps a transaction and its answers within the buffers of a netlink socket. kube-proxy may have thousands of chains.
const batchSize = 64

func tableKey(t *nftables.Table) string { return fmt.Sprint(t.Family, " ", t.Name) }

func chainKey(c *nftables.Chain) string { return tableKey(c.Table) + " " + c.Name }

func listFilter() ([]*nftables.Table, []*nftables.Chain, error) {
	conn := &nftables.Conn{}
	tables, err := conn.ListTables()
	if errors.Is(err, unix.EPROTONOSUPPORT) || errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EINVAL) {
		return nil, nil, nil // a kernel without nftables
	}
	if err != nil {
		return nil, nil, fmt.Errorf("list nftables tables: %w", err)
	}
	chains, err := conn.ListChains()
	if err != nil {
		return nil, nil, fmt.Errorf("list nftables chains: %w", err)
	}
	return tables, chains, nil
}

func (r *Record) takeFilter() error {
	tables, chains, err := listFilter()
	for _, t := range tables {
		r.Tables = append(r.Tables, tableKey(t))
	}
	for _, c := range chains {
		r.Chains = append(r.Chains, chainKey(c))
	}
	return err
}

// An edit adds one message to a transaction.
type edit func(*nftables.Conn) error

// removeFilter works in three passes, because each one empties the objects of the next.
func (r Record) removeFilter() error {
	for _, pass := range []func([]*nftables.Table, []*nftables.Chain, []rule) []edit{r.kubernetesChains, r.emptyBaseChains, r.addedTables} {
		tables, chains, err := listFilter()
		if err != nil || len(tables) == 0 {
			return err
		}
		rules, err := dump(listRules)
		if err != nil {
			return fmt.Errorf("list nftables rules: %w", err)
		}
		for batch := range slices.Chunk(pass(tables, chains, rules), batchSize) {
			conn := &nftables.Conn{}
			for _, add := range batch {
				err = errors.Join(err, add(conn))
			}
			if err := errors.Join(err, conn.Flush()); err != nil {
				return fmt.Errorf("delete Kubernetes' nftables rules: %w", err)
			}
		}
	}
	return nil
}

func isIptables(t *nftables.Table) bool {
	return (t.Family == nftables.TableFamilyIPv4 || t.Family == nftables.TableFamilyIPv6) && slices.Contains(iptablesTables, t.Name)
}

// kubernetesChains deletes the jumps to Kubernetes' chains, then their rules, then the chains.
func (r Record) kubernetesChains(_ []*nftables.Table, chains []*nftables.Chain, rules []rule) []edit {
	var jumps, contents, shells []edit
	ours := map[string]bool{}
	for _, c := range chains {
		if isIptables(c.Table) && kubernetesChain.MatchString(c.Name) && !slices.Contains(r.Chains, chainKey(c)) {
			ours[chainKey(c)] = true
			contents = append(contents, func(conn *nftables.Conn) error { conn.FlushChain(c); return nil })
			shells = append(shells, deleteChain(c))
		}
	}
	for _, one := range rules {
		table := tableKey(one.chain.Table)
		ofCalico := one.calico && (ours[table+" cali-PREROUTING"] || ours[table+" cali-FORWARD"])
		if !ours[chainKey(one.chain)] && (ours[table+" "+one.target] || ofCalico) {
			jumps = append(jumps, func(conn *nftables.Conn) error {
				return conn.DelRule(&nftables.Rule{Table: one.chain.Table, Chain: one.chain, Handle: one.handle})
			})
		}
	}
	return slices.Concat(jumps, contents, shells)
}

func deleteChain(c *nftables.Chain) edit {
	return func(conn *nftables.Conn) error {
		conn.DelChain(&nftables.Chain{Table: c.Table, Name: c.Name})
		return nil
	}
}

// emptyBaseChains deletes chains such as INPUT, which iptables-nft creates for the first rule, if they have no effect.
func (r Record) emptyBaseChains(_ []*nftables.Table, chains []*nftables.Chain, rules []rule) (edits []edit) {
	for _, c := range chains {
		accepts := c.Hooknum != nil && (c.Policy == nil || *c.Policy == nftables.ChainPolicyAccept)
		added := isIptables(c.Table) && !slices.Contains(r.Chains, chainKey(c))
		if added && accepts && !slices.ContainsFunc(rules, func(one rule) bool { return chainKey(one.chain) == chainKey(c) }) {
			edits = append(edits, deleteChain(c))
		}
	}
	return edits
}

// addedTables deletes Kubernetes' own tables, and empty ones of iptables-nft. That for the API's name can be older than the record,
// and would keep nf_conntrack loaded.
func (r Record) addedTables(tables []*nftables.Table, _ []*nftables.Chain, _ []rule) (edits []edit) {
	for _, t := range tables {
		added := !slices.Contains(r.Tables, tableKey(t)) && (kubernetesTable.MatchString(t.Name) || isIptables(t) && t.Use == 0)
		if added || t.Name == protocol.APITable {
			edits = append(edits, func(conn *nftables.Conn) error { conn.DelTable(t); return nil })
		}
	}
	return edits
}
