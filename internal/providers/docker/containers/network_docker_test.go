// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"

	"github.com/moby/moby/client"
)

func TestNetworkInDocker(t *testing.T) {
	c := newTestClient(t)
	// A probe network left by a crash does not interfere.
	if _, err := c.api.NetworkCreate(t.Context(), c.NetworkName()+"-probe", client.NetworkCreateOptions{Labels: map[string]string{LabelManagementCluster: c.managementID, labelProbe: "true"}}); err != nil {
		t.Fatal(err)
	}
	// Two processes create the network concurrently.
	second := &Client{api: c.api, managementID: c.managementID, isolated: c.isolated, engine: c.engine}
	results := make(chan error, 2)
	for _, one := range []*Client{c, second} {
		go func() { _, err := ensureNetwork(t, one); results <- err }()
	}
	for range 2 {
		if err := <-results; err != nil && !errorIs[*SubnetError](err) && !isNotFound(err) {
			t.Errorf("concurrently: %v", err)
		}
	}
	network, err := ensureNetwork(t, c)
	if err != nil || !network.Exists {
		t.Fatalf("network is %+v, %v", network, err)
	}
	all, err := c.api.NetworkList(t.Context(), client.NetworkListOptions{Filters: c.ownLabel()})
	if err != nil || len(all.Items) != 1 {
		t.Errorf("networks are %+v, %v", all.Items, err)
	}
	one, two := mustCreateMachine(t, c, testSpec("one")), mustCreateMachine(t, c, testSpec("two"))
	if one.Address == two.Address {
		t.Errorf("both have %s", one.Address)
	}
	reach := func(address netip.Addr) int {
		result, err := c.Exec(t.Context(), one.Key, []string{"ping", "-c", "1", "-W", "5", address.String()}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return result.ExitCode
	}
	if reach(two.Address) != 0 || reach(network.Gateway) != 0 {
		t.Error("machines do not reach each other or the host")
	}
	if c.engine.Name == enginePodman {
		return // the rest tests isolation
	}
	result, err := c.Exec(t.Context(), one.Key, []string{"ip", "route"}, nil)
	if err != nil || !strings.Contains(string(result.Stdout), "default via "+lastHost(network.Subnet).String()) {
		t.Errorf("routes are %q, %v", result.Stdout, err)
	}
	if reach(netip.MustParseAddr("192.0.2.1")) == 0 {
		t.Error("the isolated network has a route out of the host")
	}
	open := &Client{api: c.api, managementID: c.managementID, engine: c.engine, timeouts: defaultTimeouts}
	var mode *NetworkIsolationError
	if _, err := ensureNetwork(t, open); !errors.As(err, &mode) || mode.Containers != 2 {
		t.Errorf("isolation changed while in use: %v", err)
	}
	for _, machine := range []Machine{one, two} {
		if err := c.DeleteMachine(t.Context(), machine.Key, machine.OwnerUID); err != nil {
			t.Fatal(err)
		}
	}
	network, err = ensureNetwork(t, open)
	if err != nil || network.Isolated {
		t.Errorf("isolation changed while unused: %+v, %v", network, err)
	}
}

func TestMissingImagesInDocker(t *testing.T) {
	c := newTestClient(t)
	spec := testSpec("image")
	spec.Image = NodeImage("v1.99.0")
	var missing *MissingImageError
	if _, err := c.CreateMachine(t.Context(), spec); !errors.As(err, &missing) || !strings.Contains(err.Error(), "slipway image build --kubernetes-version v1.99.0") {
		t.Errorf("error is %v", err)
	}
	// Nothing listens on this port, so the pull fails at once.
	spec.Image = "127.0.0.1:9/none/node:v1"
	if _, err := c.CreateMachine(t.Context(), spec); !errors.As(err, &missing) || missing.Cause == nil {
		t.Errorf("error is %v", err)
	} else {
		t.Log(err)
	}
	spec.Image = "No Such Image"
	if _, err := c.CreateMachine(t.Context(), spec); err == nil || !strings.Contains(err.Error(), "not a valid image name") {
		t.Errorf("error is %v", err)
	}
	if c.engine.Name == enginePodman {
		return // it creates missing mount sources
	}
	spec.Image = testImage
	spec.Mounts = []Mount{{HostPath: "/no/such/path", ContainerPath: "/x"}}
	if _, err := c.CreateMachine(t.Context(), spec); err == nil || !strings.Contains(err.Error(), "extraMounts") || !strings.Contains(err.Error(), "/no/such/path") {
		t.Errorf("error is %v", err)
	}
}

// The registry accepts connections and never answers. The client's own limit ends the pull, before any of the engine.
func TestPullTimeoutInDocker(t *testing.T) {
	t.Parallel()
	c := newTestClient(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	_, err = c.EnsureImage(t.Context(), fmt.Sprintf("%s/some/image:v1", listener.Addr()))
	if !errorIs[*MissingImageError](err) || !strings.Contains(err.Error(), "the registry does not answer") {
		t.Errorf("error is %v", err)
	}
}
