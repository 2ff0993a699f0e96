// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

var update = flag.Bool("update", false, "update the golden files")

func golden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), got); diff != "" {
		t.Errorf("%s (-want +got):\n%s", name, diff)
	}
}

func TestHAProxyConfig(t *testing.T) {
	none, half := 0, 50
	empty, err := HAProxyConfig(nil)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "haproxy-empty.golden.cfg", empty)
	backends := []Backend{
		{Name: "demo-b", Address: "172.18.128.3", Weight: &half},
		{Name: "demo-a", Address: "172.18.128.2"},
		{Name: "demo-c", Address: "fd00::4", Port: 7443, Weight: &none},
		{Name: "demo-d", Address: "172.18.128.5", Backup: true},
	}
	got, err := HAProxyConfig(backends)
	if err != nil {
		t.Fatal(err)
	}
	golden(t, "haproxy-three.golden.cfg", got)
	backends[0], backends[2] = backends[2], backends[0]
	if other, _ := HAProxyConfig(backends); other != got {
		t.Error("the configuration depends on the order of the backends")
	}
	if ConfigDigest(got) == ConfigDigest(empty) {
		t.Error("two configurations have the same digest")
	}
}

// haproxyEnv lists further HAProxy programs, separated by colons, such as the program in a custom load balancer image.
const haproxyEnv = "SLIPWAY_TEST_HAPROXY"

// Each program checks the default configurations without serving them.
func TestHAProxyAcceptsConfigInDocker(t *testing.T) {
	var programs [][]string
	for _, program := range filepath.SplitList(os.Getenv(haproxyEnv)) {
		programs = append(programs, []string{program})
	}
	if os.Getenv(dockerVariable) != "" {
		programs = append(programs, strings.Fields("docker run --rm --pull never --network none --interactive --entrypoint haproxy "+DefaultLoadBalancerImage))
	}
	if len(programs) == 0 {
		t.Skipf("needs a container engine: set %s=1, or set %s to the paths of HAProxy programs", dockerVariable, haproxyEnv)
	}
	for _, program := range programs {
		for _, file := range []string{"haproxy-empty.golden.cfg", "haproxy-three.golden.cfg"} {
			config, err := os.Open(filepath.Join("testdata", file))
			if err != nil {
				t.Fatal(err)
			}
			defer config.Close()
			command := exec.CommandContext(t.Context(), program[0], append(program[1:], "-c", "-f", "/dev/stdin")...)
			command.Stdin = config
			if output, err := command.CombinedOutput(); err != nil {
				t.Errorf("%s does not accept %s: %v\n%s", program, file, err, output)
			}
		}
	}
}

func TestHAProxyConfigErrors(t *testing.T) {
	heavy := 257
	for want, backends := range map[string][]Backend{
		`"x" is not an IP address`:            {{Name: "a", Address: "x"}},
		"not a name":                          {{Name: "a b", Address: "10.0.0.1"}},
		`"": not a name`:                      {{Address: "10.0.0.1"}},
		"weight 257 is not between":           {{Name: "a", Address: "10.0.0.1", Weight: &heavy}},
		`duplicate load balancer backend "a"`: {{Name: "a", Address: "10.0.0.1"}, {Name: "a", Address: "10.0.0.2"}},
		`duplicate load balancer backend "b"`: {{Name: "b", Address: "10.0.0.1"}, {Name: "b", Address: "10.0.0.2", Backup: true}},
	} {
		if _, err := HAProxyConfig(backends); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error is %v, want %q", err, want)
		}
	}
}

func TestRenderHAProxyTemplate(t *testing.T) {
	// Existing templates look like this and use upstream's names.
	const custom = `frontend control-plane
  bind {{if .IPv6}}:::{{ .FrontendControlPlanePort }} v4v6{{else}}*:{{ .FrontendControlPlanePort }}{{end}}
backend b
{{- range $server, $backend := .BackendServers }}
  server {{ $server }} {{ JoinHostPort $backend.Address $.BackendControlPlanePort }} weight {{ $backend.Weight }}
{{- end }}
`
	got, err := RenderHAProxyTemplate(custom, []Backend{{Name: "b", Address: "fd00::1"}, {Name: "a", Address: "10.0.0.1"}, {Name: "c", Address: "10.0.0.3", Backup: true}})
	if err != nil {
		t.Fatal(err)
	}
	want := "frontend control-plane\n  bind :::6443 v4v6\nbackend b\n  server a 10.0.0.1:6443 weight 100\n  server b [fd00::1]:6443 weight 100\n"
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for want, text := range map[string]string{
		"parse HAProxy": "{{ if }}", "render HAProxy": "{{ .Nope }}", "more than 100000 steps": "{{ range 2000000000 }}{{ end }}",
		"grows beyond": `{{ $x := "xxxxxxxxxxxxxxxx" }}` + strings.Repeat(`{{ $x = JoinHostPort $x $x }}`, 40),
	} {
		if _, err := RenderHAProxyTemplate(text, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error is %v, want %q", text, err, want)
		}
	}
}

func TestConfigRoutesTo(t *testing.T) {
	config, err := HAProxyConfig([]Backend{{Name: "a", Address: "10.0.0.1"}, {Name: "b", Address: "10.0.0.2", Backup: true}, {Name: "c", Address: "fd00::3"}})
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]bool{"10.0.0.1": true, "10.0.0.2": false, "fd00::3": true, "10.0.0.10": false, "10.0.0": false} {
		if got := ConfigRoutesTo(config, address); got != want {
			t.Errorf("routes to %s: %t, want %t", address, got, want)
		}
	}
}
