// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	configv1 "github.com/slipway-project/slipway/api/config/v1alpha1"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/system/phrase"
	"github.com/slipway-project/slipway/test/eventually"
)

func TestGet(t *testing.T) {
	running, m := useManagementCluster(t)
	for i, test := range []func(commandLine){testGetManifest, testGetLists, testGetSnapshots, testGetWatch, testGetMerge, testMovedCluster} {
		t.Run([]string{"manifest", "lists", "snapshots", "watch", "merge", "moved"}[i], func(t *testing.T) { test(commandLine{t, m, running.KubeconfigPath()}) })
	}
}

func (c commandLine) succeeds(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

var listedReference = clusterv1.ContractVersionedObjectReference{APIGroup: "example.com", Kind: "Rack", Name: "a"}

// addListed creates a Cluster and a Machine with the label team.
func (c commandLine) addListed(name string) (*clusterv1.Cluster, *clusterv1.Machine) {
	metadata := metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{"team": name}}
	cluster, machine := &clusterv1.Cluster{ObjectMeta: metadata}, &clusterv1.Machine{ObjectMeta: *metadata.DeepCopy()}
	cluster.Spec.InfrastructureRef = listedReference
	machine.Name, machine.Spec.ClusterName, machine.Spec.Bootstrap.DataSecretName = name+"-1", name, new("data")
	machine.Spec.InfrastructureRef = listedReference
	c.succeeds(errors.Join(c.m.client.Create(c.Context(), cluster), c.m.client.Create(c.Context(), machine)))
	return cluster, machine
}

func testGetManifest(c commandLine) {
	c.expect("create cluster edited --provider memory", 0)
	patch := func(object client.Object, name, metadata string) {
		object.SetNamespace("default")
		object.SetName(name)
		c.succeeds(c.m.client.Patch(c.Context(), object, client.RawPatch(types.MergePatchType, []byte(`{"metadata":`+metadata+`}`))))
	}
	patch(&clusterv1.Cluster{}, "edited", `{"annotations":{"slipway.dev/rotate-authorities":"1","example.com/note":"mine"}}`)
	c.expect("get manifest edited", 0, "\nkind: KubeadmControlPlane\n", "\nkind: MachineDeployment\n", "\nkind: DevMachineTemplate\n", "note: mine",
		"!rotate-authorities", "!resourceVersion", "!uid", "!\nstatus")
	c.expect("get manifest edited --settings", 0, "!Note", "!ClusterSettings")
	const settings = "---\n{apiVersion: config.slipway.dev/v1alpha1, kind: ClusterSettings, metadata: {name: %s, annotations: {%s}}, spec: {%s, addons: []}}\n"
	applyManifests(c.T, c.m, c.file(strings.ReplaceAll(fmt.Sprintf(settings, "own", "slipway.dev/open-wave: edited@1", "clusterName: edited")+
		fmt.Sprintf(settings, "all", "", "clusterSelector: {}")+fmt.Sprintf(settings, "foreign", "", "clusterName: second")+
		fmt.Sprintf(settings, "removed", "slipway.dev/resets: gone", "clusterSelector: {}")+
		"---\n{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: second}, spec: {controlPlaneRef: {apiGroup: a.b, kind: C, name: d}}}",
		"{name:", "{namespace: default, name:")))
	c.expect("get manifest edited", 0, "Note: the manifest lacks the ClusterSettings that apply to this Cluster: all, own. To", "!kind: ClusterSettings")
	c.expect("get manifest edited --settings", 0, "name: own", "name: all", "addons: []", "Note: ClusterSettings all also select Cluster second,",
		"!own also", "!foreign", "!removed", "!open-wave", "!lacks")
	_, text := c.run("get manifest edited --settings")
	text, _, _ = strings.Cut(text, "Note:") // standard error follows
	writes, _, err := changes.ReadManifest("manifest", []byte(text))
	c.succeeds(errors.Join(err, changes.CheckObjects("manifest", writes)))
	for _, write := range writes {
		c.succeeds(c.m.client.Apply(c.Context(), client.ApplyConfigurationFromUnstructured(write.Object), client.FieldOwner("kubectl")))
		if write.Object.GetGeneration() != 1 {
			c.Errorf("the unedited manifest changes %s", write)
		}
	}
	patch(&clusterv1.MachineDeployment{}, "edited-workers", `{"labels":{"topology.cluster.x-k8s.io/owned":""}}`)
	c.expect("get manifest edited", 0, "!kind: MachineDeployment", "!kind: KubeadmConfigTemplate")
	patch(&clusterv1.Cluster{}, "edited", `{"annotations":{"slipway.dev/move":"{}"}}`)
	c.expect("get manifest edited", 1, "is moving")
	c.succeeds(c.m.client.Delete(c.Context(), &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "second"}}))
	c.succeeds(removeAll(c.Context(), c.m.client, configv1.GroupVersion.WithKind(configv1.ClusterSettingsKind)))
}

func testGetLists(c commandLine) {
	c.addListed("apple")
	c.addListed("berry")
	c.expect("get cluster apple", 0, "PHASE", "apple", "!berry")
	c.expect("get cluster apple -o yaml", 0, "kind: Cluster\n", "!items", "!managedFields")
	c.expect("get clusters apple berry -o json", 0, `"ClusterList"`, `"Cluster"`, "berry")
	c.expect("get clusters -l team=none -o json", 0, `"items": []`)
	c.expect("get clusters -l team=berry -o name", 0, "cluster.cluster.x-k8s.io/berry\n", "!apple", "!NAME")
	c.expect("get clusters -A -o wide", 0, "NAMESPACE", "team=apple")
	c.expect("get clusters -l team=none", 0, "match the selection", "!create")
	c.expect("get clusters -l =", 2, "--selector")
	c.expect("get clusters berry aple", 1, "did you mean apple")
	c.expect("get machines --cluster apple", 0, "apple-1", "worker", "!berry", "!ADDRESS")
	c.expect("get machine berry-1 -o wide", 0, "ADDRESS", "!apple")
	c.expect("get machines apple", 1, "--cluster apple")
	c.expect("get machines --cluster aple", 1, "did you mean apple")
	c.expect("get hosts --cluster apple", 0, "No Hosts")
	c.expect("get classes -l team -o name", 0, "!No")
}

func testGetSnapshots(c commandLine) {
	c = c.inContextNamespace("team")
	c.expect("get snapshots", 0, "No snapshots")
	folder := c.TempDir()
	c.Chdir(folder)
	snapshot, _ := saveTestSnapshot(c.T)
	c.succeeds(os.WriteFile(".slipway-snapshots", nil, 0o600))
	for name, place := range map[string]string{"demo": folder, "broken": folder + "/missing"} {
		cluster := &clusterv1.Cluster{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, Labels: map[string]string{"is": name}}}
		policy := &etcdv1.EtcdSnapshotPolicy{ObjectMeta: *cluster.ObjectMeta.DeepCopy()}
		cluster.Spec.InfrastructureRef = listedReference
		policy.Spec.ClusterSelector.MatchLabels, policy.Spec.Store.Folder, policy.Spec.Recipients = policy.Labels, place, []string{"age1"}
		c.succeeds(errors.Join(c.m.client.Create(c.Context(), cluster), c.m.client.Create(c.Context(), policy)))
	}
	c.expect("get snapshots --cluster demo -o name", 0, snapshot+"\n", "!NAME")
	c.expect("get snapshots -l is=demo -o json", 0, snapshot, `"cluster": "demo"`)
	c.expect("get snapshots -A", 1, "NAMESPACE", snapshot, "ORIGIN", "Cluster team/broken")
	c.expect("snapshot list demo -o json", 0, snapshot, `!"cluster"`)
}

// reactingWriter calls a function for each write.
type reactingWriter func(text string)

func (w reactingWriter) Write(text []byte) (int, error) {
	w(string(text))
	return len(text), nil
}

func testGetWatch(c commandLine) {
	_, machine := c.addListed("watched")
	ctx, stop := context.WithTimeout(c.Context(), eventually.Limit)
	defer stop()
	tool, _, failures := newTool()
	got := ""
	tool.out = reactingWriter(func(text string) {
		if got += text; strings.Contains(text, "NAME") {
			c.addListed("unwatched")
			machine.Labels["in-no-column"] = "true"
			c.succeeds(c.m.client.Update(ctx, machine))
			machine.Status.Phase = "Running"
			c.succeeds(errors.Join(c.m.client.Status().Update(ctx, machine), c.m.client.Delete(ctx, machine)))
		} else if strings.Contains(text, "(removed)") {
			stop()
		}
	})
	code := tool.run(ctx, []string{"get", "machines", "-w", "-l", "team=watched", "--kubeconfig", c.kubeconfig})
	if code != 0 || !regexp.MustCompile(`^NAME.*\nwatched-1.*\nwatched-1.*Running.*\nwatched-1.*\(removed\)\n$`).MatchString(got) {
		c.Errorf("exit code %d:\n%s%s", code, got, failures)
	}
}

func TestWatchPrintsChangesOfAnInterruption(t *testing.T) {
	entry := func(name, age string) listEntry {
		return listEntry{key: name, name: name, cells: []string{name, age}, value: name}
	}
	for output, want := range map[format]string{
		formatTable: "NAME AGE a 1s b 1s a 1s (removed) c 2s", formatName: "a b c", formatYAML: "--- a --- b --- c",
	} {
		tool, out, _ := newTool()
		p, heading := tool.newListPrinter(output), []string{"NAME", "AGE"}
		err := errors.Join(p.replace(heading, []listEntry{entry("a", "1s"), entry("b", "1s")}), p.replace(heading, []listEntry{entry("b", "9s"), entry("c", "2s")}))
		if err != nil || phrase.OneLine(out.String()) != want {
			t.Errorf("-o %s: %v\n%s", output, err, out)
		}
	}
}

func testGetMerge(c commandLine) {
	c.addListed("merged")
	admin, err := os.ReadFile(c.kubeconfig)
	c.succeeds(err)
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "merged-kubeconfig"}, Data: map[string][]byte{"value": admin}}
	c.succeeds(c.m.client.Create(c.Context(), secret))
	file := c.file("")
	c.Setenv("KUBECONFIG", file)
	c.expect("get kubeconfig merged --overwrite", 2, "need --merge")
	c.expect("get kubeconfig merged --merge", 0, "kubectl --context merged get nodes", "!client-key")
	c.kubeconfig = file
	c.expect("get clusters --context merged", 0, "merged")
}

func testMovedCluster(c commandLine) {
	fence := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceSystem, Name: "slipway-moved-clusters"}}
	fence.Data = map[string]string{"left_demo": `{"firstUID":"1","to":"2","place":"https://b.example.com"}`}
	c.succeeds(c.m.client.Create(c.Context(), fence))
	defer func() { c.succeeds(c.m.client.Delete(c.Context(), fence)) }()
	const want = "Cluster left/demo has moved to the management cluster at https://b.example.com"
	for _, command := range []string{
		"describe cluster", "why cluster", "get cluster", "get kubeconfig", "get manifest", "get machines --cluster", "get snapshots", "delete cluster",
		"plan cluster", "upgrade cluster --to v1.37.1", "rotate authorities", "recover cluster", "check cluster", "volume list", "addons list",
	} {
		c.expect(command+" demo -n left", 1, want, "!slipway create")
	}
	c.expect("get clusters -n left", 0, want, "!slipway create")
}
