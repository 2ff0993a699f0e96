// SPDX-License-Identifier: Apache-2.0

package testhosts

import (
	_ "embed"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/slipway-project/slipway/test/debianimage"
)

//go:embed equip
var equipScript string

// System lists the programs that run on a host, and "debian-13". Without any, the host is a bare Debian 12.
type System []string

// DrawSystems returns systems with firewalls. The first three differ, and have each choice among them.
func DrawSystems(seed uint64, count int) []System {
	random, systems := rand.New(rand.NewPCG(seed, 1)), make([]System, count)
	odd := random.Perm(3)
	for at, choices := range [][2]string{{"debian-12", "debian-13"}, {"ufw", "firewalld"}, {"networkd", "NetworkManager"}, {"", "needrestart"}} {
		usual := random.IntN(2)
		for i := range systems {
			choice := choices[usual]
			if i == odd[at%3] || i >= 3 && random.IntN(2) == 0 {
				choice = choices[1-usual]
			}
			systems[i] = append(systems[i], strings.Fields(choice)...)
		}
	}
	first := slices.IndexFunc(systems, func(s System) bool { return s[0] == "debian-13" }) // Debian 12 has no sudo-rs
	systems[first] = append(systems[first], "sudo-rs")
	return systems
}

// image has all programs, of which equipScript starts some.
func (s System) image() debianimage.Image {
	const packages = "--include=ufw,firewalld,network-manager,systemd-resolved,needrestart"
	switch {
	case len(s) == 0:
		return server
	case slices.Contains(s, "debian-13"):
		return debianimage.Image{Name: "host-13", Suite: "trixie", Options: slices.Concat(server.Options, []string{packages + ",sudo-rs"})}
	}
	return debianimage.Image{Name: "host-12", Options: slices.Concat(server.Options, []string{packages})}
}
