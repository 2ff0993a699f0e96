// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"crypto/tls"
	"io"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

const endpointURL = "https://" + virtualIP + ":6443"

func newClient(keep bool, timeout time.Duration) *http.Client {
	return &http.Client{Timeout: timeout, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: !keep, ForceAttemptHTTP2: keep,
	}}
}

// ask returns the name of the control plane that answers.
func ask(client *http.Client) (string, error) {
	response, err := client.Get(endpointURL)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	name, err := io.ReadAll(response.Body)
	return string(name), err
}

// measure sends ten requests a second during a change, and returns the failures. Package endpoint limits the gaps, in simulated time.
func measure(t *testing.T, what string, client *http.Client, change func()) (failures []error) {
	t.Helper()
	var mutex sync.Mutex
	var requests sync.WaitGroup
	last, gap, done := time.Now(), time.Duration(0), make(chan struct{})
	request := func() {
		_, err := ask(client)
		mutex.Lock()
		defer mutex.Unlock()
		if err != nil {
			failures = append(failures, err)
		} else {
			last, gap = time.Now(), max(gap, time.Since(last))
		}
	}
	request()
	requests.Go(func() {
		for ticks := time.Tick(100 * time.Millisecond); ; {
			select {
			case <-ticks:
				requests.Go(request)
			case <-done:
				return
			}
		}
	})
	change()
	close(done)
	request()
	requests.Wait()
	t.Logf("%s: longest gap %.2f s, %d failures", what, gap.Seconds(), len(failures))
	return failures
}

func TestNetnsHolderFails(t *testing.T) {
	if !isolated(t) {
		return
	}
	current, others := holder(t, newControlPlanes(t, 3))
	if route := current.shell("ip route get 192.0.2.200"); strings.Contains(route, virtualIP) {
		t.Errorf("the virtual IP is a source address: %s", route)
	}
	measure(t, "the API server dies", newClient(false, time.Second), func() {
		kill(current.api)
		current, others = holder(t, append(others, current))
	})
	measure(t, "the holder dies", newClient(false, time.Second), func() {
		shell(t, "ip link set "+current.name+" nomaster")
		kill(current.agent)
		holder(t, others)
	})
	eventually(t, "the dead agent's address expires", func() bool { return !current.holds() })
}

func TestNetnsPartition(t *testing.T) {
	if !isolated(t) {
		return
	}
	all := newControlPlanes(t, 3)
	first, others := holder(t, all)
	shell(t, "ip link set "+first.name+" nomaster")
	if holder(t, others); !first.holds() {
		t.Fatal("the partition has not produced two holders")
	}
	var current *controlPlane
	measure(t, "the partition heals", newClient(false, time.Second), func() {
		shell(t, "ip link set "+first.name+" master br0")
		current, _ = holder(t, all)
	})
	measure(t, "the address is removed", newClient(false, time.Second), func() {
		current.shell("ip address del " + virtualIP + "/32 dev eth0")
		eventually(t, "the address comes back", current.holds)
	})
	measure(t, "all links go down and up", newClient(false, time.Second), func() {
		for _, one := range all {
			one.shell("ip link set eth0 down")
		}
		eventually(t, "the holder gives the address up", func() bool { return !current.holds() })
		for _, one := range all {
			one.shell("ip link set eth0 up")
		}
		current, _ = holder(t, all)
	})
	measure(t, "the user stops the service", newClient(false, time.Second), func() {
		current.must(current.agent.Process.Signal(syscall.SIGTERM))
		if current.must(current.agent.Wait()); current.holds() {
			t.Error("the stopped agent has left the address")
		}
		holder(t, all)
	})
}

func TestNetnsForeignMachine(t *testing.T) {
	if !isolated(t) {
		return
	}
	all := newControlPlanes(t, 1)
	c := all[0]
	kill(c.agent)
	shell(t, "ip address add "+virtualIP+"/32 dev br0")
	c.shell("ip address replace " + virtualIP + "/32 dev eth0 valid_lft 100 preferred_lft 100") // of an earlier run
	c.agent = c.start("endpoint")
	eventually(t, "the log names the machine", func() bool { return strings.Contains(c.tree.Text("/log"), "02:00:00:00:00:ff uses "+virtualIP) })
	if c.holds() {
		t.Error("the control plane also has the address")
	}
	shell(t, "ip address del "+virtualIP+"/32 dev br0")
	// The agent would wait for an hour, so the remedy includes its restart.
	kill(c.agent)
	c.start("endpoint")
	holder(t, all)
}

func TestNetnsHandover(t *testing.T) {
	if !isolated(t) {
		return
	}
	first, others := holder(t, newControlPlanes(t, 3))
	kept := newClient(true, 30*time.Second)
	watch, err := kept.Get(endpointURL + "/watch")
	first.must(err)
	defer watch.Body.Close()
	var keptFailures []error
	failures := measure(t, "new connections", newClient(false, 30*time.Second), func() {
		keptFailures = measure(t, "one connection", kept, func() { first.must(first.start("handover").Wait()) })
	})
	if len(failures)+len(keptFailures) > 0 || watch.ProtoMajor != 2 {
		t.Errorf("requests failed over new connections: %v, and over one with %s: %v", failures, watch.Proto, keptFailures)
	}
	if _, err := io.ReadAll(watch.Body); err != nil && strings.Contains(err.Error(), "Timeout") {
		t.Errorf("the watch hangs: %v", err)
	}
	first.must(first.start("endpoint").Wait()) // as after a reboot
	expectRetired(first)
	holder(t, others)
}

func expectRetired(c *controlPlane) {
	c.t.Helper()
	tables := c.shell("sh -c '! command -v nft >/dev/null || nft list ruleset'")
	serves := process{pid: c.api.Process.Pid}.link("exe") != ""
	if c.holds() || serves || c.tree.Exists(apiServerManifest) || tables != "" || !c.tree.Exists(doneFolder+"/handover") {
		c.t.Errorf("%s still has the address, the API server, its manifest or a table, or has no marker: %s", c.name, tables)
	}
}

func TestNetnsHandoverIsKilled(t *testing.T) {
	if !isolated(t) {
		return
	}
	first, others := holder(t, newControlPlanes(t, 2))
	// The frozen server keeps the handover in the phase in which it drops new connections.
	first.must(first.api.Process.Signal(syscall.SIGSTOP))
	job := first.start("handover")
	eventually(t, "SIGTERM is pending", func() bool { return strings.HasSuffix(process{pid: first.api.Process.Pid}.status("ShdPnd"), "4000") })
	kill(job)
	first.must(first.start("handover").Wait())
	expectRetired(first)
	holder(t, others)
}
