// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

const (
	// secretMarker begins the contents. Its length is a multiple of three, so that their base64 has a common start too.
	secretMarker = "hunter2-mark"
	fileStore    = "a-file-copies"
	fileLabel    = `slipway.dev/node-files: "true"`
)

// source adds the Secret s to a copy.
func (f files) source(labels, fields string) files {
	return f.with("Secret/s", fields, fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {namespace: default, name: s, labels: {%s}}, %s}", labels, fields))
}

// contents gives all machines one file, and the control planes another.
func (f files) contents(all, controlPlane string) files {
	return f.source(fileLabel, fmt.Sprintf("stringData: {all: %[1]s%[2]s, own: %[1]s%[3]s}", secretMarker, all, controlPlane))
}

const secretFiles = "files: [{path: /etc/all, secret: {name: s, key: all}}, {path: " + builtin.ControlPlaneFolder + "/own, secret: {name: s, key: own}}]"

func withSecretFiles() files {
	return withVariables(builtin.Containers, secretFiles).edited("controlPlane: {replicas: 1}", "controlPlane: {replicas: 3}").
		settings("a", "clusterName: a, updateStrategy: InPlaceIfPossible").contents("1", "A")
}

// filesOnMachines has a sorted line for each Machine, with the ends of the contents that its configuration refers to.
func (r *repository) filesOnMachines() string {
	var lines []string
	for _, machine := range r.machineObjects() {
		config, line := &bootstrapv1.KubeadmConfig{}, ""
		if err := r.Store.Get(r.t.Context(), client.ObjectKey{Namespace: "default", Name: machine.Spec.Bootstrap.ConfigRef.Name}, config); err != nil {
			r.t.Fatal(err)
		}
		for _, file := range config.Spec.Files {
			if from := file.ContentFrom.Secret; from.Name != "" {
				line += strings.TrimPrefix(string(r.secretNamed(r.t, from.Name).Data[from.Key]), secretMarker)
			}
		}
		lines = append(lines, line)
	}
	return strings.Join(slices.Sorted(slices.Values(lines)), " ")
}

// updatedSince returns the Machines with an update in place since an index of Actions.
func (r *repository) updatedSince(before int) (names []string) {
	for _, machine := range r.machineObjects() {
		isUpdate := func(action Action) bool {
			return action.Verb == updateInPlace && strings.HasSuffix(action.Target, "/"+machine.Name)
		}
		if slices.ContainsFunc(r.Actions()[before:], isUpdate) {
			names = append(names, machine.Name)
		}
	}
	return names
}

func (r *repository) expectNoContents(values ...any) {
	r.t.Helper()
	for _, kind := range r.Store.Kinds() {
		if kind != secretKind.GroupKind() {
			values = append(values, r.Store.All(kind))
		}
	}
	encoded, err := json.Marshal(append(values, r.Report(true), r.Report(true).Text()))
	if err != nil {
		r.t.Fatal(err)
	}
	r.expect(string(encoded), "!"+secretMarker, "!"+base64.StdEncoding.EncodeToString([]byte(secretMarker)))
}

func TestAChangedSecretReachesItsMachinesInPlace(t *testing.T) {
	r := newRepository(t, withSecretFiles())
	names, before := regexp.QuoteMeta(fmt.Sprint(r.machineNames())), len(r.Actions())
	r.expect(r.filesOnMachines(), "^1 1A 1A 1A$")

	unused := r.applied.source(fileLabel+", team: b", fmt.Sprintf("stringData: {all: %[1]s1, own: %[1]sA, other: x}", secretMarker))
	r.expect(r.plan(unused).Actions, `^\[\]$`)
	r.commit(unused)
	r.pauseForMove(t, true)
	r.replaceIdentities()
	r.pauseForMove(t, false)
	r.run(t)
	r.expect(r.updatedSince(before), `^\[\]$`)

	planned := r.plan(r.applied.contents("1", "B"))
	r.expect(planned.Text(), "in place, no drain: files", "!delete Machine")
	r.expect(len(planned.Ways), "^3$")
	r.commit(r.applied.contents("1", "B"))
	r.expect(r.filesOnMachines(), "^1 1B 1B 1B$")
	r.expect(len(r.updatedSince(before)), "^3$")
	r.expect(len(r.secretNamed(t, fileStore).Data), "^3$") // with the salt
	r.expectNoContents(planned, planned.Text())

	r.commit(r.applied.source(fileLabel, `data: {all: "/wAK", own: ""}`))
	if got := r.filesOnMachines(); got != strings.Join(slices.Repeat([]string{"\xff\x00\n"}, 4), " ") {
		t.Errorf("binary and empty contents: got %q", got)
	}

	r.commit(r.applied.edited(strings.TrimPrefix(secretFiles, "files: "), "[]"))
	r.expect(r.Store.Find(secretKind.GroupKind(), client.ObjectKey{Namespace: "default", Name: fileStore}), "^<nil>$")
	r.expect(r.machineNames(), names)
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
}

func TestARevertedSecretTouchesOnlyTheMachinesThatGotIt(t *testing.T) {
	r := newRepository(t, withSecretFiles())
	specs, before := r.specs("controlplane."+clusterGroup, "KubeadmControlPlane"), len(r.Actions())
	r.write("Secret/s", r.applied.contents("1", "B")["Secret/s"])
	first := r.runToStep(t, inplace.Verifying)
	r.expect(machines.IsControlPlane(first), "true")
	r.write("Secret/s", r.applied["Secret/s"])
	r.run(t)
	r.expect(r.filesOnMachines(), "^1 1A 1A 1A$")
	r.expect(r.specs("controlplane."+clusterGroup, "KubeadmControlPlane"), regexp.QuoteMeta(specs))
	r.expect(r.updatedSince(before), `^\[`+first.Name+`\]$`)
}

func TestAClusterWithoutItsSecretKeepsItsFiles(t *testing.T) {
	r := newRepository(t, withSecretFiles())
	good, before := r.applied, len(r.Actions())
	for _, c := range []struct {
		changed files
		advice  string
	}{
		{good.source("", "stringData: {all: x, own: x}"), "to the labels in its file, or run: kubectl label secret s -n default"},
		{good.source(fileLabel, "data: {all: eA==}").edited("key: own", "key: typo"), "no key typo"},
		{good.edited("name: s, key: all", "name: a-ca, key: tls.key"), "Secret a-ca, which lacks the label"},
		{good.edited("name: s, key: all", "name: "+fileStore+", key: salt"), "lacks the label"},
		{good.source("", ""), "kubectl create secret generic s -n default --from-file=all=FILE"},
	} {
		r.expect(r.plan(c.changed).Pending, "Blocked .*"+c.advice)
	}
	r.commit(good.source("", ""))
	r.commit(r.applied.withWorkers(2))
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:False.*does not exist")
	lost := r.machineObjects()[slices.IndexFunc(r.machineObjects(), machines.IsControlPlane)]
	if err := r.Store.Delete(t.Context(), lost.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	r.run(t)
	r.expect(r.filesOnMachines(), "^1 1 1A 1A 1A$")
	r.expect(r.Report(false).Text(), "3/3 Machines available", "2/2 Machines available")
	r.commit(r.applied.contents("1", "A"))
	r.expect(r.condition(clusterv1.TopologyReconciledCondition), "Status:True")
	r.expect(r.updatedSince(before), `^\[\]$`)
}

func TestPlansReadTheSecretsOfNewFiles(t *testing.T) {
	r := newRepository(t, withVariables(builtin.Containers).contents("1", "A"))
	next := withVariables(builtin.Containers, secretFiles)
	for _, planned := range []Forecast{r.plan(next.contents("1", "A")), r.plan(next.contents("2", "B"))} {
		r.expect(planned.Text(), "create Machine", "!Blocked")
		r.expectNoContents(planned, planned.Text())
	}
	r.commit(next.contents("1", "A"))
	rebased := r.plan(r.applied.edited(builtin.Containers, builtin.Memory))
	r.expect(rebased.Text(), "!Secret s")
	r.expectNoContents(rebased, rebased.Text())
}
