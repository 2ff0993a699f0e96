// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func TestWarningsOfHosts(t *testing.T) {
	const volume = `Machine/a @slipway.dev/local-volumes {"volumes":[{"name":"v","claim":"shop/db"}]}`
	fills := func(machine string) string {
		return "HostMachine/" + machine + " DiskSpaceAvailable False VolumeDiskFills Host " + machine
	}
	available := "Machine/b Available True Available"
	for commands, changes := range map[string][]string{
		`^..slipway volume move shop/db --cluster demo --allow-outage cure`: {volume, available, fills("a")},
		`^..slipway host check server-a look. .slipway host check server-b`: {volume, available, fills("a"), fills("b"), fills("c")},
		`^..slipway host check server-a look.]`:                             {volume, available, "HostMachine/a DiskSpaceAvailable False DiskFills Host a"},
		`^..slipway repair machine a cure`:                                  {"HostMachine/a InstallationUnedited False Edited Host a"},
	} {
		v := threeHosts(t, changes...)
		v.expectTrouble(diagnosis.Warning)
		if why := v.why(); !regexp.MustCompile(commands).MatchString(fmt.Sprint(why.Commands)) || !why.Ready {
			t.Errorf("with %q, the commands are %v", changes, why.Commands)
		}
		tree, _ := v.fleet.Tree(v.key)
		if problems := diagnosis.Problems(tree); len(problems) > 0 {
			t.Errorf("with %q, a wait lasts for %v", changes, problems)
		}
	}
}
