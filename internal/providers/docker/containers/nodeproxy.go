// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/moby/moby/client"
	"golang.org/x/net/http/httpproxy"

	"github.com/slipway-project/slipway/internal/system/proxies"
)

// Files that configure the proxies of containerd, which works in all node images. The address of a proxy can contain a
// password, so the variables are in a file that only root can read. All users can read the container's environment, and the
// settings of a unit with "systemctl show".
const (
	nodeProxyPath          = "/etc/systemd/system/containerd.service.d/20-slipway-proxy.conf"
	nodeProxyVariablesPath = "/etc/systemd/system/containerd.service.d/20-slipway-proxy.env"
	nodeProxyUnit          = "# Written by slipway.\n[Service]\nEnvironmentFile=" + nodeProxyVariablesPath + "\n"
)

// writeNodeProxy lets containerd pull images through the proxies in the variables of this process. Other programs of the node
// connect to the cluster only. The node keeps these proxies, so that a changed variable affects no existing machine.
func (c *Client) writeNodeProxy(ctx context.Context, id string, spec MachineSpec) error {
	variables := httpproxy.FromEnvironment()
	if variables.HTTPProxy == "" && variables.HTTPSProxy == "" {
		return nil
	}
	ownNetwork, err := c.Network(ctx)
	if err != nil {
		return err
	}
	names, err := c.containerNames(ctx, ownNetwork.Name)
	if err != nil {
		return err
	}
	direct := slices.Concat([]string{ownNetwork.Subnet.String()}, spec.NoProxy, names)
	content, notes := nodeProxyVariables(*variables, ownNetwork.Gateway, direct)
	for _, note := range notes {
		if _, logged := c.loggedProxyNotes.LoadOrStore(note, true); !logged {
			c.log.Info(note)
		}
	}
	if err := c.writeFile(ctx, id, nodeProxyVariablesPath, 0o600, []byte(content)); err != nil {
		return err
	}
	return c.writeFile(ctx, id, nodeProxyPath, 0o644, []byte(nodeProxyUnit))
}

// containerNames returns the sorted names of all containers on a network: machines, load balancers, and containers of the
// user, such as a registry.
func (c *Client) containerNames(ctx context.Context, network string) ([]string, error) {
	list, err := c.api.ContainerList(ctx, client.ContainerListOptions{All: true, Filters: client.Filters{}.Add("network", network)})
	if err != nil {
		return nil, fmt.Errorf("list containers on network %s: %w", network, err)
	}
	var names []string
	for _, item := range list.Items {
		names = append(names, containerName(item))
	}
	slices.Sort(names)
	return names, nil
}

// nodeProxyVariables returns the variables in the format of systemd's EnvironmentFile. gateway is the host's address on the network of the nodes, and
// direct lists addresses that need no proxy. The notes name variables that do not apply unchanged, without passwords.
func nodeProxyVariables(variables httpproxy.Config, gateway netip.Addr, direct []string) (content string, notes []string) {
	lines := []string{"# Written by slipway."}
	set := func(name, value string) {
		escaped := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "`", "\\`", `$`, `\$`, "\n", "").Replace(value)
		lines = append(lines, fmt.Sprintf(`%s="%s"`, name, escaped))
	}
	for _, variable := range [][2]string{{"HTTP_PROXY", variables.HTTPProxy}, {"HTTPS_PROXY", variables.HTTPSProxy}} {
		name, value := variable[0], variable[1]
		if value == "" {
			continue
		}
		if !strings.Contains(value, "://") {
			value = "http://" + value // as all programs read these variables
		}
		proxy, err := proxies.Parse(value)
		if err != nil {
			notes = append(notes, fmt.Sprintf("New nodes pull images without %s: its value is %s. Correct it and restart slipway", name, err))
			continue
		}
		if isLoopback(proxy.Hostname()) && gateway.IsValid() {
			from := proxy.Host
			proxy = withHost(proxy, gateway)
			notes = append(notes, fmt.Sprintf("New nodes cannot reach the proxy in %s at %s, which is an address of this host only. They use %s, where the proxy must listen too", name, from, proxy.Host))
		}
		set(name, proxy.String())
	}
	var noProxy []string
	for _, entry := range append(strings.Split(variables.NoProxy, ","), direct...) {
		entry = strings.TrimSpace(entry)
		if entry != "" && !slices.Contains(noProxy, entry) {
			noProxy = append(noProxy, entry)
		}
	}
	set("NO_PROXY", strings.Join(noProxy, ","))
	return strings.Join(lines, "\n") + "\n", notes
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.Unmap().IsLoopback()
}

func withHost(address *url.URL, host netip.Addr) *url.URL {
	changed := *address
	changed.Host = host.String()
	if port := address.Port(); port != "" {
		changed.Host = net.JoinHostPort(host.String(), port)
	}
	return &changed
}
