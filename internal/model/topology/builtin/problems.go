// SPDX-License-Identifier: Apache-2.0

package builtin

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/distribution/reference"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/bootstrap/rules"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
)

// Problem is a value that fits its schema, and does not work on the machines.
type Problem struct {
	// Text names the variable, and ends with the next step. It has no value of a flag, which may be secret.
	Text string
	// Starts is true if the machines run, and the value only lacks its effect.
	Starts bool
	// Warns is true if the value may be right or does no harm, so that it stops no change.
	Warns bool
}

// Situation has the facts about a Cluster that its variables do not show.
type Situation struct {
	// IsNew is true until the Cluster has a control plane.
	IsNew bool
	// Port is the one on which its API servers listen, or will; 0 means the default.
	Port int32
	// HasOwnFiles is true if a user has added files, commands or volumes to the class or the control plane.
	HasOwnFiles bool
	// UsersVariables are not checked, because a user has defined them in the class.
	UsersVariables []string
	// Machines describes the machines of each MachineDeployment by its name. The control plane has the empty name.
	Machines map[string]Machines
	// SecretContent returns the value of a key of a Secret that a file names; nil if it is unknown. The function may be nil too.
	// No part of the value may appear in a Problem.
	SecretContent func(name, key string) []byte
}

// Problems checks the variables of a Cluster with a built-in class. The variables of MemoryV1 reach no program, so any value works there.
func Problems(cluster *clusterv1.Cluster, situation Situation) []Problem {
	name, topology := ClassOf(cluster), cluster.Spec.Topology
	if name == "" || name == MemoryV1 {
		return nil
	}
	general := valuesOf(topology.Variables)
	c := &checker{Situation: situation, class: Latest(name), isCurrent: IsCurrent(cluster), version: topology.Version, values: general}
	c.domain = cluster.Spec.ClusterNetwork.ServiceDomain
	c.checkEndpoint(ptr.Deref(topology.ControlPlane.Replicas, 1), cluster.Spec.ControlPlaneEndpoint.Host)
	c.enter("the control plane", general, topology.ControlPlane.Variables.Overrides, "endpoint", "endpointPort", "endpointType", "site", "nodeTaints")
	c.checkAdded(cluster, true)
	c.findFiles("")
	c.checkControlPlane()
	c.checkNodes()
	for _, group := range topology.Workers.MachineDeployments {
		c.version = cmp.Or(group.Version, topology.Version)
		c.enter("MachineDeployment "+group.Name, general, group.Variables.Overrides,
			"endpoint", "endpointPort", "endpointType", "site", "certNames", "apiServerFlags", "controllerManagerFlags", "schedulerFlags")
		c.checkAdded(cluster, false)
		c.findFiles(group.Name)
		c.checkNodes()
		c.checkWorkers()
	}
	return c.problems
}

type checker struct {
	Situation
	class, version, domain string
	isCurrent              bool
	// part names the machines that get the values, which include its overrides.
	part              string
	values, overrides map[string]any
	files             partFiles
	problems          []Problem
}

func (c *checker) enter(part string, general map[string]any, overrides []clusterv1.ClusterVariable, ignored ...string) {
	c.part, c.values, c.overrides = part, maps.Clone(general), valuesOf(overrides)
	maps.Copy(c.values, c.overrides)
	for _, name := range c.UsersVariables {
		delete(c.values, name)
		delete(c.overrides, name)
	}
	for _, name := range ignored {
		if _, given := c.overrides[name]; given {
			c.add(true, name, "an override has no effect there: move it to spec.topology.variables")
		}
	}
}

func (c *checker) add(starts bool, variable, text string) {
	c.report(variable, Problem{Text: text, Starts: starts})
}

func (c *checker) report(variable string, problem Problem) {
	if problem.Text == "" {
		return
	}
	if _, overridden := c.overrides[variable]; overridden {
		variable += " of " + c.part
	}
	problem.Text = "variable " + variable + ": " + problem.Text
	if !slices.Contains(c.problems, problem) {
		c.problems = append(c.problems, problem)
	}
}

func (c *checker) fail(variable, format string, values ...any) {
	c.add(false, variable, fmt.Sprintf(format, values...))
}

func (c *checker) text(variable string) string {
	text, _ := c.values[variable].(string)
	return text
}

// texts returns the entries of a map as the patches write them.
func (c *checker) texts(variable string) map[string]string {
	given, _ := c.values[variable].(map[string]any)
	texts, ofFlags := map[string]string{}, strings.HasSuffix(variable, "Flags")
	for _, key := range slices.Sorted(maps.Keys(given)) {
		name := key
		if ofFlags && c.isCurrent {
			name = strings.Trim(key, "-")
		}
		shown, _, _ := strings.Cut(name, "=")
		if _, twice := texts[name]; twice {
			c.fail(variable, "%s is there with and without dashes: remove one", shown)
		}
		if text, ok := c.scalar(variable, shown, given[key], ofFlags); ok {
			texts[name] = text
		}
	}
	return texts
}

// scalar refuses a fraction where its spelling counts: YAML reads 1.10 as 1.1.
func (c *checker) scalar(variable, name string, value any, fractions bool) (text string, ok bool) {
	switch value.(type) {
	case string, bool, int64:
	case float64:
		if !fractions {
			c.fail(variable, "put the value of %s in quotes", name)
			return "", false
		}
	default:
		c.fail(variable, `the value of %s must be one text: write a list as "a,b", a map as "a=1,b=2", and no value as ""`, name)
		return "", false
	}
	return fmt.Sprint(value), true
}

var sitePattern = regexp.MustCompile(`^[-a-z0-9]{0,63}$`)

func (c *checker) checkEndpoint(replicas int32, inCluster string) {
	if c.class != Hosts {
		return
	}
	if site := c.text("site"); !sitePattern.MatchString(site) {
		c.fail("site", "%q is not a site: use at most 63 lower-case letters, digits and '-', as in spec.site of the Hosts", site)
	}
	endpoint := c.text("endpoint")
	address, _ := netip.ParseAddr(endpoint)
	port, listens := listeningPort(c.values)
	named := c.text("endpointType") == string(hostsv1.EndpointName)
	switch {
	case endpoint == "" && named:
		c.fail("endpoint", "set it to a name for the API, such as api.example.com, or api.prod.internal if you have no domain")
	case endpoint == "" && !listens && inCluster == "":
		c.fail("endpoint", "set it to the name or address of your load balancer")
	case endpoint == "" && replicas > 1 && c.IsNew && listens:
		c.fail("endpoint", "%d control planes need one: set it to a free IPv4 address in the network of the Hosts, or to a name with endpointType %s",
			replicas, hostsv1.EndpointName)
	case endpoint == "":
	case !rules.IsSAN(endpoint) || strings.HasPrefix(endpoint, "*"):
		c.fail("endpoint", "%q is neither an IP address nor a DNS name in lower case: leave out https:// and /24, and put a port into endpointPort", endpoint)
	case named:
		c.add(false, "endpoint", hosts.NameProblem(endpoint))
	case listens && !address.Is4():
		c.fail("endpoint", "a virtual IP is a free IPv4 address, not %q: set one and add its name to certNames, or set endpointType to %s if you run one, "+
			"or to %s for the control planes' own addresses", endpoint, hostsv1.EndpointLoadBalancer, hostsv1.EndpointName)
	}
	if actual := cmp.Or(c.Port, fixed.DefaultPort); listens && port != actual {
		c.fail("endpointPort", "it is %d, and the API servers listen on %d: give it and spec.clusterNetwork.apiServerPort the same value", port, actual)
	}
}

func (c *checker) checkControlPlane() {
	names, _ := c.values["certNames"].([]any)
	for _, name := range names {
		if text, _ := name.(string); !rules.IsSAN(text) {
			c.fail("certNames", "%q is neither a DNS name in lower case nor an IP address: leave out everything else, such as https:// and a port", text)
		}
	}
	server := c.checkFlags("apiServerFlags", rules.APIServer)
	c.checkFlags("controllerManagerFlags", rules.ControllerManager)
	c.checkFlags("schedulerFlags", rules.Scheduler)
	c.checkFlags("etcdFlags", rules.Etcd)
	if port, given := server["secure-port"]; given && port != fmt.Sprint(cmp.Or(c.Port, fixed.DefaultPort)) {
		c.fail("apiServerFlags", "secure-port: kubeadm expects the API servers on spec.clusterNetwork.apiServerPort: remove the flag")
	}
	const defaultLog = "remove it to get the audit log in /var/log/slipway-audit"
	switch log := server["audit-log-path"]; {
	case log != "" && server["audit-policy-file"] == "":
		c.add(true, "apiServerFlags", "audit-log-path: without audit-policy-file, nothing is logged: "+defaultLog)
	case strings.HasPrefix(log, "/var/log/slipway-audit/") && strings.HasPrefix(server["audit-policy-file"], ControlPlaneFolder+"/"):
	case strings.HasPrefix(log, ControlPlaneFolder+"/") && !c.files.hasOwn:
		c.fail("apiServerFlags", "audit-log-path: the API server cannot write into %s: %s", ControlPlaneFolder, defaultLog)
	case log != "" && log != "-" && !c.files.hasOwn:
		c.add(true, "apiServerFlags", `audit-log-path: the file is lost with the container of the API server: set "-" for the log of its Pod`)
	}
}

func (c *checker) checkFlags(variable, program string) map[string]string {
	flags, refused := c.texts(variable), map[string]bool{}
	for _, finding := range rules.Flags(program, c.version, flags) {
		refused[finding.Path] = true
		c.add(false, variable, finding.Error())
	}
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		switch owned := rules.OwnedEtcdFlag(name, flags[name]); {
		case refused[name], strings.ContainsAny(name, "= "):
		case program == rules.Etcd && owned != "":
			c.add(false, variable, name+": "+owned)
		default:
			c.checkFilesOfFlag(variable, program, name, flags)
		}
	}
	return flags
}

// checkNodes checks the variables that control planes and workers have.
func (c *checker) checkNodes() {
	if image := c.text("image"); image != "" && !reference.ReferenceRegexp.MatchString(image) {
		c.fail("image", "%q is not the name of an image: write it like registry.example.com/node:%s", image, c.version)
	}
	selector := c.texts("hostSelector")
	for _, key := range slices.Sorted(maps.Keys(selector)) {
		c.add(false, "hostSelector", rules.LabelProblem(key, selector[key]))
	}
	labels, flags := c.texts("nodeLabels"), c.checkFlags("kubeletFlags", rules.Kubelet)
	_, replaced := flags["node-labels"]
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		switch byMachine := machineLabel.MatchString(key); {
		case byMachine && c.isCurrent:
			c.add(false, "nodeLabels", rules.LabelProblem(key, labels[key]))
		case replaced:
			c.add(true, "kubeletFlags", "node-labels replaces the variable nodeLabels: move its labels there")
		case byMachine:
			c.fail("nodeLabels", "a kubelet may not set the label %q: remove it, or change to the class %s, which sets it", key, c.class)
		default:
			c.add(false, "nodeLabels", rules.NodeLabelProblem(key, labels[key]))
		}
	}
	c.checkKubelet(flags)
}

func (c *checker) checkWorkers() {
	const role = "node-role.kubernetes.io/control-plane"
	if _, given := c.texts("nodeLabels")[role]; given && c.isCurrent {
		c.fail("nodeLabels", "%s would make workers look like control planes, which get it from kubeadm: remove it", role)
	}
	taints, _ := c.values["nodeTaints"].([]any)
	seen := map[string]bool{}
	for _, item := range taints {
		taint, _ := item.(map[string]any)
		key, value := fmt.Sprint(taint["key"]), ""
		if given := taint["value"]; given != nil {
			value, _ = c.scalar("nodeTaints", key, given, false)
		}
		c.add(false, "nodeTaints", rules.LabelProblem(key, value))
		id := fmt.Sprint(key, ":", taint["effect"])
		if seen[id] {
			c.fail("nodeTaints", "%q is there twice: remove one", id)
		}
		seen[id] = true
	}
}
