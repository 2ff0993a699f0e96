// SPDX-License-Identifier: Apache-2.0

package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/yaml"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/model/topology/filecopies"
)

// edition is a state of the file of TestClassVariables. The zero value has none of the variables.
type edition struct {
	// components numbers the values that restart the control plane, nodes the others, and token the content of the Secret.
	components, nodes, token int
	worker, broken           bool
}

// tokenMarker begins the content of the Secret. Its length is a multiple of three, so its base64 begins that of the content.
const tokenMarker = "xq7zkvw93jhp"

// ownSettings are those of the administrator, which a removal and a release must bring back. Only one sysctl has a file.
// The runtime of the recipe is runc under another name, and notes its calls.
const ownSettings = `echo own >/etc/motd; chmod 640 /etc/motd
mkdir -p /etc/sysctl.d /run/log; echo 'net.ipv4.tcp_keepalive_time = 7000' >/etc/sysctl.d/50-own.conf
echo 7000 >/proc/sys/net/ipv4/tcp_keepalive_time; echo 59 >/proc/sys/net/ipv4/tcp_fin_timeout; echo 4000 >/proc/sys/net/core/somaxconn
printf '#!/bin/sh\necho "$*" >>` + handlerLog + `\nexec runc "$@"\n' >/usr/bin/nvidia-container-runtime; chmod 755 /usr/bin/nvidia-container-runtime`

// handlerLog lies in a folder that the comparison of hosts leaves out.
const handlerLog = "/run/log/handler"

// brokenDropIn is valid, and passes the trial, in which containerd has another root. Only the real restart fails.
const brokenDropIn = "version = 3\nroot = \"/etc/passwd/containerd\"\n"

// builtInModules are in each kernel that runs Docker. Hosts that are containers load no others.
var builtInModules = []string{"overlay", "bridge", "nf_conntrack"}

type fields = map[string]any

// motd would become the host's name if it were taken for a template.
func (e edition) motd() string { return fmt.Sprint("{{ ds.meta_data.local_hostname }} ", e.nodes) }

func (e edition) tokenText() string { return fmt.Sprint(tokenMarker, e.token) }

// sysctls lose one name and gain another with the second edition.
func (e edition) sysctls() fields {
	if e.nodes == 1 {
		return fields{"net.ipv4.tcp_keepalive_time": 601, "net.core.somaxconn": "8192"}
	}
	return fields{"net.ipv4.tcp_keepalive_time": 600 + e.nodes, "net.ipv4.tcp_fin_timeout": 30 + e.nodes}
}

func (e edition) roleFile(role string) fields {
	return fields{"path": "/etc/shop/role", "content": fmt.Sprint(role, " ", e.nodes)}
}

func (e edition) files() []any {
	files := []any{
		fields{"path": "/etc/motd", "content": e.motd() + "\n"},
		fields{"path": "/etc/shop/token", "secret": fields{"name": "shop", "key": "token"}},
		e.roleFile("replaced by each group"),
	}
	if e.nodes == 1 {
		files = append(files, fields{"path": "/etc/shop/first", "content": "first", "permissions": "0750"})
	}
	if e.broken {
		files = append(files, fields{"path": "/etc/containerd/conf.d/broken.toml", "content": brokenDropIn})
	}
	return files
}

// recipe returns the topology of a Cluster in examples/recipes.
func (m *managementCluster) recipe(name string) clusterv1.Topology {
	m.t.Helper()
	text, err := os.ReadFile(filepath.Join(repoRoot, "examples/recipes", name))
	m.must(err)
	var cluster clusterv1.Cluster
	m.must(yaml.UnmarshalStrict(text, &cluster))
	return cluster.Spec.Topology
}

func (m *managementCluster) valuesOf(variables []clusterv1.ClusterVariable) fields {
	values := fields{}
	for _, variable := range variables {
		var value any
		m.must(json.Unmarshal(variable.Value.Raw, &value))
		values[variable.Name] = value
	}
	return values
}

func (m *managementCluster) oneLine(value any) string {
	text, err := json.Marshal(value)
	m.must(err)
	return string(text)
}

// fileOf returns examples/production.yaml with both recipes and all other variables.
func (p *hostPool) fileOf(e edition) *clusterFile {
	f := p.productionFile(version)
	if e == (edition{}) {
		return f
	}
	audit := p.valuesOf(p.recipe("audit.yaml").Variables)
	f.addVariable("apiServerFlags", p.oneLine(audit["apiServerFlags"]))
	f.addVariable("files", p.oneLine(append(audit["files"].([]any), e.files()...)))
	if e.components > 1 {
		f.replace("level: RequestResponse", "level: Request")
	}
	f.addVariable("etcdFlags", fmt.Sprintf("{snapshot-count: %d}", 9000+e.components))
	f.addVariable("etcdQuota", fmt.Sprintf("%dGi", 2+e.components))
	f.addVariable("certificateRenewalDays", fmt.Sprint(30+e.components))
	f.addVariable("kubeletConfig", fmt.Sprintf("{maxPods: %d}", 70+e.nodes))
	f.addVariable("sysctls", p.oneLine(e.sysctls()))
	f.addVariable("kernelModules", p.oneLine(builtInModules[:e.nodes]))

	// The control planes get the handler too, so that it also arrives by an update in place.
	group := p.recipe("gpu.yaml").Workers.MachineDeployments[0]
	overrides := p.valuesOf(group.Variables.Overrides)
	withRole := func(role string) string {
		return p.oneLine(append([]any{e.roleFile(role)}, overrides["groupFiles"].([]any)...))
	}
	const replicas = "      replicas: 3\n"
	f.replace(replicas, replicas+"      variables: {overrides: [{name: groupFiles, value: "+withRole("control plane")+"}]}\n")
	if e.worker {
		for i, override := range group.Variables.Overrides {
			if override.Name == "groupFiles" {
				group.Variables.Overrides[i].Value.Raw = []byte(withRole("worker"))
			}
		}
		f.replace("    controlPlane:\n", "    workers: {machineDeployments: ["+p.oneLine(group)+"]}\n    controlPlane:\n")
	}
	f.text += fmt.Sprintf("---\n{apiVersion: v1, kind: Secret, metadata: {name: shop, labels: {%s: \"true\"}}, stringData: {token: %s}}\n",
		filecopies.SourceLabel, e.tokenText())
	return f
}

// describeVariables prints a line for each effect of a variable on a node. It asks the running programs and the kernel.
const describeVariables = `for path in /etc/motd /etc/shop/* ` + builtin.ModulesFile + `; do
  [ ! -e "$path" ] || echo "$path $(stat -c '%a %U' "$path")" $(cat "$path")
done
for path in ` + builtin.SysctlFile + ` ` + builtin.KubeletPatchFile + ` /etc/containerd/conf.d/broken.toml ` + builtin.ControlPlaneFolder + `/*; do
  [ ! -e "$path" ] || echo "$path"
done
for name in net.ipv4.tcp_keepalive_time net.ipv4.tcp_fin_timeout net.core.somaxconn; do echo "$name=$(cat /proc/sys/${name//.//})"; done
for process in /proc/[0-9]*; do
  read -r program <$process/comm || continue
  case $program in
  etcd) tr '\0' '\n' <$process/cmdline | grep -E '^--(snapshot-count=9|quota-backend-bytes=)' ;;
  kube-apiserver | kube-controller | kube-scheduler) [ ! -e $process/root` + builtin.ControlPlaneFolder + `/audit.yaml ] || echo "$program has the files" ;;
  esac
done 2>/dev/null
crictl --timeout 1m info | grep -o nvidia-container-runtime | head -n 1`

// description returns the lines of describeVariables, in any order.
func (e edition) description(controlPlane bool) (lines []string) {
	add := func(format string, arguments ...any) { lines = append(lines, fmt.Sprintf(format, arguments...)) }
	sysctls := fields{"net.ipv4.tcp_keepalive_time": 7000, "net.ipv4.tcp_fin_timeout": 59, "net.core.somaxconn": 4000}
	for name, value := range sysctls {
		if set, found := e.sysctls()[name]; found && e.nodes > 0 {
			value = set
		}
		add("%s=%v", name, value)
	}
	if e == (edition{}) {
		return append(lines, "/etc/motd 640 root own")
	}
	lines = append(lines, builtin.SysctlFile, builtin.KubeletPatchFile, "nvidia-container-runtime")
	add("/etc/motd 644 root %s", e.motd())
	add("/etc/shop/token 600 root %s", e.tokenText())
	add("%s 644 root %s", builtin.ModulesFile, strings.Join(builtInModules[:e.nodes], " "))
	if e.nodes == 1 {
		add("/etc/shop/first 750 root first")
	}
	if !controlPlane {
		add("/etc/shop/role 644 root worker %d", e.nodes)
		return lines
	}
	add("/etc/shop/role 644 root control plane %d", e.nodes)
	add("--snapshot-count=%d", 9000+e.components)
	add("--quota-backend-bytes=%d", int64(2+e.components)<<30)
	return append(lines, builtin.ControlPlaneFolder+"/audit.yaml", builtin.ControlPlaneFolder+"/admission.yaml",
		"kube-apiserver has the files", "kube-controller has the files", "kube-scheduler has the files")
}
