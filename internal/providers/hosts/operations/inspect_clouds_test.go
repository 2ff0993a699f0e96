// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"slices"
	"strings"
	"testing"
	"time"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/hosts"
)

// A Droplet has an anchor address on its public interface, which sorts first and which no other Droplet reaches.
func TestPrivateNetworkOfDroplets(t *testing.T) {
	var all []hostsv1.Host
	var facts hosts.Facts
	for _, number := range []string{"5", "6"} {
		var err error
		facts, err = factsOf(report{
			"firmware": {"DigitalOcean", "Droplet"}, "connection": {"192.0.2.1 50000 203.0.113." + number + " 22"},
			"address": {"10.20.0." + number, "10.114.0." + number, "203.0.113." + number},
			"route": {
				"eth0 00000000 017100CB 0003 0 0 0 00000000", "eth0 0000140A 00000000 0001 0 0 0 0000FFFF",
				"eth1 0000720A 00000000 0001 0 0 0 00F0FFFF", "eth0 007000CB 00000000 0001 0 0 0 00F0FFFF",
			},
		}, "", time.Now(), time.Now())
		if err != nil || facts.System.Cloud != "DigitalOcean" {
			t.Fatalf("%+v, %v", facts.System, err)
		}
		host := hostsv1.Host{Status: hostsv1.HostStatus{System: facts.System}}
		host.Name = number
		all = append(all, host)
	}
	found := hosts.CheckFree(&all[1], facts, all)
	if !slices.ContainsFunc(found, func(f hostsv1.Finding) bool { return strings.Contains(f.Remedy, "--node-address 10.114.0.6") }) {
		t.Errorf("no finding has the address of the VPC: %+v", found)
	}
}

func TestCloudInTheFirmware(t *testing.T) {
	for want, r := range map[string]report{
		"Amazon EC2": {"firmware": {"Xen", "HVM domU", "4.11.amazon"}},
		"Azure":      {"firmware": {"Microsoft Corporation", "Virtual Machine", "7783-7084-3265-9085-8269-3286-77"}},
		"OpenStack":  {"firmware": {"RDO", "OpenStack Compute"}},
		"":           {"firmware": {"Microsoft Corporation", "Virtual Machine"}},
	} {
		if got := systemOf(r).Cloud; got != want {
			t.Errorf("%q is %q; want %q", r["firmware"], got, want)
		}
		if r["container"] = []string{""}; systemOf(r).Cloud != "" {
			t.Errorf("a container on %q has the network of that cloud", want)
		}
	}
}
