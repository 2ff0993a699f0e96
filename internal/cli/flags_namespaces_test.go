// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// commandLine runs commands against one management cluster.
type commandLine struct {
	*testing.T
	m          *managementCluster
	kubeconfig string
}

func (c commandLine) run(line string) (code int, output string) {
	tool, out, failures := newTool()
	tool.wiring.SimulatedControllers = planningControllers
	words := strings.Fields(line)
	words = append(words, "--kubeconfig", c.kubeconfig)
	if words[0] == "__complete" {
		words = append(words, "")
	}
	code = tool.run(c.Context(), words)
	return code, out.String() + failures.String()
}

// expect checks the exit code and parts of the output. A part after "!" must be missing.
func (c commandLine) expect(line string, wantCode int, parts ...string) {
	c.Helper()
	code, output := c.run(line)
	if code != wantCode {
		c.Errorf("slipway %s: exit code %d, want %d:\n%s", line, code, wantCode, output)
	}
	for _, part := range parts {
		if text, missing := strings.CutPrefix(part, "!"); strings.Contains(output, text) == missing {
			c.Errorf("slipway %s: want %q in:\n%s", line, part, output)
		}
	}
}

func (c commandLine) file(text string) string {
	path := filepath.Join(c.TempDir(), "objects.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		c.Fatal(err)
	}
	return path
}

func TestCommandLines(t *testing.T) {
	running, m := useManagementCluster(t)
	// Plans include the other clusters of their namespace, so they come first.
	for i, test := range []func(commandLine){testPlanExitCodes, testNamespaces, testSecretVariables, testTwins, testHosts} {
		t.Run([]string{"plan", "namespaces", "secrets", "twins", "hosts"}[i], func(t *testing.T) { test(commandLine{t, m, running.KubeconfigPath()}) })
	}
}

func (c commandLine) inContextNamespace(namespace string) commandLine {
	if err := c.m.client.Create(c.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}}); client.IgnoreAlreadyExists(err) != nil {
		c.Fatal(err)
	}
	config, err := clientcmd.LoadFromFile(c.kubeconfig)
	if err != nil {
		c.Fatal(err)
	}
	config.Contexts[config.CurrentContext].Namespace = namespace
	c.kubeconfig = filepath.Join(c.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*config, c.kubeconfig); err != nil {
		c.Fatal(err)
	}
	c.Cleanup(func() { operations.ContextHasNamespace.Store(false) })
	return c
}

func testNamespaces(c commandLine) {
	c.expect("create cluster one --provider memory", 0, "Cluster default/one created", "describe cluster one --watch", "!Warning")
	c = c.inContextNamespace("team")
	c.expect("create cluster old --provider memory -n default", 0, "describe cluster old -n default --watch", "!Warning")
	c.expect("get clusters", 0, "No clusters in namespace team", "add: -n default")
	c.expect("create cluster one --provider memory --dry-run", 0, "namespace: team", "!namespace: default")
	c.expect("create cluster one --provider memory", 0, "Cluster team/one created", "Warning: Cluster one is new in namespace team")
	c.expect("get clusters", 0, "one", "!old", "!Warning")
	c.expect("__complete delete cluster", 0, "old\none\n:")
	c.expect("__complete delete cluster -n team", 0, "one\n:", "!old")

	const onlyDefault = "using the one in namespace default"
	c.expect("describe cluster old", 0, onlyDefault)
	c.expect("describe cluster old -n team", 1, "team/old does not exist")
	c.expect("plan cluster old", 0, onlyDefault)
	c.expect("why md/old-workers", 0, onlyDefault)
	c.expect("get kubeconfig old", 1, onlyDefault, "describe cluster old -n default")
	c.expect("get kubeconfig one", 1, "Cluster team/one has no kubeconfig")
	c.expect("rollout pause md/old-workers", 0, onlyDefault, "resume machinedeployment/old-workers -n default")
	for _, line := range []string{
		"delete cluster one", "upgrade cluster one --to v1.37.2", "rotate authorities one", "rollout restart md/one-workers", "class adopt one --class small",
	} {
		c.expect(line, 1, "choose one with -n team or -n default")
	}
	c.expect("delete cluster old", 0, onlyDefault, "Cluster default/old is being deleted")
	c.expect("delete cluster one -n team", 0, "Cluster team/one is being deleted", "!Warning")
	c.expect("describe cluster one -n default", 0, "!Warning")

	c.expect("create -n default -f ../../examples/class/memory.yaml", 0)
	c.expect("describe class memory", 0, onlyDefault, "create cluster demo -n team --class default/memory")
	c.expect("create cluster classy --class memory", 0, onlyDefault, "Cluster team/classy of class memory created")
	testLabelsAndDryRuns(c)
	settings := c.file("{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}")
	c.expect("create -n default -f "+settings, 0)
	c.expect("plan -f "+settings, 0, "ConfigMap team/settings: new", "For the one in namespace default")
	c.expect("create -f "+settings, 0, "settings created", "For the one in namespace default")
}

func testTwins(c commandLine) {
	var group sync.WaitGroup
	var outputs [2]string
	for i := range outputs {
		group.Go(func() {
			_, outputs[i] = c.run(fmt.Sprint("create cluster twin --provider memory --worker-machine-count ", i+1))
		})
	}
	group.Wait()
	workers := &clusterv1.MachineDeployment{}
	if err := c.m.client.Get(c.Context(), client.ObjectKey{Namespace: "default", Name: "twin-workers"}, workers); err != nil {
		c.Fatal(err)
	}
	if winner := *workers.Spec.Replicas - 1; !strings.Contains(outputs[winner], "twin created") || !strings.Contains(outputs[1-winner], "twin already exists") {
		c.Errorf("the %s has %d replicas after: %q", clustertree.MachineDeploymentKind.Kind, winner+1, outputs)
	}
}
