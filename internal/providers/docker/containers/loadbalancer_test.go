// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"net/netip"
	"strings"
	"testing"
	"time"
)

func TestHAProxyAlerts(t *testing.T) {
	const said = `[NOTICE]   (88) : haproxy version is 2.6.12
[ALERT]    (88) : config : parsing [/usr/local/etc/haproxy/haproxy.cfg.next:3]: unknown keyword 'x' in 'global' section
[ALERT]    (88) : config : Error(s) found in configuration file : /usr/local/etc/haproxy/haproxy.cfg.next
[ALERT]    (88) : config : Fatal errors found in configuration.
`
	if got, want := haproxyAlerts(said), "config : parsing [line 3]: unknown keyword 'x' in 'global' section"; got != want {
		t.Errorf("alerts are %q, want %q", got, want)
	}
	if got := haproxyAlerts("something else\n"); got != "something else" {
		t.Errorf("without alerts it is %q", got)
	}
}

// The result becomes false once the load balancer has loaded a configuration without the machine and had time to
// apply it.
func TestRoutesTo(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	machine, err := c.CreateMachine(t.Context(), testSpec("one"))
	if err != nil {
		t.Fatal(err)
	}
	expect := func(when string, want bool) {
		t.Helper()
		if got, err := c.RoutesTo(t.Context(), demo, machine.Address); err != nil || got != want {
			t.Errorf("%s the load balancer routes there: %t, %v", when, got, err)
		}
	}
	config := func(backup bool) string {
		text, err := HAProxyConfig([]Backend{{Name: "one", Address: machine.Address.String(), Backup: backup}, {Name: "two", Address: "172.18.0.9"}})
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	if _, err := c.RoutesTo(t.Context(), demo, machine.Address); !errorIs[*NotRunningError](err) {
		t.Errorf("without a load balancer: %v", err)
	}
	balancer := mustCreateLoadBalancer(t, c, LoadBalancerSpec{Config: config(false)})
	// passed backdates the last reload and returns to a new process.
	passed := func() {
		files := engine.containers[balancer.ID].Files
		was := parseLoadedConfig(files[digestPath])
		files[digestPath] = loadedConfig{Digest: was.Digest, At: was.At.Add(-time.Minute)}.String()
		c = engine.client(Options{})
	}
	passed()
	expect("as one of two", true)
	if err := c.UpdateLoadBalancer(t.Context(), demo, config(true)); err != nil {
		t.Fatal(err)
	}
	expect("right after it has become a backup", true)
	passed()
	expect("a minute later", false)
	engine.containers[balancer.ID].Files[digestPath] = "" // as after an interrupted update
	c = engine.client(Options{})
	expect("while the loaded configuration is unknown", true)
}

var demo = Key{Namespace: "default", Name: "demo"}

func mustCreateLoadBalancer(t *testing.T, c *Client, spec LoadBalancerSpec) LoadBalancer {
	t.Helper()
	spec.Cluster, spec.OwnerUID, spec.Image = demo, "u", testImage
	balancer, err := c.CreateLoadBalancer(t.Context(), spec)
	if err != nil {
		t.Fatal(err)
	}
	return balancer
}

// An update interrupted between writing the configuration and the reload must not pass as loaded.
func TestInterruptedConfigUpdate(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	balancer := mustCreateLoadBalancer(t, c, LoadBalancerSpec{Config: "A"})
	if balancer.ConfigDigest != ConfigDigest("A") {
		t.Fatalf("load balancer is %+v", balancer)
	}
	engine.fail = func(call string) (int, string) {
		if strings.HasSuffix(call, "/kill") {
			return 500, "gone"
		}
		return 0, ""
	}
	if err := c.UpdateLoadBalancer(t.Context(), demo, "B"); err == nil {
		t.Fatal("the update succeeded")
	}
	engine.fail = nil
	seen, err := c.LoadBalancer(t.Context(), demo)
	if err != nil || engine.containers[seen.ID].Files[configPath] != "B" || seen.ConfigDigest != "" {
		t.Errorf("the file is %q, loaded is %q, %v", engine.containers[seen.ID].Files[configPath], seen.ConfigDigest, err)
	}
	if err := c.UpdateLoadBalancer(t.Context(), demo, "A"); err != nil || engine.containers[seen.ID].Files[configPath] != "A" {
		t.Errorf("after reverting the update the file is %q, %v", engine.containers[seen.ID].Files[configPath], err)
	}
}

// The digest is read once per process and only while the load balancer runs. After a read error it can still be
// deleted.
func TestUnreadableConfigDigest(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	balancer := mustCreateLoadBalancer(t, c, LoadBalancerSpec{Config: "A"})
	before := engine.countCalls("/archive")
	if seen, err := c.LoadBalancer(t.Context(), demo); err != nil || seen.ConfigDigest != ConfigDigest("A") || engine.countCalls("/archive") != before {
		t.Errorf("load balancer is %+v, %v after %d more reads", seen, err, engine.countCalls("/archive")-before)
	}
	c = engine.client(Options{}) // as after a restart
	engine.fail = func(call string) (int, string) {
		if strings.HasSuffix(call, "/archive") {
			return 500, "input/output error"
		}
		return 0, ""
	}
	if seen, err := c.LoadBalancer(t.Context(), demo); err != nil || !seen.Running() || seen.ConfigDigest != "" {
		t.Errorf("load balancer is %+v, %v", seen, err)
	}
	engine.containers[balancer.ID].State = "exited"
	reads := engine.countCalls("/archive")
	if seen, err := c.LoadBalancer(t.Context(), demo); err != nil || seen.State != StateExited || engine.countCalls("/archive") != reads {
		t.Errorf("load balancer is %+v, %v after %d more reads", seen, err, engine.countCalls("/archive")-reads)
	}
	if err := c.DeleteLoadBalancer(t.Context(), demo, "u"); err != nil || len(engine.containers) > 0 {
		t.Errorf("remaining containers are %v, %v", engine.containers, err)
	}
}

// The process that has created the container may be killed at once, so another one must see the conflict.
func TestTwoProcessesReserveOneAddress(t *testing.T) {
	reserve := LoadBalancerSpec{Cluster: demo, OwnerUID: "u", Image: testImage, ReserveOnly: true}
	alone, err := newFakeEngine(t).client(Options{}).CreateLoadBalancer(t.Context(), reserve)
	if err != nil || !alone.NeverStarted() || alone.MustMove {
		t.Fatalf("without a conflict: %+v, %v", alone, err)
	}
	for _, endpoint := range []netip.Addr{{}, alone.Address} {
		engine := newFakeEngine(t)
		engine.reserveMeanwhile(alone.Address)
		if _, err := engine.client(Options{}).CreateLoadBalancer(t.Context(), reserve); err != nil {
			t.Fatal(err)
		}
		next := engine.client(Options{})
		if seen, err := next.LoadBalancer(t.Context(), demo); err != nil || !seen.MustMove {
			t.Errorf("both have the address: %+v, %v", seen, err)
		}
		if got := mustCreateLoadBalancer(t, next, LoadBalancerSpec{Address: endpoint}); !got.Running() || got.Address == alone.Address != endpoint.IsValid() {
			t.Errorf("with the endpoint %s, it is %s at %s", endpoint, got.State, got.Address)
		}
	}
}

func TestLoadBalancerAddress(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	free := mustCreateLoadBalancer(t, c, LoadBalancerSpec{})
	again := func(address string) (LoadBalancer, error) {
		if err := c.DeleteLoadBalancer(t.Context(), demo, "u"); err != nil {
			t.Fatal(err)
		}
		return c.CreateLoadBalancer(t.Context(), LoadBalancerSpec{Cluster: demo, OwnerUID: "u", Image: testImage, Address: netip.MustParseAddr(address)})
	}
	if balancer, err := again("172.18.7.7"); err != nil || balancer.Address.String() != "172.18.7.7" || balancer.Subnet.String() != "172.18.0.0/16" {
		t.Errorf("with an endpoint on the network the load balancer is %+v, %v", balancer, err)
	}
	for _, elsewhere := range []string{"192.0.2.1", "fd00::1"} { // set by the user
		if balancer, err := again(elsewhere); err != nil || balancer.Address != free.Address {
			t.Errorf("with endpoint %s it has address %s, %v", elsewhere, balancer.Address, err)
		}
	}
	// A stopped machine keeps its address.
	machine, err := c.CreateMachine(t.Context(), testSpec("m"))
	if err != nil {
		t.Fatal(err)
	}
	engine.containers[machine.ID].State = "exited"
	var taken *EndpointTakenError
	if _, err := again(machine.Address.String()); !errors.As(err, &taken) || !strings.Contains(err.Error(), machine.Name) || !strings.Contains(err.Error(), machine.Address.String()) {
		t.Errorf("with an address in use: %v", err)
	}
	for _, kept := range []string{"172.18.0.0", "172.18.255.255", "172.18.255.254"} {
		if _, err := again(kept); !errors.As(err, &taken) {
			t.Errorf("address %s is assigned to a container: %v", kept, err)
		}
	}
	if len(engine.containers) != 1 {
		t.Errorf("failed creations left %v", engine.containers)
	}
}
