// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// commit checks parts of a plan from one file to the next, and that it writes nothing.
func (f fixture) commit(base, next string, parts ...string) {
	f.Helper()
	before, _, baseErr := ReadManifest("base", []byte(base))
	after, _, err := ReadManifest("next", []byte(next))
	if err := errors.Join(baseErr, err); err != nil {
		f.Fatal(err)
	}
	stored := f.export()
	forecast, err := f.PlanCommit(f.Context(), before, after)
	got := fmt.Sprint(err)
	if err == nil {
		got = forecast.Text()
	}
	for _, part := range parts {
		if want, missing := strings.CutPrefix(part, "!"); strings.Contains(got, want) == missing {
			f.Errorf("want %q in:\n%s", part, got)
		}
	}
	if f.export() != stored {
		f.Error("the plan has changed the Cluster")
	}
}

func TestCommitRemovesFieldsOfAnyManager(t *testing.T) {
	f := newFixture(t)
	base := edited(demoCluster, "demo", "flux", "version:", "variables: [{name: size, value: 1}], controlPlane: {replicas: 3}, version:")
	f.as("kustomize-controller").apply(edited(base, "team: a", "team: a, kustomize.toolkit.fluxcd.io/name: all"), "flux: new")
	f.as("controller").apply(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: flux},
		spec: {topology: {variables: [{name: default, value: 2}], workers: {machineDeployments: [{name: b, replicas: 77}]}}}}`, "77")
	f.commit(base, base, "flux: unchanged", "assumes a tool that prunes", "!Warnings")
	f.commit(base, edited(base, "v1.37.1", "v1.37.2"), "v1.37.1 -> v1.37.2")
	f.commit(base, edited(base, ", labels: {team: a}", "", "variables: [{name: size, value: 1}], controlPlane: {replicas: 3}, ", "", "v1.37.1", "v1.37.2"),
		"labels.team: removed", "variables.size.value: removed", "controlPlane.replicas: removed", "v1.37.1 -> v1.37.2", "!fluxcd", "!variables.default", "!77")
	f.commit(base, edited(base, "{name: a, class: w, replicas: 1}, ", ""), "machineDeployments.a.name: removed", "!machineDeployments.b")
	f.commit(base, edited(base, "class: w, replicas: 1", "class: w"), "machineDeployments.a.replicas: removed", "!a.name", "!machineDeployments.b")
	f.commit(base, edited(base, "controlPlane: {replicas: 3}", "controlPlain: {}"), "not declared in schema")
	old := edited(base, "v1beta2", "v1beta1", "classRef: {name: c}", "class: c")
	f.commit(old, base, "flux: unchanged", "!: deleted")
	f.commit(old, edited(base, "controlPlane: {replicas: 3}, ", ""), "controlPlane.replicas: removed", "!classRef", "!: deleted")

	const secret = "{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {a: hunter2, b: hunter3}}"
	f.as("kustomize-controller").apply(secret, "s: new")
	f.commit(secret, edited(secret, ", b: hunter3", ""), "data.b: removed", "!data.a", "!hunter", "!aHVudG")
}

func TestCommitRemovesFieldsThatExcludeNewOnes(t *testing.T) {
	f := newFixture(t)
	const base = `{apiVersion: etcd.slipway.dev/v1alpha1, kind: EtcdSnapshotPolicy, metadata: {name: p}, spec: {store: {folder: /safe},
		recipients: [age1qqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq]}}`
	writes, _, _ := ReadManifest("base", []byte(base))
	writes[0].Object.SetNamespace(f.Namespace)
	if err := f.Client.Create(t.Context(), writes[0].Object, client.FieldOwner("argocd-controller")); err != nil {
		t.Fatal(err)
	}
	next := edited(base, "folder: /safe", "s3: {endpoint: 'https://s3.invalid', bucket: safe, credentialsSecret: {name: s3}}")
	f.commit("", next, "is invalid")
	f.commit(base, next, "store.folder: removed", "store.s3.bucket: set to safe")
}

func TestCommitPrunes(t *testing.T) {
	f := newFixture(t)
	object := func(name, metadata string) string {
		return fmt.Sprintf("---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, %s}}\n", name, metadata)
	}
	marked := object("flux", "annotations: {kustomize.toolkit.fluxcd.io/prune: disabled}") +
		object("label", "labels: {kustomize.toolkit.fluxcd.io/prune: disabled}") +
		object("argo", "annotations: {argocd.argoproj.io/sync-options: 'Validate=false, Prune=false'}")
	f.apply(marked+object("plain", ""), "plain: new")
	f.commit(marked+object("gone", "")+"---\n{apiVersion: example.com/v1, kind: Unknown, metadata: {name: u}}", "", "!: deleted",
		"/flux is only in the base, but is not deleted", "/label is only", "Argo CD's", "/gone is only in the base, but does not exist", "Unknown ")
	f.commit(demoCluster+"\n"+object("plain", ""), "", "Losses:\n  Cluster "+f.Namespace+"/demo is deleted", "/demo: deleted", "/plain: deleted")
	here, elsewhere := object("plain", "namespace: "+f.Namespace), object("plain", "")
	f.commit(here, elsewhere, "plain: unchanged", "!: deleted")
	f.commit(elsewhere, here, "plain: unchanged", "!: deleted")
	const namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: %s}}"
	f.commit(fmt.Sprintf(namespace, f.Namespace), "", "is deleted with everything in it", "/demo is deleted")
	f.commit(fmt.Sprintf(namespace, "default"), "", "default: deletion refused", "may not be deleted")
	other := f
	other.Namespace = "default"
	before, _, _ := ReadManifest("base", []byte(here))
	after, _, _ := ReadManifest("next", []byte(elsewhere))
	if forecast, err := other.PlanCommit(t.Context(), before, after); err != nil || !strings.Contains(forecast.Text(), "add: -n "+f.Namespace) {
		t.Errorf("got %v:\n%s", err, forecast.Text())
	}
}
