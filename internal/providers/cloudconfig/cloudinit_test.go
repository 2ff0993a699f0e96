// SPDX-License-Identifier: Apache-2.0

package cloudconfig_test

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/nodeimage/catalog"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// These tests compare the real cloud-init with this package: each prepares its own container from the same KubeadmConfig. They
// need SLIPWAY_TEST_DOCKER, a node image and a Debian mirror. kubeadm is a command that writes its arguments to /srv/log.

const (
	kubeadmStub = "#!/bin/sh\necho kubeadm \"$@\" >> /srv/log\n"
	// facts prints accounts without the day of the last change, files with owners and modes, and contents. cloud-init also creates
	// empty files for keys.
	facts = `
find /srv /home /root -name authorized_keys -size 0 -delete
find /srv /home /root -name .ssh -empty -delete
sort /etc/passwd
sort /etc/group
cut -d: -f1,2,4- /etc/shadow | sort
grep -hv '^#[^i]' /etc/sudoers /etc/sudoers.d/* | grep .
find /srv /home /root /run/cluster-api /run/kubeadm /etc/sudoers.d -mindepth 1 -printf '%M %U:%G %u:%g %p %l\n' | sort
find /srv /home /root /run/cluster-api /run/kubeadm -type f -size -2k ! -name .bashrc ! -name .profile ! -name .bash_logout | sort | while read -r file; do echo "== $file"; cat -v "$file"; done
find /srv -type f -size +1k | sort | xargs -r sha256sum
`
	secretText = "from a Secret\x00\xff"
)

// packed returns size bytes that compress well, as gzip+base64.
func packed(t *testing.T, size int) string {
	t.Helper()
	var out bytes.Buffer
	encoder := base64.NewEncoder(base64.StdEncoding, &out)
	writer := gzip.NewWriter(encoder)
	if _, err := writer.Write(bytes.Repeat([]byte("0123456789abcde\n"), size/16)); err != nil {
		t.Fatal(err)
	}
	if err := writer.Close(); err != nil {
		t.Fatal(err)
	}
	if err := encoder.Close(); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// comparison is a KubeadmConfig and lines of the facts that it leads to.
type comparison struct {
	name, spec string
	restart    bool
	want       []string
}

func comparisons(t *testing.T) []comparison {
	t.Helper()
	return []comparison{
		{
			name: "files and their owners",
			spec: `
files:
- {path: /srv/plain, content: "a\tb\r\n"}
- {path: /srv/numbers, content: "x\n", owner: "1000:1000", permissions: "0640"}
- {path: "/srv/it's of $ann", content: "x\n", owner: "ann:staff", permissions: "0600"}
- {path: "/srv/it's of $ann", content: "y\n", append: true}
- {path: /srv/daemon, owner: daemon, content: "x\n"}
- {path: /srv/setuid, owner: "root:dev", content: "x\n", permissions: "4750"}
- {path: /srv/binary, contentFrom: {secret: {name: files, key: binary}}}
- {path: /srv/template, contentFormat: Template, content: "{{ .controlPlane.version }}\n"}
- {path: /srv/braces, content: "{{ ds.meta_data.local_hostname }} {{ .Names }} {% x %}\n"}
- {path: /srv/deep/down/base64, encoding: base64, content: aGVsbG8K}
- {path: /srv/gzip, encoding: gzip+base64, content: H4sIAAAAAAAAA8tIzcnJ5wIAIDA6NgYAAAA=}
- {path: /home/ann/.config/x, content: "x\n", owner: ann, permissions: "0600"}
users:
- {name: ann, groups: "dev, staff"}
`,
			want: []string{
				"-rw-r----- 1000:1000 ann:dev /srv/numbers ", "-rw------- 1000:50 ann:staff /srv/it's of $ann ", "-rwsr-x--- 0:1000 root:dev /srv/setuid ",
				"drwxr-xr-x 1000:1001 ann:ann /home/ann ", "== /srv/it's of $ann\nx\ny\n", "== /srv/binary\nfrom a Secret^@M-^?", "== /srv/braces\nnode-1 {{ .Names }} {% x %}\n", "== /srv/gzip\nhello\n",
				"== /srv/template\nv1.36.3\n", "kubeadm join --config /run/kubeadm/kubeadm-join-config.yaml",
			},
		},
		{
			name: "users",
			spec: `
users:
- {name: ann, gecos: "Ann A", groups: "one,two", primaryGroup: three, shell: /bin/bash, homeDir: /srv/ann, passwd: "$6$salt$hash", lockPassword: false, sudo: "ALL=(ALL) NOPASSWD:ALL"}
- {name: bob, primaryGroup: four, inactive: true, passwdFrom: {secret: {name: files, key: password}}, sudo: "ALL=(ALL) ALL", sshAuthorizedKeys: [ssh-ed25519 AAAA  bob  b, ./id_rsa.pub]}
- {name: eve, inactive: false, primaryGroup: users}
- {name: daemon, groups: five, passwd: "$6$salt$daemon", lockPassword: false}
`,
			want: []string{
				"ann:x:1000:1002:Ann A:/srv/ann:/bin/bash\n", "one:x:1000:ann\n", "ann:$6$salt$hash:", "bob:!$6$salt$bob:0:99999:7::1:\n", "eve:!:0:99999:7:::\n", "daemon:$6$salt$daemon:",
				"ann ALL=(ALL) NOPASSWD:ALL\nbob ALL=(ALL) ALL\n", "== /home/bob/.ssh/authorized_keys\nssh-ed25519 AAAA bob  b\n",
			},
		},
		{
			name:    "commands, and a restart",
			restart: true,
			spec: `
bootCommands:
- echo "boot $INSTANCE_ID $HOME $(pwd) $(umask)" >> /srv/log
- cloud-init-per once my-setup sh -c 'echo once >> /srv/log'
- if [ -e /srv/started ]; then
- echo again >> /srv/log
- fi
- touch /srv/started
preKubeadmCommands:
- cd /srv; name=one; export OTHER=two
- "for i in 1 2; do"
- echo "$i $name" >> log
- done
- |
  cat >> log <<EOF
  $OTHER {{ v1.local_hostname }}
  EOF
- cat >> log <<EOF
- it's $HOME
- EOF
- yes | head -n 1 >> log
- "true"
postKubeadmCommands:
- docker() { echo "$@"; }
- docker inspect -f '{{.State.Running}}' ${#name} >> log
`,
			want: []string{"== /srv/log\nboot i-1 /root / 0022\nonce\n1 one\n2 one\ntwo node-1\nit's /root\ny\nkubeadm join --config /run/kubeadm/kubeadm-join-config.yaml\n" +
				"inspect -f {{.State.Running}} 3\nboot i-1 /root / 0022\nagain\n"},
		},
		{
			name: "large files",
			spec: "files:\n- {path: /srv/large, encoding: gzip+base64, content: " + packed(t, 12<<20) + "}\n- {path: /srv/long, content: \"" + strings.Repeat("0123456789 ", 50_000) + "\"}\n",
			want: []string{"  /srv/large\n", "  /srv/long\n"},
		},
	}
}

// testContainer is a container of the image with cloud-init, without a network.
type testContainer struct {
	t  *testing.T
	id string
}

func docker(t *testing.T, stdin string, arguments ...string) string {
	t.Helper()
	command := exec.CommandContext(t.Context(), "docker", arguments...)
	var stderr strings.Builder
	command.Stdin, command.Stderr = strings.NewReader(stdin), &stderr
	output, err := command.Output()
	if err != nil {
		t.Fatalf("docker %.300q: %v\n%.3000s%.3000s", arguments, err, output, stderr.String())
	}
	return string(output)
}

func newTestContainer(t *testing.T, image string) testContainer {
	t.Helper()
	id := strings.TrimSpace(docker(t, "", "run", "--detach", "--network=none", "--entrypoint=sleep", image, "infinity"))
	t.Cleanup(func() { _ = exec.Command("docker", "rm", "--force", "--volumes", id).Run() })
	c := testContainer{t: t, id: id}
	c.run(kubeadmStub, "install -m 0755 /dev/stdin /usr/local/bin/kubeadm")
	return c
}

// run runs a shell command, without HOME as in a service.
func (c testContainer) run(stdin, script string) string {
	c.t.Helper()
	return docker(c.t, stdin, "exec", "--interactive", c.id, "env", "--unset=HOME", "/bin/sh", "-c", script)
}

// bootCloudInit lets cloud-init run the user data, or repeats a start.
func (c testContainer) bootCloudInit(userData string) {
	c.t.Helper()
	if userData != "" {
		c.run(userData, "mkdir -p /var/lib/cloud/seed/nocloud && cat > /var/lib/cloud/seed/nocloud/user-data")
		c.run("instance-id: i-1\nlocal-hostname: node-1\n", "cat > /var/lib/cloud/seed/nocloud/meta-data")
	}
	output := c.run("", "run-cloud-init 2>&1")
	if warnings := c.run("", "grep -E 'WARNING|ERROR' /var/log/cloud-init.log || true"); warnings != "" {
		c.t.Errorf("cloud-init reports problems:\n%s%s", warnings, output)
	}
}

// bootReader runs the user data with this package.
func (c testContainer) bootReader(userData string) {
	c.t.Helper()
	steps, err := cloudconfig.Parse([]byte(userData), cloudconfig.Metadata{LocalHostname: "node-1", InstanceID: "i-1"})
	if err != nil {
		c.t.Fatal(err)
	}
	output := c.run(cloudconfig.Script(steps), "mkdir -p /var/lib/slipway/bootstrap && cat > /run/script && HOME=/root sh /run/script")
	if !strings.Contains(output, "slipway: the bootstrap is done") {
		c.t.Errorf("the bootstrap failed:\n%s", output)
	}
}

func renderSpec(t *testing.T, text string) string {
	t.Helper()
	in := bootstrap.Input{
		Step: bootstrap.JoinWorker, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneVersion: "v1.36.3", ControlPlaneEndpoint: "192.0.2.1:6443",
		Discovery: bootstrap.Discovery{Token: "abcdef.0123456789abcdef", CACertHashes: []string{"sha256:" + strings.Repeat("0", 64)}},
		Secrets:   map[bootstrap.SecretKey][]byte{{Name: "files", Key: "binary"}: []byte(secretText), {Name: "files", Key: "password"}: []byte("$6$salt$bob\n")},
	}
	if err := yaml.UnmarshalStrict([]byte(text), &in.Spec); err != nil {
		t.Fatal(err)
	}
	out, err := bootstrap.Render(in)
	if err != nil {
		t.Fatal(err)
	}
	return string(out.Data)
}

// cloudInitImage builds the image with cloud-init.
func cloudInitImage(t *testing.T) string {
	t.Helper()
	if os.Getenv("SLIPWAY_TEST_DOCKER") == "" {
		t.Skip("needs a container engine: set SLIPWAY_TEST_DOCKER=1")
	}
	node := nodeImage()
	if exec.CommandContext(t.Context(), "docker", "image", "inspect", node).Run() != nil {
		t.Skipf("needs the node image %s: slipway image build", node)
	}
	image := fmt.Sprintf("localhost/slipway-cloudinit:%d", os.Getpid())
	t.Cleanup(func() { _ = exec.Command("docker", "rmi", image).Run() })
	if output, err := exec.CommandContext(t.Context(), "../../../test/upstream/cloudinit/build", node, image).CombinedOutput(); err != nil {
		t.Fatalf("build an image with cloud-init: %v\n%s", err, output)
	}
	return image
}

// nodeImage returns the image of SLIPWAY_TEST_NODE_IMAGE or of the newest Kubernetes version.
func nodeImage() string {
	if image := os.Getenv("SLIPWAY_TEST_NODE_IMAGE"); image != "" {
		return image
	}
	return containers.NodeImage(catalog.PinnedVersions()[0])
}

func TestSameResultAsCloudInitInDocker(t *testing.T) {
	image := cloudInitImage(t)
	for _, test := range comparisons(t) {
		t.Run(test.name, func(t *testing.T) {
			userData := renderSpec(t, test.spec)
			theirs, ours := newTestContainer(t, image), newTestContainer(t, image)
			var running sync.WaitGroup
			running.Go(func() { ours.bootReader(userData) })
			theirs.bootCloudInit(userData)
			running.Wait()
			if test.restart {
				theirs.bootCloudInit("")
				ours.run("", "sh /var/lib/slipway/boot-commands")
			}
			want, got := theirs.run("", facts), ours.run("", facts)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-cloud-init +slipway):\n%s", diff)
			}
			for _, line := range test.want {
				if !strings.Contains(want, line) {
					t.Errorf("cloud-init's result lacks %q:\n%s", line, want)
				}
			}
		})
	}
	t.Run("valid sections for disks and time", func(t *testing.T) {
		userData := renderSpec(t, `
ntp: {enabled: true, servers: [0.pool.example.org]}
diskSetup:
  partitions:
  - {device: /dev/sdb, layout: true, overwrite: false, tableType: gpt}
  - {device: /dev/sdc, tableType: gpt, diskLayout: [{percentage: 30}, {percentage: 20, partitionType: LinuxSwap}]}
  filesystems:
  - {device: /dev/sdb, filesystem: ext4, label: etcd_disk, partition: auto, overwrite: false, extraOpts: [-E, "lazy_itable_init=1"]}
mounts:
- [LABEL=etcd_disk, /var/lib/etcd]
- [/dev/sdc2, none, swap, sw]
`)
		_, withoutTemplate, _ := strings.Cut(userData, "\n")
		if output := newTestContainer(t, image).run(withoutTemplate, "cat > /run/config && cloud-init schema --config-file /run/config 2>&1"); !strings.Contains(output, "Valid cloud-config") {
			t.Errorf("cloud-init refuses the sections:\n%s", output)
		}
	})
}
