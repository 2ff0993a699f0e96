// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
	"k8s.io/apimachinery/pkg/util/version"
)

var kubernetesVersionLine = regexp.MustCompile(`(?m)^kubernetesVersion: .*$`)

// TestKubeadmAccepts checks the configuration of each golden with the real kubeadm, which fails on unknown
// fields and wrong types. One kubeadm supports only one Kubernetes version, so the test replaces the version
// and keeps the format.
func TestKubeadmAccepts(t *testing.T) {
	kubeadm := findKubeadm(t)
	seen := ""
	forEachGolden(t, func(t *testing.T, _ string, _ *txtar.Archive, input []byte) {
		in := parseInput(t, input)
		out, err := Render(in)
		if err != nil {
			t.Fatal(err)
		}
		path := joinConfigPath
		if in.Step == Init {
			path = initConfigPath
		}
		config := readUserData(t, out.Data).fileAt(t, path)
		if !kubeadm.readsV1beta3 && strings.Contains(config, "v1beta3") {
			t.Skipf("kubeadm %s does not read v1beta3", kubeadm.version)
		}
		// A gate of older versions is valid in the golden and invalid for this kubeadm.
		config = strings.ReplaceAll(config, "  ControlPlaneKubeletLocalMode: true\n", "")
		seen = config
		// kubeadm reads the discovery file, which exists only on the machine.
		if file := in.Spec.JoinConfiguration.Discovery.File.KubeConfigPath; file != "" {
			here := filepath.Join(t.TempDir(), "discovery.conf")
			if err := os.WriteFile(here, []byte(readUserData(t, out.Data).fileAt(t, file)), 0o600); err != nil {
				t.Fatal(err)
			}
			config = strings.ReplaceAll(config, file, here)
		}
		if printed, err := kubeadm.validate(t, config); err != nil {
			t.Errorf("kubeadm %s refuses: %s\n%s", kubeadm.version, printed, config)
		}
	})
	// Check that kubeadm detects an unknown field at all.
	if printed, err := kubeadm.validate(t, seen+"nonsense: true\n"); err == nil {
		t.Errorf("kubeadm %s accepts anything: %s", kubeadm.version, printed)
	}
}

// kubeadmProgram is the real kubeadm. It supports only one Kubernetes version.
type kubeadmProgram struct {
	path, version string
	readsV1beta3  bool
}

func findKubeadm(t *testing.T) kubeadmProgram {
	t.Helper()
	folder := os.Getenv("SLIPWAY_TEST_BINARIES")
	if folder == "" {
		t.Skip("SLIPWAY_TEST_BINARIES names no folder with kubeadm")
	}
	path := filepath.Join(folder, "kubeadm")
	printed, err := exec.Command(path, "version", "-o", "short").Output()
	if err != nil {
		t.Fatal(err)
	}
	own := strings.TrimSpace(string(printed))
	parsed, err := version.ParseSemantic(own)
	if err != nil {
		t.Fatalf("%s does not report its version: %v", path, err)
	}
	return kubeadmProgram{path: path, version: own, readsV1beta3: parsed.LessThan(version.MustParseSemantic("v1.37.0-0"))}
}

// validate runs "kubeadm config validate", which changes nothing on the machine.
func (k kubeadmProgram) validate(t *testing.T, config string) (string, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeadm.yaml")
	if err := os.WriteFile(path, []byte(kubernetesVersionLine.ReplaceAllString(config, "kubernetesVersion: "+k.version)), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(k.path, "config", "validate", "--config", path).CombinedOutput()
	return string(out), err
}
