// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

func render(t *testing.T, step bootstrap.Step, version, spec string) string {
	t.Helper()
	pair := bootstrap.KeyPair{Cert: []byte("certificate\n"), Key: []byte("key\n")}
	in := bootstrap.Input{
		Step: step, ClusterName: "demo", KubernetesVersion: version, ControlPlaneEndpoint: "10.0.0.2:6443",
		Discovery:    bootstrap.Discovery{TokenTTL: time.Minute, Token: "abcdef.0123456789abcdef", CACertHashes: []string{"sha256:" + strings.Repeat("0", 64)}},
		Certificates: bootstrap.Certificates{ClusterCA: pair, EtcdCA: pair, FrontProxyCA: pair, ServiceAccount: pair},
	}
	if err := yaml.UnmarshalStrict([]byte(spec), &in.Spec); err != nil {
		t.Fatal(err)
	}
	return string(must(bootstrap.Render(in)).Data)
}

// describe has the full text of the steps, without indentation and line breaks.
func describe(steps []cloudconfig.Step) string {
	var text string
	for _, step := range steps {
		switch step := step.(type) {
		case cloudconfig.WriteFile:
			text += string(step.Content) + " "
		default:
			text += fmt.Sprintf("%v ", step)
		}
	}
	return strings.Join(strings.Fields(text), " ")
}

func TestAdaptation(t *testing.T) {
	const (
		advertised = "advertiseAddress: 10.0.0.5"
		nodeIP     = "{node-ip 10.0.0.5}"
		ownNodeIP  = "joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: node-ip, value: 10.1.1.1}]}}"
	)
	for name, test := range map[string]struct {
		step           bootstrap.Step
		spec           string
		container      bool
		want, unwanted []string
	}{
		"init": {
			step: bootstrap.Init, unwanted: []string{"maxPerCore", "NumCPU"},
			want: []string{"localAPIEndpoint: " + advertised, nodeIP, "errors=Swap,SystemVerification "},
		},
		"init with a port": {
			step: bootstrap.Init, spec: "initConfiguration: {localAPIEndpoint: {bindPort: 7443}}", want: []string{"bindPort: 7443 " + advertised},
		},
		"small container": {
			step: bootstrap.Init, container: true, want: []string{advertised, "maxPerCore: 0", "errors=NumCPU,Mem", "errors=Swap,SystemVerification,"},
		},
		"join":   {step: bootstrap.JoinControlPlane, want: []string{"controlPlane:", advertised, nodeIP, "errors=Swap,SystemVerification "}},
		"worker": {step: bootstrap.JoinWorker, want: []string{nodeIP}, unwanted: []string{"advertiseAddress", "controlPlane:"}},
		"own advertiseAddress": {
			step: bootstrap.JoinControlPlane, spec: "joinConfiguration: {controlPlane: {localAPIEndpoint: {advertiseAddress: 10.1.1.1}}}",
			want: []string{`advertiseAddress: "10.1.1.1"`, nodeIP}, unwanted: []string{advertised},
		},
		"own node-ip": {step: bootstrap.JoinWorker, spec: ownNodeIP, want: []string{"10.1.1.1"}, unwanted: []string{nodeIP}},
		"own node-ip in a file": {
			step: bootstrap.JoinWorker, spec: "files: [{path: /etc/default/kubelet, content: KUBELET_EXTRA_ARGS=--node-ip=10.1.1.1}]", unwanted: []string{nodeIP},
		},
		"label with node-ip": {
			step: bootstrap.JoinWorker, spec: "joinConfiguration: {nodeRegistration: {kubeletExtraArgs: [{name: node-labels, value: node-ip=fixed}]}}",
			want: []string{nodeIP},
		},
		"users and ntp": {
			step: bootstrap.JoinWorker, spec: "{users: [{name: admin, gecos: Replaced}, {name: new, gecos: Created}], ntp: {enabled: true}}",
			want: []string{"{user admin the host's own accounts stay as they are}", "Created", "could not be undone"}, unwanted: []string{"Replaced"},
		},
	} {
		// kubeadm's format changes with v1.31.
		for _, version := range []string{"v1.30.0", "v1.37.1"} {
			steps := must(cloudconfig.Parse([]byte(render(t, test.step, version, test.spec)), cloudconfig.Metadata{LocalHostname: "a"}))
			before, operation := describe(steps), StartBootstrap{ProviderID: "slipway://a/1", IgnoreSize: test.container}
			operation.Settings = Settings{NodeAddress: "10.0.0.5", Container: test.container}
			got := describe(adapt(steps, operation, []string{"admin"}))
			has := func(part string) bool { return strings.Contains(got, part) }
			lacks := slices.DeleteFunc(append([]string{"{provider-id slipway://a/1}"}, test.want...), has)
			if len(lacks) > 0 || slices.ContainsFunc(test.unwanted, has) {
				t.Errorf("%s, %s: want %q and not %q in\n%s", name, version, lacks, test.unwanted, got)
			}
			if want := test.step != bootstrap.JoinWorker && version != "v1.30.0"; has("startupProbe") != want {
				t.Errorf("%s, %s: patches of the static Pods: got %t", name, version, !want)
			}
			if describe(steps) != before {
				t.Errorf("%s: the original steps changed", name)
			}
		}
	}
}

func TestBootstrapIsRecordedFirst(t *testing.T) {
	h := newHost(t)
	h.do(h.installation("a")...)
	start := StartBootstrap{On: claimed("a"), Secret: "data", ProviderID: "slipway://a/1", Hostname: "a", Settings: Settings{NodeAddress: "10.0.0.5"}}
	h.bootstrapData = "#!/bin/sh"
	h.refuses(start, "InvalidBootstrapData", "Secret /data")
	h.bootstrapData = render(t, bootstrap.JoinWorker, "v1.37.1",
		`{files: [{path: /etc/motd, content: a}], users: [{name: admin}, {name: new, homeDir: /srv/new, sudo: "ALL=(ALL) ALL"}]}`)
	h.do(start)
	for file, parts := range map[string][]string{
		"recorded":  {`"/etc/motd"`, `"/srv/new"`, `"` + cloudconfig.SudoersFile + `"`, `"users":["admin","new"]`},
		"bootstrap": {"skipped user admin", "create user new", "--node-ip=10.0.0.5"},
	} {
		for _, part := range parts {
			if got := contentOf(h.control + "/" + file); !strings.Contains(got, part) {
				t.Errorf("%s lacks %s:\n%s", file, part, got)
			}
		}
	}
}

func TestNodeKeepsItsName(t *testing.T) {
	steps := must(cloudconfig.Parse([]byte(render(t, bootstrap.JoinWorker, "v1.37.1", "")), cloudconfig.Metadata{}))
	if adapted := adapt(steps, StartBootstrap{}, nil); adapted[len(adapted)-1] != (cloudconfig.KeepNodeName{}) {
		t.Errorf("the bootstrap ends with %q", adapted[len(adapted)-1].Title())
	}
	renamed := &hostsv1.Host{Spec: hostsv1.HostSpec{Claim: &hostsv1.HostClaim{}}}
	renamed.Status.System.Hostname = "a.example.com"
	if got := describe(updater{host: renamed, nodeName: "a"}.Adapt(steps)); !strings.Contains(got, "{hostname-override a}") {
		t.Errorf("the update does not name the Node: %s", got)
	}
}

func TestControlPlanesAcceptAnEmptyDisk(t *testing.T) {
	for _, step := range []bootstrap.Step{bootstrap.Init, bootstrap.JoinControlPlane} {
		steps := must(cloudconfig.Parse([]byte(render(t, step, "v1.37.1", "")), cloudconfig.Metadata{}))
		if !strings.Contains(cloudconfig.Script(adapt(steps, StartBootstrap{IgnoreSize: true}, nil)), " $(slipway_empty_disks) ") {
			t.Errorf("%v: kubeadm would refuse lost+found", step)
		}
	}
}

func TestControlPlanesCheckTheirMirrorPods(t *testing.T) {
	steps := must(cloudconfig.Parse([]byte(render(t, bootstrap.JoinControlPlane, "v1.37.1", "")), cloudconfig.Metadata{}))
	if !strings.Contains(cloudconfig.Script(adapt(steps, StartBootstrap{}, nil)), cloudconfig.MirrorPodCheck().Script) {
		t.Error("the bootstrap lacks the check")
	}
}
