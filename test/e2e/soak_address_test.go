// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/test/testhosts"
)

// changeAddress also changes the client's records. The Nodes may not be readable afterwards.
func (s *soak) changeAddress(host *testhosts.Host) {
	servers := s.controlPlanes()
	s.giveAddress(host, host.FreshAddress())
	s.client.setAddresses(addressesOf(servers))
}

// tellAddress runs the first command of slipway why that changes something. Only the address comes from the administrator.
func (s *soak) tellAddress(host *testhosts.Host) {
	var first string
	s.poll(beforeEviction, "the first remedy asks for the new address", func() string {
		for _, next := range s.why().Commands {
			if next.Effect == "lose-data" {
				s.t.Fatalf("the disk is intact, and the first remedy is: %s", next.Command)
			} else if next.Effect != "look" {
				first = next.Command
				break
			}
		}
		if !strings.Contains(first, "NEW-ADDRESS") {
			return fmt.Sprintf("it is %q", first)
		}
		return ""
	})
	command := strings.Replace(first, "NEW-ADDRESS", host.Address, 1) + " --jump=none" // ~/.ssh/config may name one
	logf(s.t, "$ %s\n%s", command, s.mustShell("exec 2>&1; "+command))
}
