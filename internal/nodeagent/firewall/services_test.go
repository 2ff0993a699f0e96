// SPDX-License-Identifier: Apache-2.0

package firewall

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"testing"
	"time"
)

func TestRestrictionsOfServices(t *testing.T) {
	const (
		ports  = `"ports": [{"protocol": "TCP", "port": 80, "nodePort": 30080}, {"protocol": "TCP", "port": 22}], "healthCheckNodePort": 32000`
		office = `"spec": {"loadBalancerSourceRanges": [" 192.0.2.9/24 "], ` + ports + `}`
		older  = `"metadata": {"annotations": {"` + rangesAnnotation + `": "198.51.100.1/32, 2001:db8::/64"}}, `
		held   = `, "status": {"conditions": [{"type": "slipway.dev/HoldsPorts", "message": "80/TCP 22/UDP"}, {"type": "slipway.dev/Served", "status": "%s"}]}`
		onNode = "[{TCP 30080} {TCP 32000}] "
	)
	for name, test := range map[string]struct {
		fields string
		on     bool
		want   string
	}{
		"a new one":               {office, true, onNode + "[192.0.2.0/24]"},
		"a served one":            {office + fmt.Sprintf(held, "True"), true, "[{TCP 80} {TCP 30080} {TCP 32000}] [192.0.2.0/24]"},
		"a refused one":           {office + fmt.Sprintf(held, "False"), true, onNode + "[192.0.2.0/24]"},
		"the annotation":          {older + `"spec": {` + ports + `}`, true, onNode + "[198.51.100.1/32 2001:db8::/64]"},
		"the field wins":          {older + office, true, onNode + "[192.0.2.0/24]"},
		"no ranges":               {`"spec": {` + ports + `}`, true, "[] []"},
		"everybody":               {`"spec": {"loadBalancerSourceRanges": ["0.0.0.0/0"], ` + ports + `}`, true, "[] []"},
		"an invalid range":        {`"spec": {"loadBalancerSourceRanges": ["office"], ` + ports + `}`, true, onNode + "[]"},
		"a class":                 {older + `"spec": {"loadBalancerClass": "x", ` + ports + `}`, true, "[] []"},
		"another load balancer":   {office + `, "status": {"loadBalancer": {"ingress": [{"ip": "10.0.0.200"}]}}`, true, "[] []"},
		"new, after the setting":  {office, false, "[] []"},
		"ours, after the setting": {office + fmt.Sprintf(held, "False"), false, onNode + "[192.0.2.0/24]"},
	} {
		var s service
		err := json.Unmarshal([]byte("{"+test.fields+"}"), &s)
		if r := s.restriction(test.on); err != nil || fmt.Sprint(r.Ports, r.Clients) != test.want {
			t.Errorf("%s: got %v, %v", name, r, err)
		}
	}
}

func TestLostPortStaysClosedUntilTheProxyHasFollowed(t *testing.T) {
	recent, now := recentPorts{}, time.Now()
	recent.extend([]restriction{{Service: "a", Ports: []port{{"TCP", 1}, {"TCP", 2}}}}, now)
	next := []restriction{{Service: "b", Ports: []port{{"TCP", 2}}}}
	if got := recent.extend(next, now.Add(time.Second)); len(got) != 2 || fmt.Sprint(got[1].Ports) != "[{TCP 1}]" {
		t.Errorf("at first: %v", got)
	}
	if got := recent.extend(next, now.Add(time.Minute)); len(got) != 1 {
		t.Errorf("later: %v", got)
	}
}

func TestIntervals(t *testing.T) {
	var ranges []netip.Prefix
	for _, text := range []string{"10.0.1.0/24", "10.0.0.5/32", "10.0.0.0/24", "::/0", "10.0.0.0/25", "255.0.0.0/8", "255.1.0.0/16", "10.0.3.1/32"} {
		ranges = append(ranges, netip.MustParsePrefix(text))
	}
	got := ""
	for _, element := range intervals(ranges, 4) {
		got += fmt.Sprintf("%d %t ", element.Key, element.IntervalEnd)
	}
	if want := "[10 0 0 0] false [10 0 2 0] true [10 0 3 1] false [10 0 3 2] true [255 0 0 0] false "; got != want {
		t.Errorf("got %s", got)
	}
}
