// SPDX-License-Identifier: Apache-2.0

package update

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

func TestCopyOfAManifest(t *testing.T) {
	n := newTestNode(t)
	n.write(node.Manifests+"/.hidden", oldFiles[serverManifest])
	n.write(node.Manifests+"/kube-apiserver-proxy.yaml", manifest("proxy", "a", "b"))
	n.prepare("good")
	n.expect("good", prepared, "", nil)
	n.write(serverManifest+".bak", oldFiles[serverManifest])
	n.do("start", "good", "true")
	n.expect("good", rolledBack, "kube-apiserver.yaml.bak also defines", oldFiles)
	n.prepare("next")
	n.expect("next", rolledBack, "kube-apiserver.yaml.bak also defines", oldFiles)
}

func TestRunningKubeletLacksAFlag(t *testing.T) {
	n := newTestNode(t)
	n.write("/etc/systemd/system/kubelet.service", "EnvironmentFile="+kubeletDefaults)
	n.write(kubeletDefaults, "--mode=other")
	n.prepare("good")
	n.do("start", "good", "false")
	n.expect("good", rolledBack, "--mode, because /etc/default/kubelet overrides it", oldFiles)
}

const testService = `[Service]
Environment="CONFIG=--config=/var/lib/kubelet/config.yaml --config-dir=/etc/conf.d"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=/usr/local/sbin/kubelet $CONFIG \
  $KUBELET_KUBEADM_ARGS $EXTRA
`

func TestOverridesOfTheKubelet(t *testing.T) {
	const dropIn = "/run/systemd/system/kubelet.service.d/90-own.conf"
	for _, test := range []struct{ file, text, lost string }{
		{dropIn, "Environment='EXTRA=--mode=own --node-labels=c=d --sync-frequency=60s --port=2'\n#Environment=EXTRA=--v=1", ""},
		{dropIn, `Environment="EXTRA=--v 1"`, "--v"},
		{dropIn, "Environment=EXTRA=--node-labels=a=other", "--node-labels"},
		{dropIn, "ExecStart=\nExecStart=/usr/bin/kubelet $CONFIG", "--node-labels"},
		{dropIn, "Environment=CONFIG=--config=/own", "maxPods"},
		{kubeletDefaults, "EXTRA=--a\nEXTRA=\"--a --max-pods=5\"", "maxPods"},
		{"/etc/conf.d/own.conf", "maxPods: 5", "maxPods"},
	} {
		t.Run(test.lost, func(t *testing.T) {
			n := newTestNode(t)
			u, want := &update{Node: n.open()}, ""
			u.save(kubeletFlags)
			u.save(kubeletConfig)
			n.write("/var/lib/slipway/bootstrap/started", "")
			n.write("/etc/systemd/system/kubelet.service", testService)
			n.write(kubeletFlags, flagsFile("old --v=2 --node-labels=a=b"))
			n.write(kubeletConfig, "maxPods: 7\nsyncFrequency: 1m0s\nport: 1")
			u.Kubeadm = "a: b\n---\nport: 1"
			if n.write(test.file, test.text); test.lost != "" {
				want = test.lost + ", because " + test.file
			}
			u.refuseOverrides(u.Node, readService(u.Node).argv)
			expectError(t, u.Err, want)
		})
	}
}

func TestEtcdKeepsItsData(t *testing.T) {
	n := newTestNode(t)
	for flags, want := range map[string]string{"--data-dir=/data/": "", "--data-dir=/other": "--data-dir", "--data-dir=/data --wal-dir=/wal": "--wal-dir"} {
		u := &update{Node: n.open()}
		u.refuseOtherData(node.Container{Command: strings.Fields(flags)})
		expectError(t, u.Err, want)
	}
}

func FuzzSettings(f *testing.F) {
	f.Add(testService + `A="b\"" 'c' --d=e<f,g \`)
	f.Fuzz(func(t *testing.T, text string) {
		kubeadmFlags(text)
		flagValues(splitWords(text))
		configValues(text)
		parents(text)
		quoted := `"` + strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(text) + `"`
		if got := splitWords("a " + quoted); !slices.Equal(got, []string{"a", text}) {
			t.Errorf("%s gives %q", quoted, got)
		}
	})
}
