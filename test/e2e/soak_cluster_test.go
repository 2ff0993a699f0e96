// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"fmt"
	"net/netip"
	"strings"
)

// soakCluster has the operations that depend on how the administrator has created the cluster.
type soakCluster interface {
	create(kubernetesVersion string)
	// setWorkers changes between 0 and 1.
	setWorkers(count int)
	upgrade(from, to string)
	addCertificateName(name string)
	// changeSettings makes a change that restarts nothing.
	changeSettings()
}

// soakClusters are by the value of SLIPWAY_E2E_CREATE.
var soakClusters = map[string]func(*soak) soakCluster{
	"file":  func(s *soak) soakCluster { return &fromFile{s: s} },
	"flags": func(s *soak) soakCluster { return fromFlags{s} },
}

// fromFile makes each change by an edit of examples/production.yaml or examples/rented.yaml.
type fromFile struct {
	s    *soak
	file *clusterFile
	// lastAddress is the last one of the load balancer in the file.
	lastAddress netip.Addr
}

func (c *fromFile) create(kubernetesVersion string) {
	if c.s.rented {
		c.file = c.s.rentedFile(kubernetesVersion)
	} else {
		c.file, c.lastAddress = c.s.productionFile(kubernetesVersion), netip.MustParseAddr(c.s.network.SecondVirtualIP())
	}
	c.file.apply("--wait=9m")
}

func (c *fromFile) setWorkers(count int) {
	c.editWorkers(count)
	c.file.apply("--wait=9m")
}

func (c *fromFile) editWorkers(count int) {
	const without = "    controlPlane:\n"
	const with = "    workers:\n      machineDeployments:\n      - {class: worker, name: general, replicas: 1}\n" + without
	if count == 0 {
		c.file.replace(with, without)
	} else {
		c.file.replace(without, with)
	}
}

func (c *fromFile) upgrade(from, to string) {
	c.file.setVersion(from, to)
	c.file.apply("--wait=15m")
}

func (c *fromFile) addCertificateName(name string) {
	const variable = "name: certNames\n      value: ["
	if strings.Contains(c.file.text, variable) {
		c.file.replace(variable, variable+name+", ")
	} else {
		c.file.addVariable("certNames", "["+name+"]")
	}
	c.file.apply()
}

// changeSettings gives the load balancer a spare address beside that of the application, or another spare one.
func (c *fromFile) changeSettings() {
	const list = "    addresses:\n"
	line := func() string { return "    - " + c.lastAddress.String() + "\n" }
	if c.lastAddress.String() != c.s.network.SecondVirtualIP() {
		c.file.replace(line(), "")
	}
	c.lastAddress = c.lastAddress.Next()
	c.file.replace(list, list+line())
	c.file.apply()
	c.s.w.expectLoadBalancerAt(c.s.t, c.lastAddress.String())
	c.s.mustShell("kubectl wait clustersettings/prod --for=condition=SettingsApplied --timeout=2m; sleep 10")
}

// fromFlags has the objects of slipway create cluster, and changes them with commands.
type fromFlags struct{ s *soak }

func (c fromFlags) create(kubernetesVersion string) {
	s := c.s
	s.mustKubectl(`{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: closed},
  spec: {clusterName: prod, network: {closeInternalPorts: true}}}`, "apply", "-f", "-")
	s.mustSlipway(append([]string{
		"create", "cluster", "prod", "--kubernetes-version", kubernetesVersion, "--load-balancer-addresses", s.network.SecondVirtualIP(), "--wait=9m",
	}, s.clusterFlags(3, 0)...)...)
}

func (c fromFlags) setWorkers(count int) {
	c.s.mustShell(fmt.Sprint("slipway scale cluster prod --workers ", count))
}

func (c fromFlags) upgrade(_, to string) {
	c.s.mustSlipway("upgrade", "cluster", "prod", "--to", to, "--in-place", "--wait=15m")
}

func (c fromFlags) addCertificateName(name string) {
	c.s.mustKubectl("", "patch", "kubeadmcontrolplane", "prod-control-plane", "--type=merge", "--patch",
		fmt.Sprintf(`{"spec": {"kubeadmConfigSpec": {"clusterConfiguration": {"apiServer": {"certSANs": [%q]}}}}}`, name))
}

// changeSettings replaces annotations by ClusterSettings, as docs/guides/settings.md describes.
func (c fromFlags) changeSettings() {
	s := c.s
	s.mustKubectl(fmt.Sprintf(`{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: addons}, spec: {clusterName: prod,
  addons: [storage, metrics, load-balancer], loadBalancer: {addresses: [%s]}, network: {policies: true}}}`, s.network.SecondVirtualIP()), "apply", "-f", "-")
	s.mustShell(`kubectl wait clustersettings/addons --for=condition=SettingsApplied --timeout=2m
kubectl annotate cluster prod slipway.dev/addons- slipway.dev/network-policies- slipway.dev/load-balancer-addresses-; sleep 10`)
	expectParts(s.t, s.mustSlipway("describe", "cluster", "prod"), "ClusterSettings/addons")
}
