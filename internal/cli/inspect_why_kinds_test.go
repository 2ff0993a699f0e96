// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	addonsv1 "github.com/slipway-project/slipway/api/addons/v1beta2"
	maintenancev1 "github.com/slipway-project/slipway/api/maintenance/v1alpha1"
	"github.com/slipway-project/slipway/deploy"
	"github.com/slipway-project/slipway/internal/model/objects/manifest"
	"github.com/slipway-project/slipway/internal/model/safety/waves"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/test/messages/verdicts"
)

const isReady, goesOn, needsAction = "ready", "no action", "needs action"

func storedVersion(crd *apiextensionsv1.CustomResourceDefinition) apiextensionsv1.CustomResourceDefinitionVersion {
	return crd.Spec.Versions[slices.IndexFunc(crd.Spec.Versions, func(v apiextensionsv1.CustomResourceDefinitionVersion) bool { return v.Storage })]
}

// namespaceOf reads objects without apiVersion. They are in the namespace ns, and have the name x unless they have metadata.
func namespaceOf(t *testing.T, texts ...string) (objects []*unstructured.Unstructured) {
	t.Helper()
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range texts {
		if !strings.Contains(text, "metadata:") {
			text += ", metadata: {name: x}"
		}
		content, err := manifest.Read([]byte("{apiVersion: v1, kind: " + text + "}"))
		if err != nil {
			t.Fatal(text, err)
		}
		object := content.Objects[0].Unstructured
		for _, crd := range crds {
			if crd.Spec.Names.Kind == object.GetKind() {
				object.SetAPIVersion(crd.Spec.Group + "/" + storedVersion(crd).Name)
			}
		}
		object.SetNamespace("ns")
		objects = append(objects, object)
	}
	return objects
}

// whyFirst explains the first object as the command does.
func whyFirst(t *testing.T, texts ...string) (verdict, output string) {
	t.Helper()
	objects := namespaceOf(t, texts...)
	read := func(key client.ObjectKey) (clustertree.Tree, error) {
		tree, err := clustertree.New(objects, key.Name)
		if tree.Cluster == nil {
			return clustertree.Tree{}, cmp.Or(err, clusterNotFound("ns", key.Name, nil))
		}
		return tree, err
	}
	tree, _ := read(client.ObjectKey{Name: clustertree.ClusterNameOf(objects[0])})
	related := slices.DeleteFunc(slices.Clone(objects), func(object *unstructured.Unstructured) bool {
		return !slices.Contains(diagnosis.RelatedKinds(objects[0].GroupVersionKind()), object.GroupVersionKind())
	})
	start := diagnosis.Subject(&tree, objects[0], related)
	whole := verdicts.Explain(t, remedy.Advisor{Tree: tree, ReadCluster: read}, start)
	output = explanationText(whole, time.Now(), 0)
	checkCommandsParse(t, output)
	switch e := cmp.Or(whole.Child, &whole); {
	case e.Ready:
		return isReady, output
	case len(e.Next) == 0:
		return "no next step", output
	case e.NeedsAction:
		return needsAction, output
	}
	return goesOn, output
}

// having returns a status with conditions in the form "Type=Status Reason message".
func having(list ...string) string {
	for i, text := range list {
		parts := append(strings.SplitN(strings.Replace(text, "=", " ", 1), " ", 4), "", "")
		list[i] = fmt.Sprintf("{type: %s, status: %q, reason: %q, message: %q}", parts[0], parts[1], parts[2], parts[3])
	}
	return ", status: {conditions: [" + strings.Join(list, ", ") + "]}"
}

const blockedCheck = "machinehealthcheck.slipway.dev/Blocked=True "

// held returns a status with a condition, and with an outcome such as "Blocked.Cluster.a". Its reason is that of the condition, unless it follows.
func held(outcome, condition string) string {
	state, reason, _ := strings.Cut(outcome, " ")
	return having(condition, "any.slipway.dev/"+state+"=True "+cmp.Or(reason, strings.Fields(condition + " Any")[1]))
}

type whyCase struct {
	objects         []string
	verdict, output string
}

func checkWhy(t *testing.T, cases []whyCase) {
	t.Helper()
	for _, c := range cases {
		if verdict, output := whyFirst(t, c.objects...); verdict != c.verdict || !strings.Contains(output, c.output) {
			t.Errorf("%s: got %s, want %s with %q:\n%s", c.objects[0], verdict, c.verdict, c.output, output)
		}
	}
}

func only(texts ...string) []string { return texts }

// A new kind fails here until the diagnosis has a rule for it.
func TestWhyHasARuleForEachKind(t *testing.T) {
	crds, err := deploy.CRDs()
	if err != nil {
		t.Fatal(err)
	}
	for _, crd := range crds {
		kind := crd.Spec.Names.Kind
		_, hasConditions := storedVersion(crd).Schema.OpenAPIV3Schema.Properties["status"].Properties["conditions"]
		verdict, output := whyFirst(t, kind)
		switch {
		case kind == clustertree.ClusterResourceSetBindingKind.Kind: // it is as ready as its sets
		case hasConditions && verdict != goesOn:
			t.Errorf("%s without conditions: %s\n%s", kind, verdict, output)
		case !hasConditions && verdict != needsAction && !strings.Contains(output, "has no status"):
			t.Errorf("%s has no conditions, and no rule that finds its state:\n%s", kind, output)
		}
		// Ready and Available are the usual ones. Other kinds need a rule for their own conditions.
		failing := cmp.Or(map[string]string{
			"ClusterClass": "Valid", "ClusterResourceSet": "ResourcesApplied", "ClusterSettings": "SettingsApplied", "ExtensionConfig": "Discovered",
			"MachineHealthCheck": "RemediationAllowed", "MaintenancePolicy": "Valid", "VolumeTask": "Succeeded",
		}[kind], "Ready")
		if verdict, output := whyFirst(t, kind+having(failing+"=False Broken")); hasConditions && verdict != goesOn && verdict != needsAction {
			t.Errorf("%s with %s=False: %s\n%s", kind, failing, verdict, output)
		}
	}
}

func clusterWith(name string, list ...string) string {
	return "Cluster, metadata: {name: " + name + ", labels: {name: " + name + "}}" + having(append(list, "Available=True")...)
}

const pausedX = ", metadata: {name: x, annotations: {cluster.x-k8s.io/paused: ''}}"

func TestWhyOfRolloutsOverClusters(t *testing.T) {
	class := func(condition string) string { return "ClusterClass" + having(condition) }
	heldClass := func(outcome, condition string) string { return "ClusterClass" + held(outcome, condition) }
	const awaitsA, blockedByA = "Planned.Cluster.a", "Blocked.Cluster.a"
	policy := func(outcome, reason, message string) string {
		return "MaintenancePolicy" + held(outcome, "Patched=False "+reason+" "+message)
	}
	const incomplete = "RollingOut=True RollingOut 1 of 2 Clusters have the current revision"
	failed := clusterWith("a", "TopologyReconciled=False ReconcileFailed a patch fails")
	release := func(reason string) string {
		return "HelmReleaseProxy, metadata: {name: x-a, labels: {helmreleaseproxy.addons.cluster.x-k8s.io/helmchartproxy-name: x}}" + having("Ready=False "+reason)
	}
	checkWhy(t, []whyCase{
		{only(class("Valid=True")), isReady, ""},
		{only(class("Valid=False HasMistakes a patch is wrong")), needsAction, "kubectl edit clusterclass x -n ns"},
		{only(heldClass("Blocked", "VariablesReady=False VariableDiscoveryFailed no schema")), needsAction, "no schema"},
		{only(class("VariablesReady=Unknown WaitingForExtension")), goesOn, "kubectl get extensionconfigs"},
		{only(heldClass("Blocked", "RefVersionsUpToDate=False InternalError T ns/t does not exist")), needsAction, "apply the missing templates"},
		{only(class("RefVersionsUpToDate=False RefVersionsNotUpToDate other versions")), isReady, "It works, but other versions"},
		{only(heldClass("Blocked", "RollingOut=Unknown InternalError no size")), needsAction, "no size"},
		{only(heldClass("Planned.Cluster.ns_a", incomplete), clusterWith("a")), goesOn, "slipway why cluster/a -n ns"},
		{only(heldClass("Planned.Cluster.ns_a", incomplete), failed), needsAction, "Cluster a needs action: Cluster/a: a patch fails"},
		{only(heldClass("Blocked "+waves.StoppedReason, incomplete)), needsAction, "if the change is sound"},
		{only(heldClass("Planned "+waves.ProvingReason, incomplete)), goesOn, "No action is needed"},
		{only(heldClass("Blocked Deleting", "Valid=True") + ", metadata: {name: x, deletionTimestamp: '2026-01-01T00:00:00Z'}"),
			needsAction, "slipway describe class x -n ns"},
		{only(class("Paused=True Paused") + pausedX), needsAction, "kubectl annotate clusterclass.cluster.x-k8s.io x -n ns cluster.x-k8s.io/paused-"},

		{only("MaintenancePolicy, status: {clusters: 0, conditions: [{type: Open, status: 'False'}]}"), isReady, "It selects no Cluster"},
		{only("MaintenancePolicy" + held("Blocked", "Valid=False InvalidSpec no zone")), needsAction, "kubectl edit maintenancepolicy x -n ns"},
		{only(policy(awaitsA, "Upgrading", "it gets it"), clusterWith("a")), goesOn, "slipway why cluster/a -n ns"},
		{only(policy(awaitsA, "ClusterNotHealthy", "it is not Available"), failed), needsAction, "a patch fails"},
		{only(policy(awaitsA, maintenancev1.WaitingForWindowReason, "Monday"), failed), goesOn, "No action is needed"},
		{only(policy(blockedByA, maintenancev1.NoWindowReason, "never")), needsAction, "kubectl get maintenancepolicies -n ns"},
		{only(policy(blockedByA, "ManagedByGitOps", "upgrade in Git")), needsAction, "upgrade in Git"},
		{only(policy(blockedByA, "VersionReverted", "set back")), needsAction, "take the version out"},
		{only(policy(blockedByA, "Paused", "it is paused")), needsAction, "slipway why cluster/a -n ns"},
		{only(policy(awaitsA+" ClusterMoving", "Paused", "it is being moved")), goesOn, ""},
		{only("MaintenancePolicy" + pausedX + having("Patched=False Paused")), needsAction, "cluster.x-k8s.io/paused-"},
		{only(policy(blockedByA, waves.StoppedReason, "a canary has left")), needsAction, "if the change is sound"},
		{only(policy("Planned", waves.ProvingReason, "until noon")), goesOn, "No action is needed"},

		{only("HelmChartProxy" + having("Ready=True")), isReady, "It selects no Cluster"},
		{only("HelmChartProxy"+having("Ready=False NotReady"), release("HelmInstallOrUpgradeFailed")), needsAction, "slipway why helmreleaseproxy/x-a -n ns"},
		{only("HelmChartProxy"+having("Ready=False NotReady"), release("HelmReleasePending")), goesOn, "HelmReleaseProxy/x-a"},
		{only("HelmChartProxy"+held("Blocked", "Ready=False ValueParsingFailed"), release("HelmReleasePending")), needsAction, "kubectl edit helmchartproxy x"},
		{only("HelmChartProxy" + held("Blocked", "Ready=False WaveStopped")), needsAction, "if the change is sound"},
		{only("HelmChartProxy" + held("Planned", "Ready=False WaveStaysHealthy")), goesOn, "No action is needed"},
	})
}

func TestWhyOfPoliciesAndTasks(t *testing.T) {
	const volumes, etcd = "VolumePolicy, spec: {backups: {}}", "EtcdSnapshotPolicy, spec: {clusterSelector: {}}"
	const blockedTask = "volumetask.slipway.dev/Blocked=True VolumeTaskBlocked"
	task := func(action string, list ...string) string {
		return "VolumeTask, spec: {clusterName: a, claim: shop/data, action: " + action + "}" + having(list...)
	}
	saved, failed := clusterWith("a", "VolumeBackupsCurrent=True", "EtcdSnapshotCurrent=True"),
		clusterWith("b", "VolumeBackupsCurrent=False VolumeBackupFailed no bucket", "EtcdSnapshotCurrent=False SnapshotFailed no bucket")
	first := clusterWith("a", "VolumeBackupsCurrent=Unknown NoVolumeBackupYet", "EtcdSnapshotCurrent=Unknown NoSnapshotYet")
	var cases []whyCase
	for _, policy := range []string{volumes, etcd} {
		cases = append(cases, []whyCase{
			{only(policy, saved), isReady, "It applies to Cluster a."},
			{only(policy), needsAction, "kubectl get clusters --show-labels -n ns"},
			{only(policy, clusterWith("a")), goesOn, "slipway why cluster/a -n ns"},
			{only(policy, first), goesOn, "slipway why cluster/a -n ns"},
			{only(policy, first, failed), needsAction, "Cluster b: no bucket (not ready for the Clusters a, b)"},
			{only(policy, policy+", metadata: {name: older}", saved), needsAction, "the older policy older applies to Cluster a"},
		}...)
	}
	checkWhy(t, append(cases, []whyCase{
		{only("VolumePolicy, spec: {clusterSelector: {matchLabels: {name: a}}, backups: {}}", saved, failed), isReady, ""},
		{only("VolumePolicy, spec: {moveWithRollouts: true}", clusterWith("a")), isReady, ""},
		{only(volumes, clusterWith("a", "VolumeBackupsCurrent=True", "VolumeTasksProgressing=False VolumeTaskBlocked")), needsAction, "get volumetasks"},
		{only(etcd, failed), needsAction, "slipway snapshot create b -n ns"},
		{only(etcd, clusterWith("a", "EtcdSnapshotCurrent=False SnapshotsNotSupported")), needsAction, "kubectl edit etcdsnapshotpolicy x -n ns"},

		{only(task("Move", "Succeeded=True", "PodsStopped=False")), isReady, ""},
		{only(task("Move", "Succeeded=Unknown Stopping", "PodsStopped=True PodsHeld")), goesOn, "No action is needed"},
		{only(task("Move", "Succeeded=Unknown Copying"), clusterWith("a")+", spec: {paused: true}"), needsAction, "slipway rollout resume cluster/a"},
		{only(task("Move", "Succeeded=Unknown VolumeTaskBlocked no target", blockedTask)), needsAction, "slipway volume cancel shop/data --cluster a -n ns"},
		{only(task("Restore", "Succeeded=Unknown ClaimHasData", blockedTask)), needsAction, "--overwrite"},
		{only(task("Backup", "Succeeded=False Failed no bucket")), needsAction, "slipway volume backup shop/data --cluster a -n ns"},
		{only(task("Drill", "Succeeded=False Failed")), needsAction, "slipway volume drill shop/data"},
		{only(task("Prune", "Succeeded=False Failed")), needsAction, "slipway volume prune shop/data"},
		{only(task("Restore", "Succeeded=False Failed")), needsAction, "slipway volume backups a -n ns"},
		{only(task("Move", "Succeeded=False FailedAfterSwitch")), needsAction, "slipway volume list a -n ns"},
		{only(task("Backup", "Succeeded=True", "PodsStopped=True PodsMissing")), needsAction, "-n shop get pods,events"},
	}...))
}

func TestWhyOfOtherKinds(t *testing.T) {
	set := func(list ...string) string {
		return "ClusterResourceSet, spec: {clusterSelector: {matchLabels: {name: a}}, resources: [{kind: ConfigMap, name: m}]}" + having(list...)
	}
	const waiting = "ResourcesApplied=False NotApplied refused"
	const blocked, planned = "any.slipway.dev/Blocked", "any.slipway.dev/Planned.Cluster.a=True NotApplied"
	const refused = `ClusterResourceSetBinding, spec: {clusterName: a},
  metadata: {name: a, annotations: {` + addonsv1.NotAppliedAnnotation + `: '{"x/ConfigMap/m": {"cause": "refused", "needsAction": true}}'}}`
	const claim = "IPAddressClaim, spec: {poolRef: {apiGroup: ipam.example.com, kind: Pool, name: p}}"
	checkWhy(t, []whyCase{
		{only(set("ResourcesApplied=True")), isReady, ""},
		{only(set("ResourcesApplied=False NotApplied m is missing", blocked+"=True NotApplied")), needsAction, "kubectl edit clusterresourceset x"},
		{only(set(waiting, planned), clusterWith("a")), goesOn, "slipway why cluster/a -n ns"},
		{only(set(waiting, blocked+".ConfigMap.m=True NotApplied")), needsAction, "kubectl edit configmap m -n ns"},
		{only(refused, set(waiting), clusterWith("a")), needsAction, "kubectl edit configmap m -n ns"},
		{only("ClusterResourceSetBinding, spec: {clusterName: a}", set("ResourcesApplied=True"), clusterWith("a")), isReady, ""},

		{only("ExtensionConfig" + having("Discovered=True")), isReady, ""},
		{only("ExtensionConfig" + having("Discovered=Unknown WaitingForExtension")), goesOn, "kubectl describe extensionconfig x\n"},
		{only("ExtensionConfig" + held("Blocked", "Discovered=False NotDiscovered refused")), needsAction, "kubectl edit extensionconfig x\n"},
		{only("ExtensionConfig, metadata: {name: x, generation: 2}, status: {conditions: [{type: Discovered, status: 'True', observedGeneration: 1}]}"),
			goesOn, "has not observed"},

		{only(claim + ", status: {addressRef: {name: a}}"), isReady, ""},
		{only(claim), goesOn, "no IPAM provider"},
		{only(claim + having("Ready=False PoolExhausted")), needsAction, "kubectl describe pool.ipam.example.com p -n ns"},

		{only("MachineHealthCheck" + having("RemediationAllowed=False TooManyUnhealthy", blockedCheck+"RemediationRestricted")),
			needsAction, "spec.remediation.triggerIf"},
		{only("MachineHealthCheck" + having("RemediationAllowed=False InvalidSpec", blockedCheck+"InvalidSpec")), needsAction, "kubectl edit machinehealthcheck x"},
	})
}
