// SPDX-License-Identifier: Apache-2.0

package nodeupdate

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/safety/nodefiles"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

func TestClassesAndAgentAgreeOnPaths(t *testing.T) {
	classes := []string{builtin.SysctlFile, builtin.ModulesFile, builtin.PatchesFolder, builtin.ControlPlaneFolder, nodefiles.Marker}
	agent := []string{protocol.SysctlFile, protocol.ModulesFile, protocol.PatchesFolder, protocol.ControlPlaneFolder, protocol.MarkerFile}
	if !slices.Equal(classes, agent) {
		t.Errorf("the classes have %q, and the agent has %q", classes, agent)
	}
}

func renderChange(from, to bootstrapv1.KubeadmConfigSpec, facts protocol.Facts) (protocol.Work, error) {
	in := bootstrap.Input{
		Spec: to, Step: bootstrap.JoinControlPlane, ClusterName: "demo", KubernetesVersion: "v1.37.1", ControlPlaneEndpoint: "192.0.2.1:6443",
		Secrets: map[bootstrap.SecretKey][]byte{{Name: "s", Key: "k"}: []byte("secret")},
	}
	return render(target{&clusterv1.Machine{}, access.Node{Address: "192.0.2.2", Updater: plainUpdater{}}}, inplace.Prepare{Old: from, New: to}, in, facts)
}

func TestKubeletPatchKeepsTheQuickProbes(t *testing.T) {
	var plain bootstrapv1.KubeadmConfigSpec
	first := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{{Path: builtin.KubeletPatchFile, Content: "{}"}}}
	joined := first
	first.InitConfiguration.Patches.Directory, joined.JoinConfiguration.Patches.Directory = builtin.PatchesFolder, builtin.PatchesFolder
	for _, patched := range []bootstrapv1.KubeadmConfigSpec{first, joined} {
		for _, old := range []bootstrapv1.KubeadmConfigSpec{plain, patched} {
			got, err := renderChange(old, patched, protocol.Facts{QuickProbes: true})
			copied, probes := strings.Index(got.Files, "cp -R "+builtin.PatchesFolder), strings.Index(got.Files, "joined-patches/etcd+json.json")
			if err != nil || strings.Count(got.Kubeadm, "patches:") != 1 || !strings.Contains(got.Kubeadm, "/joined-patches}") ||
				strings.Index(got.Files, builtin.KubeletPatchFile) >= copied || copied > probes {
				t.Errorf("%v:\n%s\n%s", err, got.Kubeadm, got.Files)
			}
		}
		if got, err := renderChange(plain, patched, protocol.Facts{}); err != nil || !strings.Contains(got.Kubeadm, builtin.PatchesFolder) {
			t.Errorf("a node without quick probes gets %v:\n%s", err, got.Kubeadm)
		}
		got, err := renderChange(patched, plain, protocol.Facts{QuickProbes: true})
		if err != nil || !strings.Contains(got.Kubeadm, "/run/slipway/patches}") || !slices.Equal(got.Removed, []string{builtin.KubeletPatchFile}) {
			t.Errorf("the removal of %q gives %v:\n%s", got.Removed, err, got.Kubeadm)
		}
		if _, err := renderChange(patched, plain, protocol.Facts{KubeletIsOwn: true}); !strings.Contains(fmt.Sprint(err), "would keep the old settings") {
			t.Errorf("a removal without the cluster's configuration gives %v", err)
		}
		if _, err := renderChange(patched, patched, protocol.Facts{KubeletIsOwn: true}); err != nil {
			t.Errorf("an unchanged patch needs the API: %v", err)
		}
	}
}

// The trial runs the script, and must not reach the kernel.
func TestKernelFilesAndSecretsGoToTheAgent(t *testing.T) {
	secret := bootstrapv1.File{Path: "/secret"}
	secret.ContentFrom.Secret.Name, secret.ContentFrom.Secret.Key = "s", "k"
	old := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{secret}}
	next := bootstrapv1.KubeadmConfigSpec{Files: []bootstrapv1.File{secret, {Path: builtin.SysctlFile, Content: "a = 1\n"}}}
	got, err := renderChange(old, next, protocol.Facts{})
	if err != nil || got.Kernel[builtin.SysctlFile] != "a = 1\n" || strings.Contains(got.Files, "sysctl") || !slices.Contains(got.Written, builtin.SysctlFile) ||
		fmt.Sprintf("%s %s", got.Secrets, got.SecretPaths) != "[secret] [/secret]" {
		t.Errorf("got %+v, %v", got, err)
	}
}
