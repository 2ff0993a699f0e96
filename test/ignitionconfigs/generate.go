// SPDX-License-Identifier: Apache-2.0

// Package ignitionconfigs generates KubeadmConfigs of the format ignition, for the comparisons with Cluster API and with Ignition.
package ignitionconfigs

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"strings"
	"time"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
)

var (
	texts    = []string{"", "one", "a: b\n  c # d\n", "blank lines\n\n\n", "\nlate", "dos\r\nlines\r\n", "100% ü+&?\t\"{{ ds.meta_data.hostname }}\" ${A}"}
	commands = []string{"true", "echo 'a: b' # c", "cat <<E\n  {{ v1.region }}\nE\n", "sed -i s/A/b/ /etc/kubeadm.yml"}
	// sections have the alternatives for each top-level key of a Container Linux Config. Some repeat entries that the other fields produce.
	sections = [][]string{
		{
			"storage: {files: [{path: /srv/0, mode: 0600, contents: {inline: replaced}}, {path: /srv//new, mode: 0444, user: {id: 7}}]}",
			"storage: {files: [{path: /srv/0, append: true, contents: {inline: more}}, {path: /srv/old, append: true, mode: 0640, contents: {inline: more}}]}",
			"storage: {directories: [{path: /srv/d/, mode: 0750, group: {id: 8}}], links: [{path: /srv/l/soft, target: ../old}]}",
			"storage: {files: [{path: /srv/old, mode: 0644, contents: {remote: {url: 'data:;base64,H4sIAAAAAAAAA6sAAIMW3IwBAAAA', compression: gzip}}}]}",
			"storage: {disks: [{device: /dev/none0, partitions: [{label: a, size: 1GiB}, {}]}], raid: [{name: r, level: raid1, devices: [/dev/a, /dev/b]}]}",
			"storage: {filesystems: [{name: x, mount: {device: /dev/nonex, format: xfs, create: {force: true, options: [-q]}}}]}",
		},
		{
			`systemd: {units: [{name: kubeadm.service, enabled: true, dropins: [{name: 10-a.conf, contents: "[Unit]\nAfter=containerd.service"}]}]}`,
			`systemd: {units: [{name: a.service, enable: true, contents: "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target"}]}`,
		},
		{"passwd: {users: [{name: user0, uid: 1234, ssh_authorized_keys: [k, k]}], groups: [{name: g, gid: 4321}]}"},
		{`networkd: {units: [{name: a.network, contents: "[Match]\nName=a", dropins: [{name: b.conf, contents: "[Network]\nDHCP=yes"}]}]}`},
		{"locksmith: {reboot_strategy: 'off'}", "docker: {flags: [--debug]}", "ignition: {timeouts: {http_total: 5}}"},
		{"", "", "", "misspelled: true", "update: [wrong type]"},
	}
)

func pick[T any](r *rand.Rand, values ...T) T { return values[r.IntN(len(values))] }

func optional(r *rand.Rand) *bool { return pick(r, nil, new(true), new(false)) }

// Generate returns the input of a seed. About one in five has an additionalConfig that is invalid, or fails with strict.
func Generate(seed uint64) bootstrap.Input {
	r := rand.New(rand.NewPCG(seed, 0))
	spec := bootstrapv1.KubeadmConfigSpec{Format: bootstrapv1.Ignition, Verbosity: pick(r, nil, new(int32(5)))}
	spec.PreKubeadmCommands, spec.PostKubeadmCommands = commands[:r.IntN(5)], commands[r.IntN(5):]
	spec.NTP = bootstrapv1.NTP{Enabled: optional(r), Servers: pick(r, nil, []string{"a.example", "192.0.2.9"})}
	for i := range r.IntN(4) {
		file := bootstrapv1.File{
			Path: fmt.Sprint("/srv/", i), Content: pick(r, texts...), Append: optional(r),
			Owner: pick(r, "", "root:root", "daemon", "bin:adm", ":adm", "bin:"), Permissions: pick(r, "0600", "0644", "0755"),
		}
		if r.IntN(3) == 0 {
			file.Encoding, file.Content = bootstrapv1.Base64, base64.StdEncoding.EncodeToString([]byte(file.Content+"\x00\xff"))
		}
		spec.Files = append(spec.Files, file)
	}
	for i := range r.IntN(3) {
		spec.Users = append(spec.Users, bootstrapv1.User{
			Name: fmt.Sprint("user", i), Gecos: pick(r, "", "A User"), Groups: pick(r, "", "adm", "adm, sudo", "adm,sudo"), HomeDir: pick(r, "", "/home/h"),
			Shell: pick(r, "", "/bin/sh"), Passwd: pick(r, "", "$6$salt$hash"), PrimaryGroup: pick(r, "", "users"), LockPassword: optional(r),
			Sudo: pick(r, "", "ALL=(ALL) NOPASSWD:ALL"), SSHAuthorizedKeys: pick(r, nil, []string{"ssh-ed25519 AAAA a@b", "ssh-rsa BBBB\n"}),
		})
	}
	for i := range r.IntN(3) {
		device, label, disks := fmt.Sprint("/dev/none", i), fmt.Sprint("data", i), &spec.DiskSetup
		disks.Partitions = append(disks.Partitions, bootstrapv1.Partition{Device: device, Layout: optional(r), Overwrite: optional(r)})
		disks.Filesystems = append(disks.Filesystems, bootstrapv1.Filesystem{
			Device: device + "p1", Filesystem: pick(r, "ext4", "xfs"), Label: label, Overwrite: new(r.IntN(2) == 0), ExtraOpts: pick(r, nil, []string{"-E", "a=1,b=1"}),
		})
		spec.Mounts = append(spec.Mounts, []string{label, "/var/lib/" + label, "noatime", "nodev"}[:2+r.IntN(3)])
	}
	var additional []string
	for _, alternatives := range sections {
		if r.IntN(2) == 0 {
			additional = append(additional, pick(r, alternatives...))
		}
	}
	spec.Ignition.ContainerLinuxConfig = bootstrapv1.ContainerLinuxConfig{AdditionalConfig: strings.Join(additional, "\n"), Strict: optional(r)}
	return Input(pick(r, bootstrap.Init, bootstrap.JoinControlPlane, bootstrap.JoinWorker), spec)
}

// Input completes a spec. Its certificates and keys contain their purposes.
func Input(step bootstrap.Step, spec bootstrapv1.KubeadmConfigSpec) bootstrap.Input {
	pair := func(purpose string) bootstrap.KeyPair {
		return bootstrap.KeyPair{Cert: []byte(purpose + " certificate\n"), Key: []byte(purpose + " key\n")}
	}
	return bootstrap.Input{
		Spec: spec, Step: step, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneEndpoint: "192.0.2.1:6443",
		Certificates: bootstrap.Certificates{ClusterCA: pair("ca"), EtcdCA: pair("etcd"), FrontProxyCA: pair("proxy"), ServiceAccount: pair("sa")},
		Discovery:    bootstrap.Discovery{Token: "abcdef.0123456789abcdef", TokenTTL: time.Minute, CACertHashes: []string{"sha256:" + strings.Repeat("0", 64)}},
	}
}
