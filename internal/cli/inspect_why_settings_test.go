// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func settingsWith(spec, applied string) string {
	return "ClusterSettings, spec: {" + spec + "}" + having("SettingsApplied="+applied)
}

func heldSettings(spec, outcome, applied string) string {
	return "ClusterSettings, spec: {" + spec + "}" + held(outcome, "SettingsApplied="+applied)
}

// runningCluster has a record of settings, and further annotations.
func runningCluster(record, annotations string, list ...string) string {
	return fmt.Sprintf(`Cluster, metadata: {name: a, annotations: {slipway.dev/applied-settings: "%s ClusterSettings/x\n", %s}},
  spec: {controlPlaneEndpoint: {host: a}, controlPlaneRef: {apiGroup: controlplane.cluster.x-k8s.io, kind: KubeadmControlPlane, name: x}}`,
		record, annotations) + having(append(list, "Available=True")...)
}

func TestWhyOfSettings(t *testing.T) {
	const awaitsA = "Planned.Cluster.a"
	withoutQuorum := clusterWith("a", "EtcdQuorumLost=True QuorumLost no member answers")
	checkWhy(t, []whyCase{
		{only(settingsWith("", "True Applied")), isReady, ""},
		{only(settingsWith("", "True Overridden Cluster a: addons is overridden")), isReady, "addons is overridden."},
		{only(heldSettings("", "Blocked", "False SettingsRefused two values")), needsAction, "kubectl edit clustersettings x -n ns"},
		{only(settingsWith("clusterName: a", "False SettingsRefused two values"), withoutQuorum), needsAction, "Root cause: ClusterSettings/x: two values"},
		{only(heldSettings("", awaitsA, "False WaitingForWave"), clusterWith("a")), goesOn, "$ slipway why cluster/a -n ns"},
		{only(heldSettings("", awaitsA, "False WaitingForWave"), withoutQuorum), needsAction, "no member answers"},
		{only(heldSettings("", "Blocked", "False WaveStopped")), needsAction, "if the change is sound"},
		{only(heldSettings("", "Planned", "False WaveStaysHealthy")), goesOn, "No action is needed"},
		{only(heldSettings("", "Planned", "False RemovalStartsSoon")), goesOn, "No action is needed"},
		{only(heldSettings("", "Blocked", "False WithoutEffect it came after the first Machine")), needsAction, "after the first Machine"},
		{only(settingsWith("", "False NoClusters")), needsAction, "kubectl get clusters --show-labels -n ns"},
		{only(settingsWith("", "False Paused") + pausedX), needsAction, "kubectl annotate clustersettings.config.slipway.dev x -n ns cluster.x-k8s.io/paused-"},
		{only(heldSettings("", awaitsA, "False WaitingForClusters"), clusterWith("a", "Paused=True Paused")), needsAction,
			"$ slipway why cluster/a -n ns"},
		{only(`ClusterSettings, metadata: {name: x, generation: 2},
  status: {observedGeneration: 1, conditions: [{type: SettingsApplied, status: "False", reason: SettingsRefused, observedGeneration: 1}]}`),
			goesOn, "has not observed"},
	})
}

func TestWhyAndDescribeNameValuesThatDifferFromTheFiles(t *testing.T) {
	plane := "KubeadmControlPlane" + having("Available=True")
	late := "KubeadmControlPlane" + having("Available=True", "FieldsIgnored=True "+hardening.TooLateReason+" it is too late")
	for _, test := range []struct {
		objects   []string
		why, rows string
	}{
		{only(runningCluster("addons=metrics", ""), plane, settingsWith("", "True")), "Setting: addons=metrics is kept", "addons metrics ClusterSettings/x (kept)"},
		{only(runningCluster("addons=metrics", "slipway.dev/addons: storage"), plane, settingsWith("addons: [metrics]", "True")),
			"is overridden by the annotation slipway.dev/addons=storage", "addons storage annotation slipway.dev/addons (overridden)"},
		{only(runningCluster("safeDefaults=true", ""), late, settingsWith("safeDefaults: true", "False WithoutEffect")),
			"Warning: ClusterSettings/x: WithoutEffect", "safeDefaults false ClusterSettings/x (too late)"},
		{only(runningCluster("addons=metrics", ""), plane, settingsWith("addons: [storage]", "False WaveStopped b has left")),
			"Warning: ClusterSettings/x: WaveStopped", "(pending) addons becomes storage (ClusterSettings/x) ClusterSettings/x: b has left"},
	} {
		checkWhy(t, []whyCase{{test.objects, isReady, test.why}})
		var out strings.Builder
		tree, err := clustertree.New(namespaceOf(t, test.objects...), "a")
		if err == nil {
			err = writeSettings(&out, tree)
		}
		if got := strings.Join(strings.Fields(out.String()), " "); err != nil || !strings.Contains(got, test.rows) {
			t.Errorf("want %q, got %v:\n%s", test.rows, err, &out)
		}
	}
}

func TestRolloutThatWaitsForSettings(t *testing.T) {
	const waiting = "RollingOut=True WaitingForSettings the rollout starts when the Cluster has got the update strategy Replace"
	workers := []string{
		"MachineDeployment, metadata: {name: w, uid: w, annotations: {slipway.dev/applied-settings: \"updateStrategy=InPlaceOnly ClusterSettings/x\\n\"}}," +
			" spec: {clusterName: a, replicas: 1}" + having("Available=True", waiting),
		"MachineSet, metadata: {name: old, ownerReferences: [{kind: MachineDeployment, name: w, uid: w, controller: true}]}, spec: {clusterName: a}" +
			having("MachinesUpToDate=False NotUpToDate"),
	}
	for applied, verdict := range map[string]string{
		"False SettingsRefused two values": needsAction, "False WaveStopped b has left": needsAction, "False WaveStaysHealthy until noon": goesOn,
		"False WaitingForWave waiting for Cluster b, because it changes": goesOn,
	} {
		objects := append(only(runningCluster("updateStrategy=InPlaceOnly", "", waiting), "KubeadmControlPlane"+having("Available=True"),
			heldSettings("updateStrategy: Replace", map[string]string{needsAction: "Blocked", goesOn: "Planned"}[verdict], applied)), workers...)
		cause := strings.SplitN(applied, " ", 3)[2]
		checkWhy(t, []whyCase{{objects, verdict, "Root cause: ClusterSettings/x: " + cause}})
		tree, err := clustertree.New(namespaceOf(t, objects...), "a")
		if err != nil {
			t.Fatal(err)
		}
		problems := diagnosis.WithoutOutdated(tree, rollout.Status{}.Problems(tree), nil)
		if len(problems) == 0 || problems[0].Condition.Message != cause || problems[0].NeedsAction != (verdict == needsAction) {
			t.Errorf("%s: rollout status has the problems %v", applied, problems)
		}
	}
}
