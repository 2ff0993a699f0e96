// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// listing answers each command with a list, and records it.
type listing struct {
	node.Linux
	text     string
	commands []string
}

func (l *listing) Exec(_ context.Context, _ []string, argv ...string) (string, error) {
	l.commands = append(l.commands, strings.Join(argv, " "))
	return l.text, nil
}

func TestUFWKeepsTheAdministratorsRules(t *testing.T) {
	ufw := &listing{text: `ufw limit 22/tcp
ufw deny log 6443/tcp comment 'only the office'
ufw route allow to 10.1.0.0/16 comment 'managed by slipway'
ufw allow from 10.0.0.1 to any port 7947,8483,10283 proto udp comment 'managed by slipway'`}
	setUFW(&node.Node{System: ufw}, ufwRules(protocol.Firewall{API: 6443, Nodes: []netip.Addr{netip.MustParseAddr("10.0.0.1")}}))
	if !slices.Equal(ufw.commands[1:], []string{
		"ufw prepend allow from 10.0.0.1 to any port 2379:2380,6443,7947,10250,10280:10287 proto tcp comment managed by slipway",
		"ufw route delete allow to 10.1.0.0/16",
	}) {
		t.Errorf("got %q", ufw.commands)
	}
}

func FuzzZoneEntries(f *testing.F) {
	const zones = "public (default, active)\n  target: default\n  ports: 2222/tcp\n  services: \n  rich rules: \n\trule source address=\"a\" drop\n\n"
	if got := zoneEntries(zones); !slices.Equal(got, []string{"public --add-port=2222/tcp", `public --add-rich-rule=rule source address="a" drop`}) {
		f.Errorf("got %q", got)
	}
	f.Add(zones)
	f.Fuzz(func(t *testing.T, text string) {
		for _, entry := range zoneEntries("first\n" + text) {
			if _, flag, _ := strings.Cut(entry, " "); strings.Contains(entry, "\n") || !strings.HasPrefix(flag, "--add-") && !strings.HasPrefix(flag, "--change-") {
				t.Errorf("got %q", entry)
			}
		}
	})
}
