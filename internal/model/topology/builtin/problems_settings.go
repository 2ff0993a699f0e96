// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
)

// controlPlaneVariables are the added variables that no group of workers reads.
var controlPlaneVariables = []string{"etcdFlags", "etcdQuota", "certificateRenewalDays", "kubeProxy"}

// checkAdded checks the added variables of one part of the Cluster.
func (c *checker) checkAdded(cluster *clusterv1.Cluster, controlPlane bool) {
	if !c.isCurrent {
		return
	}
	c.checkFiles(controlPlane)
	c.checkKubeletConfigSize()
	c.checkSysctls()
	c.checkModules()
	if !controlPlane {
		for _, name := range controlPlaneVariables {
			if _, given := c.overrides[name]; given {
				c.add(true, name, "an override has no effect there: move it to spec.topology.variables")
			}
		}
		return
	}
	c.checkSizeOfFiles(cluster)
	c.checkQuota()
	// Certificates are valid for 365 days. Near that number, each renewal would be due soon after the last.
	if days, given := c.values["certificateRenewalDays"].(int64); given && (days < 7 || days > 300) {
		c.fail("certificateRenewalDays", "it is %d, and certificates are valid for 365 days: set a number from 7 to 300", days)
	}
	if c.values["kubeProxy"] == false && effective.Of(cluster).NetworkProvider.Value == effective.DefaultNetwork {
		c.fail("kubeProxy", "Slipway's Pod network needs kube-proxy for Services: remove the variable, or set %s to %s in ClusterSettings and install "+
			"a Pod network that replaces kube-proxy", effective.Provider, effective.OwnNetwork)
	}
}

var quotaPattern = regexp.MustCompile(`^[1-9][0-9]{0,5}[MG]i$`)

func (c *checker) checkQuota() {
	text, given := c.values["etcdQuota"].(string)
	if !given {
		return
	}
	if !quotaPattern.MatchString(text) {
		c.fail("etcdQuota", "%.40q is not a whole number of Mi or Gi: write it like 8Gi or 2560Mi", text)
	} else if size := resource.MustParse(text); size.Value() < 256<<20 || size.Value() > 32<<30 {
		c.fail("etcdQuota", "it is %s: set a size from 256Mi to 32Gi; etcd advises at most 8Gi", text)
	}
	if _, twice := c.texts("etcdFlags")["quota-backend-bytes"]; twice {
		c.fail("etcdFlags", "quota-backend-bytes: etcdQuota sets it too: remove the flag")
	}
}

var (
	sysctlName  = regexp.MustCompile(`^[a-z]+(\.[-\w]+)+$`)
	sysctlValue = regexp.MustCompile(`^[!-~]([\t -~]*[!-~])?$`)
	// ofContainer matches the sysctls that each container has for itself.
	ofContainer = regexp.MustCompile(`^(net\.(ipv4\.|ipv6\.|unix\.|core\.somaxconn$)|kernel\.(shm|msg|sem$)|fs\.mqueue\.)`)
	// fixedSysctls have the values that Pod networks need, or that the kubelet writes at each start.
	fixedSysctls = map[string]string{
		"net.ipv4.ip_forward": "1", "net.ipv4.conf.all.forwarding": "1", "net.ipv4.conf.default.forwarding": "1", "net.ipv6.conf.all.forwarding": "1",
		"net.bridge.bridge-nf-call-iptables": "1", "kernel.modules_disabled": "0",
		"vm.overcommit_memory": "1", "vm.panic_on_oom": "0", "kernel.panic": "10", "kernel.panic_on_oops": "1",
		"kernel.keys.root_maxkeys": "1000000", "kernel.keys.root_maxbytes": "25000000",
	}
)

func (c *checker) checkSysctls() {
	given, _ := c.values["sysctls"].(map[string]any)
	size := 0
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if !sysctlName.MatchString(name) {
			c.fail("sysctls", "%.100q is not the name of a sysctl: write it with dots, like net.core.somaxconn", name)
			continue
		}
		value, isScalar := c.scalar("sysctls", name, given[name], false)
		size += len(name + " = " + value + "\n")
		switch needed, isFixed := fixedSysctls[name]; {
		case !isScalar:
		case given[name] == true || given[name] == false:
			c.fail("sysctls", "the value of %s must be a number or a text: write 1 or 0", name)
		case !sysctlValue.MatchString(value) || needsEncoding.MatchString(value):
			c.fail("sysctls", "the value of %s must be one line of plain characters, without spaces at its ends", name)
		case isFixed && value != needed:
			c.fail("sysctls", "Kubernetes needs %s = %s: remove it", name, needed)
		case name == "kernel.hostname":
			c.fail("sysctls", "%s would rename the Nodes: remove it", name)
		case c.class == Containers && !ofContainer.MatchString(name):
			c.fail("sysctls", "%s belongs to the kernel that all containers share with your machine: remove it, and set it there", name)
		}
	}
	if size > maxContent {
		c.fail("sysctls", "its lines have %d bytes: shorten them to %d", size, maxContent)
	}
}

var moduleName = regexp.MustCompile(`^\w[-\w]{0,54}$`)

func (c *checker) checkModules() {
	const most = 100
	names, _ := c.values["kernelModules"].([]any)
	switch {
	case len(names) > 0 && c.class == Containers:
		c.fail("kernelModules", "containers share the kernel of your machine: remove the variable, and load the modules there")
	case len(names) > most:
		c.fail("kernelModules", "it has %d names: use at most %d", len(names), most)
	default:
		for _, item := range names {
			if name, _ := item.(string); !moduleName.MatchString(name) {
				c.fail("kernelModules", "%.100q is not the name of a module: write it like ip_vs, and put options into a file in /etc/modprobe.d", name)
			}
		}
	}
}

// ProxyAnnotationValue marks the annotation of a control plane that the variable kubeProxy has set, and no user.
const ProxyAnnotationValue = "kubeProxy=false"

// AwaitsNetwork reports whether a Cluster asks for no kube-proxy before its settings have chosen its Pod network, on which that depends.
func AwaitsNetwork(cluster *clusterv1.Cluster) bool {
	hasNetwork := IsCurrent(cluster) && ClassOf(cluster) != Memory
	return hasNetwork && effective.Of(cluster).NetworkProvider.Value == "" && slices.ContainsFunc(allVariables(cluster), func(v clusterv1.ClusterVariable) bool {
		return v.Name == "kubeProxy" && strings.TrimSpace(string(v.Value.Raw)) == "false"
	})
}
