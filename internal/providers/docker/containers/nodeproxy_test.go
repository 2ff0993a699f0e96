// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/go-logr/logr/funcr"
	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/http/httpproxy"
)

// setProxyVariables sets the variables for proxies, and clears the others.
func setProxyVariables(t *testing.T, values map[string]string) {
	t.Helper()
	for _, name := range []string{"HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy", "NO_PROXY", "no_proxy"} {
		t.Setenv(name, values[name])
	}
}

func TestNodeProxyVariables(t *testing.T) {
	gateway := netip.MustParseAddr("172.18.0.1")
	content, notes := nodeProxyVariables(httpproxy.Config{
		HTTPProxy: "localhost:3128", HTTPSProxy: "http://user:p%40ss@proxy.example.com:3128", NoProxy: `.internal, 172.18.0.0/16,a"$b\`,
	}, gateway, []string{"172.18.0.0/16", ".svc"})
	want := `# Written by slipway.
HTTP_PROXY="http://172.18.0.1:3128"
HTTPS_PROXY="http://user:p%40ss@proxy.example.com:3128"
NO_PROXY=".internal,172.18.0.0/16,a\"\$b\\,.svc"
`
	if diff := cmp.Diff(want, content); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if len(notes) != 1 || !strings.Contains(notes[0], "HTTP_PROXY at localhost:3128") || !strings.Contains(notes[0], "172.18.0.1:3128") {
		t.Errorf("notes are %q", notes)
	}
	content, notes = nodeProxyVariables(httpproxy.Config{HTTPSProxy: "http://user:secret/1@proxy:3128"}, gateway, nil)
	if strings.Contains(content, "secret") || len(notes) != 1 || !strings.Contains(notes[0], "HTTPS_PROXY") || strings.Contains(notes[0], "secret") {
		t.Errorf("with an invalid variable the file is %q, notes are %q", content, notes)
	}
}

// A node gets the proxies of the time when it was created, and no log contains the password.
func TestNodeProxy(t *testing.T) {
	engine := newFakeEngine(t)
	c := engine.client(Options{})
	var log strings.Builder
	c.log = funcr.New(func(prefix, arguments string) { log.WriteString(prefix + arguments + "\n") }, funcr.Options{})
	create := func(name string) (variables string) {
		spec := testSpec(name)
		spec.NoProxy = []string{"10.96.0.0/16", ".svc"}
		files := engine.containers[mustCreateMachine(t, c, spec).ID].Files
		if unit := files[nodeProxyPath]; strings.Contains(unit, "secret") || strings.Contains(unit, nodeProxyVariablesPath) != (files[nodeProxyVariablesPath] != "") {
			t.Errorf("the settings of containerd's service are %q", unit)
		}
		return files[nodeProxyVariablesPath]
	}
	setProxyVariables(t, nil)
	if variables := create("without"); variables != "" {
		t.Errorf("without variables the node has %q", variables)
	}
	engine.containers["registry"] = &fakeContainer{ID: "registry", Name: "registry", State: "running"}
	engine.containers["elsewhere"] = &fakeContainer{ID: "elsewhere", Name: "elsewhere", State: "running", Network: "bridge"}
	setProxyVariables(t, map[string]string{"https_proxy": "http://user:secret@127.0.0.1:3128", "no_proxy": "example.com"})
	variables := create("one")
	for _, part := range []string{`HTTPS_PROXY="http://user:secret@172.18.0.1:3128"`, `NO_PROXY="example.com,172.18.0.0/16,10.96.0.0/16,.svc,`, c.MachineName(testSpec("one").Key), c.MachineName(testSpec("without").Key), "registry"} {
		if !strings.Contains(variables, part) {
			t.Errorf("the node has no %s in\n%s", part, variables)
		}
	}
	if strings.Contains(variables, "elsewhere") {
		t.Errorf("the node has the name of a container on another network:\n%s", variables)
	}
	setProxyVariables(t, map[string]string{"HTTPS_PROXY": "http://other:3128"})
	if again := create("one"); again != variables {
		t.Errorf("a changed variable affects an existing node: %s", again)
	}
	if engine.countCalls("/containers/create") != 2 || strings.Contains(log.String(), "secret") || strings.Count(log.String(), "172.18.0.1:3128") != 1 {
		t.Errorf("%d containers were created; the log is\n%s", engine.countCalls("/containers/create"), log.String())
	}
}
