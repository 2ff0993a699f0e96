// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

type plainUpdater struct{ access.Updater }

func (plainUpdater) Metadata() cloudconfig.Metadata {
	return cloudconfig.Metadata{LocalHostname: "one"}
}
func (plainUpdater) Adapt(steps []cloudconfig.Step) []cloudconfig.Step { return steps }

func TestRender(t *testing.T) {
	parse := func(text string) (spec bootstrapv1.KubeadmConfigSpec) {
		const common = `
files:
- {path: /same, content: a}
- {path: /appended, append: true, contentFrom: {secret: {name: s, key: k}}}
- {path: /secret, contentFrom: {secret: {name: s, key: k}}}`
		if err := yaml.UnmarshalStrict([]byte(common+text), &spec); err != nil {
			t.Fatal(err)
		}
		return spec
	}
	prepare := inplace.Prepare{Old: parse(`
- {path: /changed, content: a}
- {path: "/{{ v1.local_hostname }}", contentFrom: {secret: {name: deleted, key: k}}}`), New: parse(`
- {path: /changed, content: "{{ v1.local_hostname }}"}
joinConfiguration: {nodeRegistration: {taints: [{key: a, effect: NoExecute}], kubeletExtraArgs: [{name: max-pods, value: "7"}]}}`)}
	in := bootstrap.Input{
		Spec: prepare.New, Step: bootstrap.JoinWorker, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneEndpoint: "192.0.2.1:6443",
		Secrets: map[bootstrap.SecretKey][]byte{{Name: "s", Key: "k"}: []byte("secret")},
	}
	on := target{&clusterv1.Machine{}, access.Node{Address: "192.0.2.2", Updater: plainUpdater{}}}
	encode := func(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }
	got, err := render(on, prepare, in, protocol.Facts{Kubelet: "shared"})
	if err != nil || !slices.Equal(got.Written, []string{"/secret", "/changed"}) || !slices.Equal(got.Removed, []string{"/one"}) {
		t.Fatalf("writes %q and removes %q: %v", got.Written, got.Removed, err)
	}
	text := got.Kubeadm + got.Files
	for _, want := range []string{"max-pods", "a:NoExecute,node.cluster.x-k8s.io/uninitialized", "192.0.2.2", "---\nshared", encode("one"), encode("secret")} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
	in.Secrets = nil
	if _, err := render(on, prepare, in, protocol.Facts{}); err == nil || !strings.Contains(err.Error(), "Secret s has no key") {
		t.Errorf("a missing Secret gives %v", err)
	}
}

func TestNewProbesCauseNoRestart(t *testing.T) {
	on := target{&clusterv1.Machine{}, access.Node{Address: "192.0.2.2", Updater: plainUpdater{}}}
	in := bootstrap.Input{Step: bootstrap.JoinControlPlane, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneEndpoint: "192.0.2.1:6443"}
	for _, test := range []struct {
		from      string
		has, want bool
	}{{"v1.37.1", false, false}, {"v1.37.1", true, true}, {"v1.37.0", false, true}} {
		got, err := render(on, inplace.Prepare{From: test.from, To: "v1.37.1"}, in, protocol.Facts{QuickProbes: test.has})
		if err != nil || strings.Contains(got.Kubeadm, "patches:") != test.want {
			t.Errorf("%+v: %v\n%s", test, err, got.Kubeadm)
		}
	}
}

func TestOtherNamesRenewTheCertificates(t *testing.T) {
	on := target{&clusterv1.Machine{}, access.Node{Updater: plainUpdater{}}}
	on.machine.Labels = map[string]string{clusterv1.MachineControlPlaneLabel: ""}
	for names, want := range map[string]bool{"b.example a.example": false, "b.example": true, "c.example a.example b.example": true} {
		var prepare inplace.Prepare
		prepare.Old.ClusterConfiguration.APIServer.CertSANs = []string{"a.example", "b.example"}
		prepare.New.ClusterConfiguration.APIServer.CertSANs = strings.Fields(names)
		in := bootstrap.Input{
			Spec: prepare.New, Step: bootstrap.JoinControlPlane, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneEndpoint: "192.0.2.1:6443",
		}
		got, err := render(on, prepare, in, protocol.Facts{Endpoint: "192.0.2.2:6443"})
		if err != nil || got.Names != want || (got.Certificates != "") != want {
			t.Errorf("%s: got %+v, %v", names, got, err)
		}
		for _, name := range append(strings.Fields(names), "192.0.2.1", "192.0.2.2") {
			if !strings.Contains(got.Kubeadm, name) {
				t.Errorf("%s is missing in:\n%s", name, got.Kubeadm)
			}
		}
	}
}
