// SPDX-License-Identifier: Apache-2.0

package heal

import (
	"encoding/base64"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
)

// etcdHost is a network namespace with one routed address and a real etcd.
type etcdHost struct {
	heal
	t                        *testing.T
	name, namespace, address string
	router                   string
	etcd                     *exec.Cmd
}

// TestMain runs a function of the agent in the namespace of a host, with all its threads.
func TestMain(m *testing.M) {
	root := os.Getenv("SLIPWAY_TEST_HOST")
	if root == "" {
		os.Exit(m.Run())
	}
	h, arguments := heal{&node.Node{System: idle{}}}, os.Args[2:]
	h.Tree.Root = root
	switch key := base64.StdEncoding.EncodeToString([]byte(arguments[0])); os.Args[1] {
	case "announce":
		wanted := protocol.Address{Node: netip.MustParseAddr(arguments[0])}
		for _, address := range arguments[1:] {
			wanted.ControlPlanes = append(wanted.ControlPlanes, netip.MustParseAddr(address))
		}
		h.Fail(h.announceMember(wanted))
		if h.OK() {
			h.Fail(redirectPeers(wanted.Node, nil))
		}
	case "put":
		h.Fail(h.call(callTimeout, "kv/put", request{"key": key}, nil))
	case "get":
		var answer struct{ Count string }
		h.Fail(h.call(callTimeout, "kv/range", request{"key": key}, &answer))
		if answer.Count != "1" {
			h.Failf("it is lost")
		}
	case "members":
		var found protocol.EtcdMember
		h.Fail(h.readMembers(&found))
		for _, member := range found.Members {
			if !slices.Contains(arguments, member.Name+"="+member.PeerURLs[0]) {
				h.Failf("the list is %v", found.Members)
			}
		}
	}
	if !h.OK() {
		fmt.Print(h.Err)
	}
}

func (e *etcdHost) shell(script string) {
	e.t.Helper()
	if output, err := exec.Command("sh", "-ec", script, "sh", e.router, e.namespace, e.name, e.address).CombinedOutput(); err != nil {
		e.t.Fatalf("%s: %v\n%s", script, err, output)
	}
}

func (e *etcdHost) agent(arguments ...string) (problem string) {
	command := exec.Command("ip", append([]string{"netns", "exec", e.namespace, os.Args[0]}, arguments...)...)
	command.Env = append(os.Environ(), "SLIPWAY_TEST_HOST="+e.Tree.Root)
	output, err := command.CombinedOutput()
	if err != nil {
		e.t.Fatalf("%v: %s", err, output)
	}
	return string(output)
}

func (e *etcdHost) until(arguments ...string) {
	e.t.Helper()
	for deadline := time.Now().Add(2 * time.Minute); ; time.Sleep(200 * time.Millisecond) {
		if problem := e.agent(arguments...); problem == "" {
			return
		} else if time.Now().After(deadline) {
			e.t.Fatalf("%s on %s: %s", arguments, e.name, problem)
		}
	}
}

// boot stands for the provider and the kubelet.
func (e *etcdHost) boot(program string) {
	e.shell(`ip -n $2 -4 address flush eth0; ip -n $2 address add $4/32 dev eth0; ip -n $2 route replace default via 192.0.2.254 dev eth0 onlink
ip -n $1 route replace $4/32 dev $3; ip -n $1 neigh flush all`)
	arguments := []string{"netns", "exec", e.namespace, program}
	for _, flag := range e.Pod(etcdManifest).Main().Command {
		arguments = append(arguments, strings.Replace(flag, "=/", "="+e.Tree.Root+"/", 1))
	}
	e.etcd = exec.Command("ip", arguments...)
	if err := e.etcd.Start(); err != nil {
		e.t.Fatal(err)
	}
}

func (e *etcdHost) kill() { _, _ = e.etcd.Process.Kill(), e.etcd.Wait() }

func startEtcdHosts(t *testing.T, program string, count int) (all []*etcdHost) {
	authority, router := newAuthority(t), fmt.Sprint("slipway-", os.Getpid(), "-", count)
	var members []string
	for i := range count {
		name := fmt.Sprint("server-", i+1)
		all = append(all, &etcdHost{t: t, name: name, router: router, namespace: router + name, address: fmt.Sprint("192.0.2.", i+1)})
		members = append(members, name+"=https://"+all[i].address+":2380")
	}
	all[0].shell(`ip netns add $1; ip -n $1 link set lo up; ip -n $1 address add 192.0.2.254/32 dev lo
ip netns exec $1 sh -c 'echo 1 >/proc/sys/net/ipv4/ip_forward'`)
	t.Cleanup(func() { all[0].shell("ip netns delete $1") })
	for _, e := range all {
		e.heal = newControlPlane(t, authority, e.name, e.address, strings.Join(members, ","))
		e.shell(`ip netns add $2; ip -n $1 link add name $3 up type veth peer eth0 netns $2; ip -n $2 link set eth0 up; ip -n $2 link set lo up`)
		t.Cleanup(func() { e.shell("ip netns delete $2") })
		e.boot(program)
		t.Cleanup(e.kill)
	}
	return all
}

// Each round kills the members that move just after an acknowledged write. The router has no way to an address that has been given up.
func TestEtcdFollowsNewAddresses(t *testing.T) {
	binaries := os.Getenv("SLIPWAY_TEST_BINARIES")
	if os.Getenv("SLIPWAY_TEST_NETNS") != "1" || binaries == "" {
		t.Skip("SLIPWAY_TEST_NETNS=1 or SLIPWAY_TEST_BINARIES is not set: the test runs etcd in namespaces and needs root")
	}
	program := filepath.Join(binaries, "etcd")
	for _, rounds := range [][]string{{"11", "1"}, {"11 2 3", "21 22 23", "22 21 23", "21 23 22", "23 22 21"}} {
		all := startEtcdHosts(t, program, len(strings.Fields(rounds[0])))
		for i, round := range rounds {
			all[0].until("put", round)
			began := time.Now()
			moveEtcdHosts(t, program, all, strings.Fields(round))
			list := []string{"members"}
			for _, e := range all {
				list = append(list, e.name+"=https://"+e.address+":2380")
			}
			for _, e := range all {
				e.until(list...)
				for _, key := range rounds[:i+1] {
					e.until("get", key)
				}
			}
			t.Logf("%s: %s", round, time.Since(began).Round(time.Second))
		}
	}
}

func moveEtcdHosts(t *testing.T, program string, all []*etcdHost, lastBytes []string) {
	var moving []*etcdHost
	var addresses []string
	for i, e := range all {
		addresses = append(addresses, "192.0.2."+lastBytes[i])
		if addresses[i] != e.address {
			e.kill()
			e.shell("ip -n $1 route delete $4/32")
			moving, e.address = append(moving, e), addresses[i]
		}
	}
	for _, e := range moving {
		if err := applyAddress(e.heal, e.address, ""); err != nil {
			t.Fatal(err)
		}
		e.boot(program)
	}
	for deadline, last := time.Now().Add(3*time.Minute), ""; len(moving) > 0; time.Sleep(200 * time.Millisecond) {
		moving = slices.DeleteFunc(moving, func(e *etcdHost) bool {
			last = e.agent(append([]string{"announce", e.address}, addresses...)...)
			if last == "" {
				e.Remove(protocol.AddressFolder)
			}
			return last == ""
		})
		if time.Now().After(deadline) {
			t.Fatalf("%s: %s", lastBytes, last)
		}
	}
}
