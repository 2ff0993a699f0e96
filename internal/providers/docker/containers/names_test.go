// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

func TestNames(t *testing.T) {
	long := strings.Repeat("a-very-long-name-", 5)
	tests := []struct {
		id     string
		key    Key
		name   string
		lb     string
		prefix string // expected prefix
	}{
		{id: "m1", key: Key{Namespace: "default", Name: "demo"}, prefix: "demo-"},
		{id: "m2", key: Key{Namespace: "default", Name: "demo"}, prefix: "demo-"},
		{id: "m1", key: Key{Namespace: "other", Name: "demo"}, prefix: "demo-"},
		{id: "m1", key: Key{Namespace: "default", Name: "demo-lb"}, prefix: "demo-lb-"},
		{id: "m1", key: Key{Namespace: "default", Name: "a.b"}, prefix: "a-b-"},
		{id: "m1", key: Key{Namespace: "default", Name: "a-b"}, prefix: "a-b-"},
		{id: "m1", key: Key{Namespace: "default", Name: long + "1"}, prefix: "a-very-long-name-a-very"},
		{id: "m1", key: Key{Namespace: "default", Name: long + "2"}, prefix: "a-very-long-name-a-very"},
		{id: "m1", key: Key{Namespace: "default", Name: strings.Repeat("x", 56)}, prefix: strings.Repeat("x", 56) + "-"},
		{id: "m1", key: Key{Namespace: "default", Name: "9"}, prefix: "9-"},
	}
	valid := regexp.MustCompile(`^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$`)
	seen := map[string]string{}
	for _, test := range tests {
		for kind, name := range map[string]string{"machine": MachineName(test.id, test.key), "load balancer": LoadBalancerName(test.id, test.key)} {
			of := fmt.Sprintf("%s %s of %s", kind, test.key, test.id)
			if !valid.MatchString(name) {
				t.Errorf("%s: %q is not a host name", of, name)
			}
			if kind == "machine" && !strings.HasPrefix(name, test.prefix) {
				t.Errorf("%s: %q does not begin with %q", of, name, test.prefix)
			}
			if other, double := seen[name]; double {
				t.Errorf("%s and %s have the same name %q", of, other, name)
			}
			seen[name] = of
		}
	}
	// These names identify existing nodes, so they must not change.
	for got, want := range map[string]string{
		MachineName("m1", Key{Namespace: "default", Name: "demo"}):             "demo-" + NamespaceHash("m1", "default"),
		LoadBalancerName("m1", Key{Namespace: "default", Name: "demo"}):        "demo-" + NamespaceHash("m1", "default") + "-lb",
		NamespaceHash("m1", "default"):                                         goldenNamespaceHash,
		NetworkName("m1"):                                                      goldenNetwork,
		MachineName("m1", Key{Namespace: "default", Name: "a.b"}):              goldenDotted,
		ProviderID(MachineName("m1", Key{Namespace: "default", Name: "demo"})): "docker:////demo-" + goldenNamespaceHash,
	} {
		if got != want {
			t.Errorf("name is %q, want %q", got, want)
		}
	}
}

// Names for management cluster "m1". A change here breaks existing clusters.
const (
	goldenNamespaceHash = "koquog"
	goldenNetwork       = "slipway-sadp7z"
	goldenDotted        = "a-b-3tmbqp-koquog"
)
