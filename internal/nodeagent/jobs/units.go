// SPDX-License-Identifier: Apache-2.0

package jobs

import (
	"fmt"
	"strings"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	unitFolder  = "/etc/systemd/system"
	wantsFolder = unitFolder + "/multi-user.target.wants"

	containerdUnit   = "containerd.service"
	kubeletUnit      = "kubelet.service"
	endpointUnit     = "slipway-endpoint.service"
	bootstrapUnit    = "slipway-bootstrap.service"
	bootCommandsUnit = "slipway-boot-commands.service"
)

const (
	// toolsFolder has programs that the host shares with images.
	toolsFolder  = programFolder + "/tools"
	pluginFolder = "/opt/cni/bin"

	// unitPath begins with the agent's folder, so that containerd runs the matching runc.
	unitPath = binFolder + ":" + searchPath
	// containerdPath ends with an nft for the host ports of Pods, in case the host has neither nft nor iptables.
	containerdPath = unitPath + ":" + toolsFolder + "/containerd"
	// kubeletPath begins with kube-proxy's iptables, because Pod networks choose the backend in which they find the kubelet's chains.
	kubeletPath = toolsFolder + "/kubelet:" + unitPath
)

// unitEnd completes the section Service. The kubelet and containerd read the messages of the host's programs, such as umount.
const unitEnd = `Environment=` + node.PlainLocale + `
Restart=always

[Install]
WantedBy=multi-user.target
`

const containerdService = `[Unit]
Description=containerd container runtime
After=network.target local-fs.target dbus.service
StartLimitIntervalSec=0

[Service]
Type=notify
ExecStart=` + binFolder + `/containerd
Environment=PATH=` + containerdPath + `
Delegate=yes
KillMode=process
RestartSec=1
LimitNPROC=infinity
LimitCORE=infinity
TasksMax=infinity
%s` + unitEnd

const (
	resolvedFile = "/run/systemd/resolve/resolv.conf"
	// resolverDropIn sorts before the user's drop-ins.
	resolverDropIn = "/etc/kubernetes/kubelet.conf.d/00-slipway-resolver.conf"
	// chooseResolver keeps Pods starting on a host without systemd-resolved. Some releases of kubeadm give the file of the first node to all others.
	// It sets the modification time to 1970, because an update in place treats files that are newer than the bootstrap as edits of the user.
	chooseResolver = `rm -f ` + resolverDropIn + `; [ -e ` + resolvedFile + ` ] || ` +
		`! grep -qx "resolvConf: ` + resolvedFile + `" /var/lib/kubelet/config.yaml || ` +
		`{ { echo "apiVersion: kubelet.config.k8s.io/v1beta1"; echo "kind: KubeletConfiguration"; echo "resolvConf: /etc/resolv.conf"; } > ` + resolverDropIn +
		`; touch -d @0 ` + resolverDropIn + `; }`
)

const kubeletService = `[Unit]
Description=kubelet: the Kubernetes node agent
After=containerd.service network-online.target
Wants=containerd.service network-online.target
StartLimitIntervalSec=0
# kubeadm writes this file.
ConditionPathExists=/var/lib/kubelet/config.yaml

[Service]
ExecStartPre=-/bin/sh -c '` + chooseResolver + `'
ExecStart=` + binFolder + `/kubelet
Environment=PATH=` + kubeletPath + `
RestartSec=1
CPUAccounting=true
MemoryAccounting=true
` + unitEnd

const kubeadmDropIn = `[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf --kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml --config-dir=/etc/kubernetes/kubelet.conf.d"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=` + binFolder + `/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
`

// The agent needs little CPU, but needs it in time.
const endpointService = `[Unit]
Description=Virtual IP of the Kubernetes control plane
After=network.target
StartLimitIntervalSec=0
ConditionPathExists=!` + retiredFile + `

[Service]
ExecStart=` + programFolder + `/slipway-host endpoint
RestartSec=200ms
TimeoutStopSec=5
Nice=-10
%sEnvironment=PATH=` + unitPath + "\n" + unitEnd

const kubeletConfig = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failSwapOn: false
`

// networkdConfig keeps systemd-networkd from removing the routes and rules of Pod networks when it restarts, as in unattended upgrades.
const networkdConfig = `[Network]
ManageForeignRoutes=no
ManageForeignRoutingPolicyRules=no
`

// needrestartConfig keeps an update of a library from restarting a bootstrap, an update or a patch in its middle.
const needrestartConfig = "$nrconf{override_rc}{qr(^slipway-)} = 0;\n"

const containerdConfig = `version = 4
imports = ["/etc/containerd/conf.d/*.toml"]

# Unused plugins slow down the start, and one creates /opt/containerd.
disabled_plugins = [
  "io.containerd.snapshotter.v1.blockfile",
  "io.containerd.snapshotter.v1.erofs",
  "io.containerd.differ.v1.erofs",
  "io.containerd.internal.v1.opt",
  "io.containerd.tracing.processor.v1.otlp",
  "io.containerd.internal.v1.tracing",
]

[plugins."io.containerd.cri.v1.images"]
  snapshotter = "overlayfs"
  # The transfer service ignores /etc/containerd/certs.d unless registry.config_path is set, which would forbid registry.mirrors.
  use_local_image_pull = true

[plugins."io.containerd.cri.v1.images".pinned_images]
  sandbox = %q

[plugins."io.containerd.cri.v1.runtime"]
  # A host that is a container cannot lower oom_score_adj.
  restrict_oom_score_adj = %t
  tolerate_missing_hugetlb_controller = true
  stats_collect_period = "15s"

[plugins."io.containerd.cri.v1.runtime".containerd]
  default_runtime_name = "runc"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
  runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
  SystemdCgroup = true

[plugins."io.containerd.cri.v1.runtime".cni]
  bin_dirs = ["/opt/cni/bin"]
  conf_dir = "/etc/cni/net.d"
`

// configuration returns the content of the files that install writes, by path.
func configuration(s settings, pauseImage string) map[string]string {
	protection, kubelet := "OOMScoreAdjust=-999\n", kubeletConfig
	if s.Container {
		protection = ""
	}
	if s.AllowCgroupV1 {
		kubelet += "failCgroupV1: false\n"
	}
	files := map[string]string{
		unitFolder + "/" + containerdUnit:                 fmt.Sprintf(containerdService, protection),
		unitFolder + "/" + kubeletUnit:                    kubeletService,
		unitFolder + "/kubelet.service.d/10-kubeadm.conf": kubeadmDropIn,
		"/etc/kubernetes/kubelet.conf.d/10-slipway.conf":  kubelet,
		"/etc/containerd/config.toml":                     fmt.Sprintf(containerdConfig, pauseImage, s.Container),
		"/etc/crictl.yaml":                                "runtime-endpoint: unix:///run/containerd/containerd.sock\n",
		"/etc/systemd/networkd.conf.d/10-slipway.conf":    networkdConfig,
		// The name sorts last, because hardened hosts turn forwarding off in 99-sysctl.conf.
		"/etc/sysctl.d/zz-slipway.conf": "net.ipv4.ip_forward = 1\n",
	}
	if !s.Container {
		files["/etc/modules-load.d/slipway.conf"] = strings.Join(modules, "\n") + "\n"
	}
	if s.Endpoint != nil {
		files[unitFolder+"/"+endpointUnit] = fmt.Sprintf(endpointService, "CPUWeight=1000\n"+protection)
	}
	return files
}
