// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/test/eventually"
)

// kubectl runs with the user's kubeconfig.
func (u *testUser) kubectl(input, arguments string) (string, error) {
	command := exec.CommandContext(u.Context(), filepath.Join(u.binaries, "kubectl"), strings.Fields(arguments)...)
	command.Env, command.Stdin = append(append(os.Environ(), u.environment...), "KUBECACHEDIR="+u.folder), strings.NewReader(input)
	output, err := command.CombinedOutput()
	return string(output), err
}

func (u *testUser) mustKubectl(input, arguments string) {
	u.Helper()
	if output, err := u.kubectl(input, arguments); err != nil {
		u.Fatalf("kubectl %s: %v\n%s", arguments, err, output)
	}
}

// grant returns a teammate that has nothing but its kubeconfig.
func (u *testUser) grant(arguments string, parts ...string) *testUser {
	u.Helper()
	teammate := newTestUser(u.T)
	path := filepath.Join(teammate.folder, "kubeconfig")
	u.expect(0, "access grant "+arguments+" --output-file "+path, parts...)
	teammate.environment = append(teammate.environment, "KUBECONFIG="+path, "XDG_CACHE_HOME="+filepath.Join(teammate.folder, "cache"))
	return teammate
}

func clusterOfClass(apiVersion, class string) string {
	return fmt.Sprintf("{apiVersion: cluster.x-k8s.io/%s, kind: Cluster, metadata: {name: other}, spec: {topology: {version: v1.36.0, %s}}}", apiVersion, class)
}

func TestTeammates(t *testing.T) {
	t.Parallel()
	admin := newTestUser(t)
	admin.environment = append(admin.environment, "KUBECONFIG="+filepath.Join(admin.folder, "home", "kubeconfig"))
	t.Cleanup(func() { admin.expect(0, "down") })
	admin.expect(1, "access list", "needs the management cluster")
	admin.expect(0, "up --detach --listen-address 127.0.0.2")
	var namespaces []string
	for _, name := range []string{"team", "classes", "private", "rack, labels: {cluster.x-k8s.io/provider: infrastructure-rack}"} {
		namespaces = append(namespaces, "{apiVersion: v1, kind: Namespace, metadata: {name: "+name+"}}")
	}
	admin.mustKubectl("---\n"+strings.Join(namespaces, "\n---\n"), "create -f -")
	admin.mustKubectl("", "create -n classes -f ../../examples/class/memory.yaml")

	admin.expect(1, "access grant alice --edit missing", "does not exist")
	admin.expect(1, "access grant alice --edit rack", "belongs to a provider")
	admin.expect(1, "access grant alice --edit private --output-file missing/file", "--output-file")
	admin.expect(0, "access list", "No users")
	alice := admin.grant("alice --edit team --view classes", "become root on the host")
	bob := admin.grant("bob --view team --expires 1h")
	admin.expect(1, "access grant alice --edit private", "slipway access revoke alice")
	if list := admin.expect(0, "access list"); !regexp.MustCompile(`EXPIRES\nalice +team +classes +2.*\nbob +- +team +2`).MatchString(list) {
		t.Errorf("users:\n%s", list)
	}

	checkEditor(alice)
	bob.expect(0, "describe cluster one", "one-control-plane")
	bob.expect(0, "why cluster/one")
	bob.expect(1, "get kubeconfig one", "forbidden")
	bob.expect(0, "support-bundle --output-file "+filepath.Join(bob.folder, "bundle"), "Secrets in team", "machines in memory")
	checkLogs(alice, bob)
	bob.expect(1, "delete cluster one", "forbidden")
	checkLimits(alice)
	viewer, editor := checkPersonal(admin, bob), alice.inside("self", "slipway:admins:team/self")
	alice.expect(0, "delete cluster one --wait")
	if log := admin.expect(0, "audit"); !regexp.MustCompile(`:alice .* delete +clusters team/one +done`).MatchString(log) {
		t.Errorf("the audit log does not name alice:\n%s", log)
	}

	admin.expect(0, "access revoke alice")
	admin.expect(1, "access revoke alice", "there is no user alice")
	eventually.True(t, "alice has no rights", func() bool {
		_, err := alice.kubectl("", "get clusters")
		return err != nil
	})
	editor.forgetCertificates()
	editor.expectKubectl("get --raw /api", "no new certificate for Cluster team/self")
	admin.mustKubectl("", `patch clusterrole slipway-users-view --patch {"rules":[]}`) // the next start updates the roles of earlier versions
	// The restart ends the server's cache of tokens. The new address must not end the tokens of others.
	server := admin.state()
	admin.expect(0, "down")
	bob.expect(0, "access credential self", "clientKeyData")
	viewer.forgetCertificates()
	viewer.expectKubectl("get --raw /api", "the management cluster does not answer")
	admin.expect(0, "up --detach --no-controllers --listen-address 127.0.0.3")
	if role, _ := admin.kubectl("", "get clusterrole slipway-users-view -o yaml"); !strings.Contains(role, "list") || strings.Contains(role, "view-workload") {
		t.Errorf("earlier viewers must read the new kinds, and no workload cluster:\n%s", role)
	}
	admin.grant("alice --edit team").expect(0, "get clusters")
	moved := fmt.Sprintf("get clusters --server https://127.0.0.3:%d", server.APIServerPort)
	bob.mustKubectl("", moved)
	if output, err := alice.kubectl("", moved); err == nil || !strings.Contains(output, "logged in") {
		t.Errorf("the revoked kubeconfig works for a new user of the name: %v\n%s", err, output)
	}
}

func checkEditor(u *testUser) {
	u.expect(0, "create cluster one --provider memory --wait", "Cluster team/one created")
	u.expect(0, "get clusters", "one")
	u.expect(0, "describe cluster one", "one-control-plane")
	u.expect(0, "why cluster/one")
	u.expect(0, "get kubeconfig one", "client-key-data")
	u.expect(0, "plan cluster one")
	u.expect(0, "describe class classes/memory", "startup")
	file := filepath.Join(u.folder, "other.yaml")
	if err := os.WriteFile(file, []byte("---\n"+clusterOfClass("v1beta2", "classRef: {name: memory, namespace: classes}")), 0o600); err != nil {
		u.Fatal(err)
	}
	u.expect(0, "plan -f "+file, "other")
	u.expect(0, "create cluster two --class classes/memory", "team/two")
	class, err := filepath.Abs("../../examples/class/memory.yaml")
	if err != nil {
		u.Fatal(err)
	}
	u.expect(0, "create -f "+class)
	u.expect(0, "plan -f "+class, "You may not list all namespaces")
}

// checkLogs asks for a machine without a HostMachine, which only the controllers notice.
func checkLogs(editor, viewer *testUser) {
	editor.mustKubectl(`---
{apiVersion: cluster.x-k8s.io/v1beta2, kind: Machine, metadata: {name: lost}, spec: {clusterName: none, bootstrap: {dataSecretName: none},
  infrastructureRef: {apiGroup: infrastructure.slipway.dev, kind: HostMachine, name: none}}}`, "create -f -")
	editor.expect(1, "logs lost", `"none" not found`)
	viewer.expect(1, "logs lost", "logs can contain secrets")
}

// checkLimits tries the requests that would lead to the host or to other namespaces.
func checkLimits(u *testUser) {
	for _, arguments := range []string{
		"get clusters -n private", "get secrets -n classes", "get secrets -n kube-system", "delete clusterclass memory -n classes",
		"create deployment program --image none", "create rolebinding more --clusterrole admin --user alice", "create token bob -n slipway-users",
	} {
		if output, err := u.kubectl("", arguments); err == nil || !strings.Contains(output, "forbidden") {
			u.Errorf("kubectl %s: %v\n%s", arguments, err, output)
		}
	}
	for version, class := range map[string]string{"v1beta2": "classRef: {name: memory, namespace: private}", "v1beta1": "class: memory, classNamespace: private"} {
		if output, err := u.kubectl("---\n"+clusterOfClass(version, class), "create -f -"); err == nil || !strings.Contains(output, "may not read the ClusterClasses in namespace private") {
			u.Errorf("a class of another namespace in %s: %v\n%s", version, err, output)
		}
	}
}
