// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/test/long"
)

// installation is a management cluster of bin/slipway with the Cluster "one".
type installation struct {
	*testing.T
	folder, log string
	class       object
	client      client.Client
}

func (i *installation) run(arguments string) string {
	command := exec.Command("../../../bin/slipway", strings.Fields(arguments)...)
	command.Env = []string{"HOME=" + i.folder, "SLIPWAY_HOME=" + i.folder + "/home", "SLIPWAY_CACHE=" + i.folder + "/cache", "EXTENSION_LOG=" + i.log}
	command.Env = append(command.Env, "GOGC="+os.Getenv("GOGC"))
	output, err := command.CombinedOutput()
	return fmt.Sprintf("slipway %s: %v\n%s", arguments, err, output)
}

func (i *installation) succeed(arguments string) {
	i.Helper()
	if output := i.run(arguments); !strings.Contains(output, ": <nil>\n") {
		i.Fatal(output)
	}
}

func (i *installation) await(read func() string, texts ...string) {
	i.Helper()
	eventually(i.T, func() string {
		got := read()
		if slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(strings.Join(strings.Fields(got), " "), text) }) {
			return fmt.Sprintf("want %q in:\n%s", texts, got)
		}
		return ""
	})
}

func (i *installation) why() string   { return i.run("why cluster/one") }
func (i *installation) calls() string { return strings.Join(callsIn(i.log), "\n") }

// machines returns names and versions.
func (i *installation) machines() (all []string) {
	list := &clusterv1.MachineList{}
	must(i.T, i.client.List(i.Context(), list))
	for _, machine := range list.Items {
		all = append(all, machine.Name, machine.Spec.Version)
	}
	return all
}

func (i *installation) apply(manifest object) {
	i.Helper()
	set(manifest, "/metadata/namespace", "default")
	must(i.T, (&side{client: i.client}).write(i.Context(), nil, manifest, false))
}

func (i *installation) plan(manifest object) string {
	file := filepath.Join(i.folder, "plan.json")
	must(i.T, os.WriteFile(file, []byte(toJSON(manifest)), 0o600))
	return i.run("plan --field-manager user --force-conflicts -f " + file)
}

func newInstallation(t *testing.T) *installation {
	i := &installation{T: t, folder: t.TempDir(), log: filepath.Join(t.TempDir(), "log")}
	binaries, cache := os.Getenv(binariesVariable), filepath.Join(i.folder, "cache/binaries")
	must(t, os.MkdirAll(cache, 0o700), os.Symlink(binaries, filepath.Join(cache, filepath.Base(binaries))))
	t.Cleanup(func() { i.succeed("down") })
	i.succeed("up --detach --disable docker,hosts,v1beta1 --audit-policy none")
	config, err := clientcmd.BuildConfigFromFlags("", filepath.Join(i.folder, "home/kubeconfig"))
	must(t, err)
	i.client, err = client.New(config, client.Options{Scheme: ourServer.scheme})
	must(t, err)
	i.succeed("provider install testdata/extension.yaml --program " + os.Getenv(extensionVariable))
	text, err := os.ReadFile("../../../examples/class/memory.yaml")
	must(t, err)
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		manifest := parse(document).(object)
		if manifest["kind"] == clusterv1.ClusterClassKind {
			i.class = manifest
			set(manifest, "/metadata/annotations", object{"slipway.dev/strict": "true"})
			set(manifest, "/spec/patches/-", externalPatch("greeting", "test"))
			set(manifest, "/spec/upgrade/external/generateUpgradePlanExtension", "generateupgradeplan.test")
		}
		i.apply(manifest)
	}
	return i
}

func clusterOne(blocking, version, greeting, strategy string) object {
	return parse(fmt.Sprintf(`{apiVersion: %s, kind: Cluster, metadata: {name: one, annotations: {test/block: %s}}, spec: {topology: {
  classRef: {name: memory}, version: %s, variables: [{name: greeting, value: %s}],
  controlPlane: {replicas: 1, metadata: &m {annotations: {slipway.dev/update-strategy: %s}}},
  workers: {machineDeployments: [{class: worker, name: a, replicas: 1, metadata: *m}]}}}}`, coreVersion, blocking, version, greeting, strategy)).(object)
}

// TestExtensionBesideUp follows a cluster in memory from its creation to its deletion.
func TestExtensionBesideUp(t *testing.T) {
	long.Case(t)
	requireServers(t)
	t.Parallel()
	i := newInstallation(t)
	const blocked = ".test: the backup is running"
	i.await(func() string { return i.run("describe class memory") }, "greeting")
	i.succeed("create cluster other --class memory --set greeting=hi --dry-run")
	i.apply(clusterOne("BeforeClusterCreate", "v1.35.0", "hi", "Replace"))
	i.await(i.why, "beforeclustercreate"+blocked)
	i.apply(clusterOne("none", "v1.35.0", "hi", "Replace"))
	i.await(i.calls, "AfterControlPlaneInitialized")
	i.await(i.why, "is ready")

	upgraded, before := clusterOne("AfterClusterUpgrade", "v1.37.3", "hi", "Replace"), i.calls()
	i.await(func() string { return i.plan(upgraded) }, "v1.36.1", "generatepatches.test was called", "afterclusterupgrade.test was not called")
	i.await(func() string { return i.plan(clusterOne("none", "v1.35.0", "rude", "Replace")) }, "be polite")
	set(i.class, "/spec/patches", listAt(i.class, "/spec/patches")[1:])
	i.await(func() string { return i.plan(i.class) }, "generatepatches.test was called")
	if i.calls() != before {
		t.Fatalf("a plan has called hooks with effects:\n%s", i.calls())
	}
	i.apply(upgraded)
	i.await(i.calls, "AfterWorkersUpgrade one v1.36.1")
	i.await(i.calls, "AfterWorkersUpgrade one v1.37.3")
	i.await(i.why, "afterclusterupgrade"+blocked)
	i.apply(clusterOne("none", "v1.37.3", "hi", "InPlaceOnly"))
	i.await(i.why, "is ready")

	updated, machines := clusterOne("BeforeClusterDelete", "v1.37.3", "hey", "InPlaceOnly"), i.machines()
	i.await(func() string { return i.plan(updated) }, "canupdatemachineset.test was called", "extension updatemachine.test was not called")
	i.apply(updated)
	i.await(i.calls, "UpdateMachine "+machines[0]+" [echo hey]", "UpdateMachine "+machines[2]+" [echo hey]")
	i.await(i.why, "is ready")

	must(t, i.client.Delete(t.Context(), &unstructured.Unstructured{Object: updated}))
	i.await(i.why, "beforeclusterdelete"+blocked)
	if now := i.machines(); !slices.Equal(now, machines) {
		t.Errorf("the Machines %v have become %v", machines, now)
	}
	i.apply(clusterOne("none", "v1.37.3", "hey", "InPlaceOnly"))
	i.await(func() string { return fmt.Sprint(i.machines()) }, "[]")
}
