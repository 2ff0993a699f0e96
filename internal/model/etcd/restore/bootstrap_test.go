// SPDX-License-Identifier: Apache-2.0

package restore

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// The provider for containers appends the last document.
const initConfiguration = `apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
kubernetesVersion: %s
---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {advertiseAddress: 192.0.2.1}
nodeRegistration: {name: new, criSocket: "unix://%[2]s/none.sock"}
patches: {directory: %[2]s/patches}
skipPhases: [preflight, %[3]s]
---
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
`

// onMachine has the real kubeadm, in dry runs. The restored cluster is a folder with a file for each ConfigMap.
const onMachine = `kubeadm() { "$SLIPWAY_TEST_BINARIES/kubeadm" "$@" --dry-run; }
kubectl() { case "$*" in *kubelet-config*) cat kubelet-config ;; *) cat cluster-info ;; esac; }
systemctl() { echo "systemctl $*"; }
sleep() { :; }
`

func TestKubeadmKeepsRestoredSettings(t *testing.T) {
	t.Run("cloud-config", func(t *testing.T) { testRestoredSettings(t, bootstrapv1.CloudConfig, "/run/kubeadm/", "kubeadm.yaml") })
	t.Run("ignition", func(t *testing.T) { testRestoredSettings(t, bootstrapv1.Ignition, "/tmp/", "kubeadm.yml") })
}

// testRestoredSettings takes the place of kubeadm's configuration after kubeadm has run.
func testRestoredSettings(t *testing.T, format bootstrapv1.Format, folder, config string) {
	binaries, root := os.Getenv("SLIPWAY_TEST_BINARIES"), t.TempDir()
	if binaries == "" {
		t.Skip("SLIPWAY_TEST_BINARIES names no folder with kubeadm")
	}
	run := func(script string) string {
		below := strings.NewReplacer(folder, "", "/run/cluster-api/", "", "/etc/kubernetes/", "", "/var/lib/kubelet/", "")
		command := exec.Command("sh", "-ec", onMachine+below.Replace(script))
		command.Dir, command.Env = root, append(os.Environ(), "KUBEADM_INIT_DRYRUN_DIR="+root)
		output, err := command.CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return string(output)
	}
	spec := InitSpec(bootstrapv1.KubeadmConfigSpec{Format: format})
	version := strings.TrimSpace(run(`mkdir patches; "$SLIPWAY_TEST_BINARIES/kubeadm" version -o short`))
	for name, content := range map[string]string{
		config:                              fmt.Sprintf(initConfiguration, version, root, strings.Join(spec.InitConfiguration.SkipPhases, ", ")),
		"kubelet-config":                    "apiVersion: kubelet.config.k8s.io/v1beta1\nkind: KubeletConfiguration\nmaxPods: 222\n",
		"patches/kubeletconfiguration.yaml": "podPidsLimit: 333", "bootstrap-success.complete": "", "cpu_manager_state": "",
	} {
		if err := os.WriteFile(filepath.Join(root, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	after := strings.Join(spec.PostKubeadmCommands, "\n")
	output := run("kubeadm init --config " + config + "\ncp admin.conf cluster-info\n" + after)
	for _, kind := range []string{"ConfigMap", "Role", "RoleBinding", "ClusterRole", "Deployment", "DaemonSet"} {
		if strings.Contains(output, "\nkind: "+kind+"\n") {
			t.Errorf("kubeadm overwrites a %s", kind)
		}
	}
	if got := run("cat config.yaml; ls"); !strings.Contains(got, "maxPods: 222") || !strings.Contains(got, "Limit: 333") || strings.Contains(got, "_state") {
		t.Errorf("the kubelet needs the cluster's settings, its patch, and no old state:\n%s", got)
	}
	// A snapshot from the end of a rotation, in which the settings of kubelets are missing too.
	output = run("rm kubelet-config; sed -i '/authority-data/s/$/b2xk/' cluster-info\n" + after)
	if !strings.Contains(output, "name: cluster-info") || !strings.Contains(output, "keeps kubeadm's defaults") {
		t.Errorf("want the present authority in cluster-info, and a warning:\n%s", output)
	}
}
