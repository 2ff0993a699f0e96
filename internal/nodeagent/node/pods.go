// SPDX-License-Identifier: Apache-2.0

package node

import (
	"cmp"
	"fmt"
	"net"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

const (
	// Manifests is the folder of static Pods. A restore parks the manifests of the control plane in Fenced.
	Manifests = "/etc/kubernetes/manifests"
	Fenced    = "/etc/kubernetes/fenced"
	// EndedManifest is that of an API server after a handover.
	EndedManifest = "/etc/kubernetes/kube-apiserver.yaml.ended"
)

// The static Pods of kubeadm.
const (
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
	Etcd              = "etcd"
)

// Components has etcd last.
var Components = []string{APIServer, ControllerManager, Scheduler, Etcd}

// Manifest returns the path of a component's manifest in a folder.
func Manifest(folder, component string) string { return folder + "/" + component + ".yaml" }

// Pod has the fields of a manifest that the agent uses.
type Pod struct {
	Metadata struct {
		Name, Namespace string
		Annotations     map[string]string
	}
	Spec struct {
		Containers     []Container
		InitContainers []Container `yaml:"initContainers"`
		Volumes        []Volume
	}
}

// Volume has an empty path unless it is one of the node.
type Volume struct {
	Name     string
	HostPath struct{ Path, Type string } `yaml:"hostPath"`
}

// Container is a container of a Pod.
type Container struct {
	Name, Image   string
	Command, Args []string
	Env           []struct{ Name, Value string }
	Ports         []struct {
		Name   string
		Number string `yaml:"containerPort"`
	}
	Mounts []struct {
		Name     string
		Path     string `yaml:"mountPath"`
		SubPath  string `yaml:"subPath"`
		ReadOnly bool   `yaml:"readOnly"`
	} `yaml:"volumeMounts"`
	Readiness Probe `yaml:"readinessProbe"`
	Startup   struct {
		Period int `yaml:"periodSeconds"`
	} `yaml:"startupProbe"`
	Liveness Probe `yaml:"livenessProbe"`
}

// Probe is empty unless it uses HTTP.
type Probe struct {
	HTTP struct{ Scheme, Host, Port, Path string } `yaml:"httpGet"`
}

// Server returns the URL without the path.
func (p Probe) Server() string {
	return strings.ToLower(cmp.Or(p.HTTP.Scheme, "http")) + "://" + net.JoinHostPort(cmp.Or(p.HTTP.Host, "127.0.0.1"), p.HTTP.Port)
}

// HealthProbe returns the probe for readiness, or else for liveness, with the number of its port.
func (c Container) HealthProbe() Probe {
	probe := cmp.Or(c.Readiness, c.Liveness)
	for _, port := range c.Ports {
		if port.Name == probe.HTTP.Port {
			probe.HTTP.Port = port.Number
		}
	}
	return probe
}

// Listens reports whether a TCP port of the node is open.
func (n *Node) Listens(port string) bool {
	number, _ := strconv.Atoi(port)
	return regexp.MustCompile(fmt.Sprintf(":%04X [0:]* 0A ", number)).MatchString(n.Tree.Text("/proc/net/tcp") + n.Tree.Text("/proc/net/tcp6"))
}

// Pod reads a manifest, as far as it is valid.
func (n *Node) Pod(path string) (pod Pod) {
	if n.Is(path, 0) && n.Size(path) < 10<<20 { // the kubelet's limit
		_ = yaml.Unmarshal([]byte(n.Tree.Text(path)), &pod)
	}
	return pod
}

// Main returns the container with the name of the Pod.
func (p Pod) Main() Container {
	for _, container := range p.Spec.Containers {
		if container.Name == p.Metadata.Name {
			return container
		}
	}
	return Container{}
}

// Copies returns the other files that define the Pod of a component. The kubelet reads all whose names begin with no dot, and runs one.
func (n *Node) Copies(component string) []string {
	return slices.DeleteFunc(n.Entries(Manifests), func(path string) bool {
		meta := n.Pod(path).Metadata
		return path == Manifest(Manifests, component) || filepath.Base(path)[0] == '.' || meta.Name != component || meta.Namespace != "kube-system"
	})
}

// EtcdFlag reads lines, because a restore must also work with a damaged manifest.
func (n *Node) EtcdFlag(name string) (value string) {
	for line := range strings.Lines(n.Get(Manifest(Manifests, Etcd)) + "\n" + n.Get(Manifest(Fenced, Etcd))) {
		if rest, found := strings.CutPrefix(strings.TrimSpace(line), "- --"+name+"="); found {
			value = rest
		}
	}
	return value
}

// BeforeRebuild and an ID follow EtcdMember in the name of the data that a rebuild has set aside.
const BeforeRebuild = ".before-rebuild-"

// EtcdMember returns the folder with etcd's log and database.
func (n *Node) EtcdMember() string {
	return filepath.Join("/", cmp.Or(n.EtcdFlag("data-dir"), "/var/lib/etcd"), "member")
}

// Containers returns the IDs of a component's containers, which may have ended.
func (n *Node) Containers(component string) []string {
	const filter = `labels."io.kubernetes.pod.namespace"==kube-system,labels."io.kubernetes.container.name"==%[1]s,labels."io.kubernetes.pod.name"~="^%[1]s-"`
	return strings.Fields(n.Ctr("containers", "list", "--quiet", fmt.Sprintf(filter, component)))
}

// Tasks returns the processes of containers. It fails if containerd does not answer.
func (n *Node) Tasks(containers ...string) (pids []int) {
	if len(containers) == 0 {
		return nil
	}
	for line := range strings.Lines(n.Ctr("tasks", "list")) {
		if words := strings.Fields(line); len(words) == 3 && slices.Contains(containers, words[0]) && words[2] != "STOPPED" && words[2] != "UNKNOWN" {
			pid, _ := strconv.Atoi(words[1])
			pids = append(pids, pid)
		}
	}
	return pids
}
