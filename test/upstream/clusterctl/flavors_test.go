// SPDX-License-Identifier: Apache-2.0

// Package clusterctl compares the objects of slipway create cluster with the ones of clusterctl generate cluster, which this module pins.
// It reads only the templates of the AWS provider, and starts neither that provider nor a management cluster.
package clusterctl

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"
)

const root = "../../.."

type object = map[string]any

// output runs a program with further variables, and returns its standard output.
func output(t *testing.T, folder string, environment []string, program string, arguments ...string) []byte {
	t.Helper()
	var problems bytes.Buffer
	command := exec.Command(program, arguments...)
	command.Dir, command.Env, command.Stderr = folder, append(os.Environ(), environment...), &problems
	text, err := command.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", filepath.Base(program), strings.Join(arguments, " "), err, &problems)
	}
	return text
}

// build keeps the linked program in the build cache, which go build does not.
func build(t *testing.T, folder, workspace, name string) string {
	path := filepath.Join(t.TempDir(), filepath.Base(name))
	output(t, folder, []string{"CGO_ENABLED=0", "GOWORK=" + workspace}, "go", "run", "-trimpath", "-buildvcs=false", "-exec", "cp", name, path)
	return path
}

// newRepository returns a home whose clusterctl.yaml names a folder with the templates of the AWS provider.
func newRepository(t *testing.T) (home, release, version string) {
	var module struct{ Dir, Version string }
	text := output(t, root, []string{"GOWORK=off"}, "go", "mod", "download", "-json", "-modfile=test/aws/provider.mod", "sigs.k8s.io/cluster-api-provider-aws/v2")
	must(t, json.Unmarshal(text, &module))
	home = t.TempDir()
	release = filepath.Join(home, "infrastructure-aws", module.Version)
	must(t, os.CopyFS(release, os.DirFS(filepath.Join(module.Dir, "templates"))))
	metadata, err := os.ReadFile(filepath.Join(module.Dir, "metadata.yaml"))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(release, "metadata.yaml"), metadata, 0o600))
	must(t, os.Mkdir(filepath.Join(home, "cluster-api"), 0o700))
	// The environment has another region, which takes precedence.
	must(t, os.WriteFile(filepath.Join(home, "cluster-api", "clusterctl.yaml"), fmt.Appendf(nil,
		"providers: [{name: aws, type: InfrastructureProvider, url: %q}]\nAWS_REGION: of-the-file\nAWS_SSH_KEY_NAME: of-the-file\n",
		filepath.Join(release, "infrastructure-components.yaml")), 0o600))
	return home, release, module.Version
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func parse(t *testing.T, text []byte) (objects []object) {
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		var one object
		must(t, yaml.Unmarshal([]byte(document), &one))
		objects = append(objects, one)
	}
	return objects
}

// defaultCheck is Slipway's only addition.
const defaultCheck = `
apiVersion: cluster.x-k8s.io/v1beta2
kind: MachineHealthCheck
metadata: {name: demo-%s-health, namespace: team, annotations: {slipway.dev/default-health-check: ""}}
spec:
  clusterName: demo
  selector: %s
  checks: {nodeStartupTimeoutSeconds: 0, unhealthyNodeConditions: [{type: Ready, status: Unknown, timeoutSeconds: 1200}]}
  remediation: {triggerIf: {unhealthyLessThanOrEqualTo: 1}}`

func additions(t *testing.T, flavor string) []object {
	controlPlane := fmt.Sprintf(defaultCheck, "control-plane", `{matchLabels: {cluster.x-k8s.io/control-plane: ""}}`)
	workers := fmt.Sprintf(defaultCheck, "workers", `{matchExpressions: [{key: cluster.x-k8s.io/deployment-name, operator: Exists}]}`)
	switch flavor {
	case "", "dualstack-ipv4-primary", "dualstack-ipv6-primary", "flatcar", "ipv6", "multitenancy-clusterclass", "simple-clusterclass":
		return parse(t, []byte(controlPlane+"\n---\n"+workers))
	case "eks", "eks-ipv6":
		return parse(t, []byte(workers))
	}
	return nil
}

var requiredVariable = regexp.MustCompile(`[^$]\$\{(\w+)\}`)

func TestFlavors(t *testing.T) {
	clusterctl, slipway := build(t, ".", "off", "sigs.k8s.io/cluster-api/cmd/clusterctl"), os.Getenv("SLIPWAY_TEST_PROGRAM")
	if slipway == "" {
		slipway = build(t, root, "", "./cmd/slipway")
	}
	home, release, version := newRepository(t)
	files, _ := filepath.Glob(filepath.Join(release, "cluster-template*.yaml"))
	if len(files) < 20 {
		t.Fatalf("the provider has only the templates %v", files)
	}
	for _, file := range files {
		flavor := strings.TrimPrefix(strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), "cluster-template"), ".yaml"), "-")
		t.Run(filepath.Base(file), func(t *testing.T) {
			template, err := os.ReadFile(file)
			must(t, err)
			environment := []string{"HOME=" + home, "XDG_CONFIG_HOME=" + home, "KUBECONFIG=" + filepath.Join(home, "none"), "CLUSTERCTL_DISABLE_VERSIONCHECK=true"}
			for _, match := range requiredVariable.FindAllStringSubmatch(string(template), -1) {
				if name := match[1]; name != "AWS_SSH_KEY_NAME" {
					environment = append(environment, name+"="+strings.ReplaceAll(strings.ToLower(name), "_", "-"))
				}
			}
			environment = append(environment, "WORKER_MACHINE_COUNT=2", "CNI_RESOURCES=\n  cni.yaml: |\n    kind: A\n    ---\n    kind: B")
			arguments := []string{"cluster", "demo", "--target-namespace=team"}
			for name, flag := range map[string]string{
				"KUBERNETES_VERSION": "--kubernetes-version=v1.33.4", "CONTROL_PLANE_MACHINE_COUNT": "--control-plane-machine-count=3",
			} {
				if bytes.Contains(template, []byte("${"+name+"}")) {
					arguments = append(arguments, flag)
				} else {
					environment = append(environment, name+"=1")
				}
			}
			source := []string{"--infrastructure=aws:" + version, "--flavor=" + flavor}
			ours := slices.Concat([]string{"create"}, arguments, source, []string{"--dry-run", "-o=yaml"})
			if bytes.Contains(template, []byte("\n  topology:")) {
				// clusterctl asks for a file clusterclass-NAME.yaml although the template has the class, and the release has no such file.
				source = []string{"--from=" + file}
			}
			want := parse(t, output(t, home, environment, clusterctl, slices.Concat([]string{"generate"}, arguments, source)...))
			if diff := cmp.Diff(slices.Concat(want, additions(t, flavor)), parse(t, output(t, home, environment, slipway, ours...))); diff != "" {
				t.Errorf("-clusterctl with the default health checks +slipway:\n%s", diff)
			}
			want = slices.DeleteFunc(want, func(one object) bool { return one["kind"] == "MachineHealthCheck" })
			if diff := cmp.Diff(want, parse(t, output(t, home, environment, slipway, append(ours, "--health-checks=false")...))); diff != "" {
				t.Errorf("-clusterctl without health checks +slipway:\n%s", diff)
			}
		})
	}
}
