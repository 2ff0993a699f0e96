// SPDX-License-Identifier: Apache-2.0

package cloudconfig_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
	"github.com/slipway-project/slipway/internal/system/shell"
	"github.com/slipway-project/slipway/test/ignitionconfigs"
)

func ignitionInput(t *testing.T, step bootstrap.Step, text string) bootstrap.Input {
	t.Helper()
	spec := bootstrapv1.KubeadmConfigSpec{Format: bootstrapv1.Ignition}
	if err := yaml.UnmarshalStrict([]byte(text), &spec); err != nil {
		t.Fatal(err)
	}
	return ignitionconfigs.Input(step, spec)
}

func stepsOf(t *testing.T, in bootstrap.Input) []cloudconfig.Step {
	t.Helper()
	out, err := bootstrap.Render(in)
	if err != nil {
		t.Fatal(err)
	}
	steps, err := cloudconfig.ParseAnyFormat(out.Data, cloudconfig.Metadata{})
	if err != nil {
		t.Fatal(err)
	}
	return steps
}

func contentAt(steps []cloudconfig.Step, path string) (content string) {
	for _, step := range steps {
		if file, ok := step.(cloudconfig.WriteFile); ok && file.Path == path {
			content = string(file.Content)
		}
	}
	return content
}

func debianIgnition(t *testing.T, pattern string) string {
	t.Helper()
	cache, _ := os.UserCacheDir()
	found, _ := filepath.Glob(filepath.Join(cache, "slipway-tests/ignition", pattern))
	if len(found) == 0 {
		t.Skip("needs Debian's Ignition: hack/prerequisites ignition")
	}
	return found[0]
}

// version3 returns nil for a seed that version 2.3 refuses too.
func version3(t *testing.T, seed uint64) []byte {
	t.Helper()
	in := ignitionconfigs.Generate(seed)
	if _, err := bootstrap.Render(in); err != nil {
		return nil
	}
	in.Spec.Ignition.Version = "3.3"
	out, err := bootstrap.Render(in)
	if err != nil {
		t.Fatalf("seed %d: %v", seed, err)
	}
	return out.Data
}

func TestIgnitionValidatesVersion3(t *testing.T) {
	program, judged := debianIgnition(t, "usr/bin/ignition-validate"), 0
	for seed := range uint64(150) {
		data := version3(t, seed)
		if data == nil {
			continue
		}
		command := exec.CommandContext(t.Context(), program, "-")
		command.Stdin = bytes.NewReader(data)
		if output, err := command.CombinedOutput(); err != nil || len(output) > 0 { // unknown keys are only warnings
			t.Fatalf("seed %d: %v: %s\n%s", seed, err, output, data)
		}
		judged++
	}
	if judged < 100 {
		t.Errorf("only %d configurations are valid", judged)
	}
}

// Ignition applies version 3.3 to a folder, and this package applies 2.3 to the container. Outside a boot, Ignition leaves out accounts and disks.
func TestSameFilesAsIgnitionInDocker(t *testing.T) {
	program := debianIgnition(t, "usr/lib/dracut/modules.d/*/ignition")
	if os.Getenv("SLIPWAY_TEST_DOCKER") == "" || exec.CommandContext(t.Context(), "docker", "image", "inspect", nodeImage()).Run() != nil {
		t.Skip("needs a container engine and the node image: set SLIPWAY_TEST_DOCKER=1")
	}
	const (
		places  = "srv etc/kubernetes etc/kubeadm.yml etc/sudoers.d etc/ssh etc/ntp.conf etc/flatcar etc/systemd/system etc/systemd/network"
		prepare = "set -e; umask 022; rm -rf " + places + "; mkdir srv; echo old > srv/old; "
		list    = "; find " + places + ` ! -name '*.mount' -printf '%p %M %U:%G %l\n' -type f -exec md5sum {} + 2>/dev/null | sort`
	)
	c := newTestContainer(t, nodeImage())
	docker(t, "", "cp", program, c.id+":/usr/local/bin/ignition-apply")
	// Each side runs all seeds in one script, because an exec is slow.
	const section = "echo seed %d; printf %%s %s | sh -c %s\n"
	var theirs, ours strings.Builder
	judged := 0
	for seed := range uint64(16) {
		data := version3(t, seed)
		if data == nil {
			continue
		}
		judged++
		fmt.Fprintf(&theirs, section, seed, shell.Literal(string(data)), shell.Literal(`cd "$(mktemp -d)"; `+prepare+"mkdir etc; cp /etc/passwd /etc/group etc; "+
			"ignition-apply --offline --ignore-unsupported --root . - >&2; grep -rqx 'enable kubeadm.service' etc/systemd/system-preset"+list))
		in := ignitionconfigs.Generate(seed)
		steps := slices.DeleteFunc(stepsOf(t, in), func(step cloudconfig.Step) bool {
			setup, _ := step.(cloudconfig.Setup)
			return setup.Starts || strings.HasPrefix(setup.What, "create user")
		})
		fmt.Fprintf(&ours, section, seed, shell.Literal(cloudconfig.PlainScript(steps)),
			shell.Literal("cd /; "+prepare+"mkdir -p "+cloudconfig.StateDirectory+"; sh -e >&2"+list))
	}
	want, got := c.run(theirs.String(), "sh -e"), c.run(ours.String(), "sh -e")
	if diff := cmp.Diff(want, got); diff != "" || judged == 0 || strings.Count(want, "etc/kubeadm.yml -rw------- 0:0") != judged {
		t.Fatalf("-Ignition +Slipway:\n%s\n%s", diff, want)
	}
}

const unitsSpec = `
files: [{path: /usr/local/bin/kubeadm, permissions: "0755", content: "#!/bin/sh\necho kubeadm $*; grep ' name:' /etc/kubeadm.yml"}]
users: [{name: core, groups: docker, sshAuthorizedKeys: [ssh-ed25519 AAAA]}]
mounts: [[data, /data]]
joinConfiguration: {nodeRegistration: {name: "${NAME}"}}
preKubeadmCommands: ['sed -i "s/\${NAME}/$NAME/" /etc/kubeadm.yml']
postKubeadmCommands: [id core, cat /home/core/.ssh/authorized_keys /etc/default/kubelet, ls /tmp/kubeadm.yml]
ignition:
  version: "3.3"
  containerLinuxConfig:
    additionalConfig: |
      systemd:
        units:
        - {name: kubeadm.service, dropins: [{name: a.conf, contents: "[Unit]\nAfter=name.service\n[Service]\nEnvironmentFile=/run/name"}]}
        - {name: missing.service, enabled: true}
        - {name: locksmithd.service, mask: true}
        - name: name.service
          enabled: true
          contents: "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo NAME=from-unit > /run/name'\n[Install]\nWantedBy=multi-user.target"
`

func testIgnitionUnits(t *testing.T, node cloudconfig.Node) {
	run := func(script string) {
		if out, stderr, code, err := node.Exec(t.Context(), []string{"sh", "-c", script}, nil); err != nil || code != 0 {
			t.Fatalf("%s: %d, %v: %s%s", script, code, err, out, stderr)
		}
	}
	boot := func(spec string, wants ...string) {
		t.Helper()
		run("systemctl stop slipway-bootstrap; systemctl reset-failed; rm -rf /run/cluster-api " + cloudconfig.StateDirectory)
		steps := cloudconfig.WithProviderID(cloudconfig.AdaptToContainers(stepsOf(t, ignitionInput(t, bootstrap.JoinWorker, spec))), "id")
		if err := cloudconfig.Start(t.Context(), node, steps, 5*time.Minute); err != nil {
			t.Fatal(err)
		}
		state := waitForEnd(t, node)
		got := fmt.Sprintln(state.Phase, state.Sentinel, state.Skipped, state.Output)
		for _, want := range wants {
			if !strings.Contains(got, want) {
				t.Errorf("want %q in: %s", want, got)
			}
		}
	}
	boot(unitsSpec, "Succeeded true", "unit data.mount", "unit missing.service",
		"kubeadm join --ignore", "from-unit", "(docker)", "ssh-ed25519", "provider-id=id\"")
	boot("preKubeadmCommands: [ls /nowhere]", "Failed false", "cannot access '/nowhere'")
	boot("preKubeadmCommands: [exit 0]", "Failed false", "has not run kubeadm")
	boot("preKubeadmCommands: [systemctl stop --no-block slipway-bootstrap, sleep 600]", "Failed false", "was stopped")
	run("timeout 60 sh -c 'while systemctl is-active kubeadm | grep -q activating; do sleep 0.1; done'")
}

func TestIgnitionJoinsDuringRotation(t *testing.T) {
	in := ignitionInput(t, bootstrap.JoinControlPlane, "postKubeadmCommands: [echo after]")
	in.RotatingAuthorities, in.Certificates.ClusterCA.Cert = true, []byte("-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")
	steps := cloudconfig.AdaptToContainers(stepsOf(t, in))
	if contentAt(steps, "/etc/kubernetes/pki/ca-signer.crt") == "" {
		t.Error("the signer's certificate is missing")
	}
	script := strings.ReplaceAll(contentAt(steps, "/etc/kubeadm.sh"), "/run/cluster-api", t.TempDir())
	for result, calls := range map[bool]int{true: 2, false: 1} {
		programs := fmt.Sprintf(`kubeadm() { echo "$@"; %t; }; sed() { :; }; base64() { :; }; mv() { :; }`, result)
		output, err := exec.CommandContext(t.Context(), "bash", "-c", programs+"\n"+script).Output()
		if (err == nil) != result || bytes.Contains(output, []byte("after")) != result || bytes.Count(output, []byte("--config /etc/kubeadm.yml")) != calls {
			t.Errorf("with a kubeadm that returns %t: %v\n%s", result, err, output)
		}
	}
}

func TestUpdateWritesTheFilesOfIgnition(t *testing.T) {
	in := ignitionInput(t, bootstrap.JoinWorker, `files: [{path: /a, content: "{{ v1.instance_id }}"}]`)
	update, err := bootstrap.RenderUpdate(in, bootstrapv1.KubeadmConfigSpec{}, "node", bootstrapv1.APIEndpoint{})
	steps, parseErr := cloudconfig.Parse(update.Changes, cloudconfig.Metadata{InstanceID: "id"})
	if got, want := contentAt(steps, "/a"), "{{ v1.instance_id }}\n"; got != want || contentAt(stepsOf(t, in), "/a") != want {
		t.Errorf("got %q, %v, %v", got, err, parseErr)
	}
}

func TestKubeletSlice(t *testing.T) {
	for root, added := range map[string]int{"/kubelet": 1, "/": 0} {
		for _, version := range []string{"v1.30.0", "v1.37.0"} {
			in := ignitionInput(t, bootstrap.JoinWorker, "joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: cgroup-root, value: "+root+"}]}}")
			in.KubernetesVersion = version
			if steps := stepsOf(t, in); len(cloudconfig.WithKubeletSlice(steps)) != len(steps)+added {
				t.Errorf("%s, %s: want %d further steps", version, root, added)
			}
		}
	}
}
