// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// keysRecheck is for the annotations of Nodes, which cause no events.
const keysRecheck = 2 * time.Second

// limitKinds are the policy and the binding that limit the agents' right to write Nodes.
var limitKinds = []schema.GroupVersionKind{
	{Group: "admissionregistration.k8s.io", Version: "v1", Kind: "ValidatingAdmissionPolicy"},
	{Group: "admissionregistration.k8s.io", Version: "v1", Kind: "ValidatingAdmissionPolicyBinding"},
}

// encryption is the next state of the agents.
type encryption struct {
	step
	// mode is empty for agents without the flag.
	mode string
	// holds keeps a new cluster from getting agents that do not encrypt.
	holds bool
}

// planNetwork returns the steps of Policies and of Encryption, which share the agents. Only one of them has actions.
func planNetwork(s Snapshot) (policies, encrypts step) {
	found, next := s.Addons[addons.Policies], planEncryption(s)
	a := addon{Found: found, name: addons.Policies, cluster: types.NamespacedName{Namespace: s.Cluster.Namespace, Name: s.Cluster.Name}}
	enforces, last := addons.Selected(s.Cluster, addons.Policies), addons.ReportOf(s.Cluster).Addons[addons.Policies]
	switch keys := slices.DeleteFunc(slices.Clone(found.Objects), func(o metav1.PartialObjectMetadata) bool { return o.Name != network.KeysName }); {
	case next.holds && enforces:
		return waitIn(addons.Queued, "", next.recheck), next.step
	case next.holds:
		return step{}, next.step
	case next.mode == "":
		next.actions = a.deleteAll(keys, "the Pod network does not encrypt", plan.Nothing)
		if len(keys) > 0 {
			return step{entry: last}, next.step
		}
		return planAddon(s, addons.Policies), next.step
	}
	if enforces {
		policies.entry.State = addons.Installed
	}
	actions := a.withoutRevisionUnless(found.Agents.Mode == next.mode).install(a.encrypting(s, next.mode, enforces)).actions
	onlyPoliciesChange := last.State != "" && found.Agents.Mode == next.mode && last.State != policies.entry.State
	policiesLackAgents := enforces && !found.Agents.Exist
	if onlyPoliciesChange || policiesLackAgents {
		policies.actions = actions
	} else {
		next.actions = actions
	}
	return policies, next.step
}

// planEncryption moves a running cluster one mode at a time. Agents in neighboring modes understand each other.
func planEncryption(s Snapshot) encryption {
	found, wanted := s.Addons[addons.Policies], addons.Selected(s.Cluster, addons.Encryption)
	hasMode := func(modes ...string) func(corev1.Node) bool {
		return func(node corev1.Node) bool { return slices.Contains(modes, addons.WireGuardOf(&node).Mode) }
	}
	mode := found.Agents.Mode
	for _, running := range []string{addons.EncryptionOptional, addons.EncryptionRequired} {
		if !found.Agents.Exist && slices.ContainsFunc(s.Nodes, hasMode(running)) {
			mode = running
		}
	}
	// leave continues when no Node has one of the modes any more.
	leave := func(next string, modes ...string) encryption {
		if at := slices.IndexFunc(s.Nodes, hasMode(modes...)); at >= 0 {
			return encryption{step: waitIn(addons.Changing, "the agent of Node "+s.Nodes[at].Name+" has yet to stop encrypting", keysRecheck), mode: mode}
		} else if found.Agents.Outdated {
			next = mode
		}
		return encryption{step: waitIn(addons.Changing, "", keysRecheck), mode: next}
	}
	switch {
	case !wanted && (mode == "" || found.Rival != ""):
		return encryption{}
	case !wanted && !slices.ContainsFunc(s.Nodes, hasPublished): // no agent has started, perhaps for lack of the image
		return encryption{step: waitIn(addons.Changing, "", keysRecheck)}
	case wanted && mode != addons.EncryptionRequired && found.Rival == "" && slices.ContainsFunc(s.Nodes, hasMode(addons.EncryptionRequired)):
		// A rollback of the DaemonSet, or a change of mind, has begun the way to plain text.
		return encryption{step: waitIn(addons.Changing, "", keysRecheck), mode: addons.EncryptionRequired}
	case mode == "" || found.Rival != "":
		return beginEncryption(s)
	case wanted && mode == addons.EncryptionRequired:
		return encryption{step: awaitNodes(s, addons.EncryptionRequired), mode: mode}
	case wanted && mode == addons.EncryptionOptional:
		if waiting := awaitNodes(s, addons.EncryptionOptional, addons.EncryptionRequired); waiting.entry.State != addons.Installed {
			return encryption{step: waiting, mode: mode}
		}
		return leave(addons.EncryptionRequired)
	case wanted, mode == addons.EncryptionRequired:
		return encryption{step: waitIn(addons.Changing, "", keysRecheck), mode: addons.EncryptionOptional}
	case mode == addons.EncryptionOptional:
		return leave(addons.EncryptionOff, addons.EncryptionRequired)
	}
	return leave("", addons.EncryptionOptional, addons.EncryptionRequired)
}

func hasPublished(node corev1.Node) bool { return addons.WireGuardOf(&node).Mode != "" }

// beginEncryption requires it at once if no Pod has had a network yet.
func beginEncryption(s Snapshot) encryption {
	found := s.Addons[addons.Policies]
	isNew := !found.Agents.Exist && !slices.ContainsFunc(s.Nodes, func(node corev1.Node) bool { return readiness(node).Status == corev1.ConditionTrue })
	wait := func(state addons.State, detail string, recheck time.Duration) encryption {
		return encryption{step: waitIn(state, detail, recheck), holds: isNew && found.Rival == "" && state != addons.Aside}
	}
	switch {
	case runsOnOtherProvider(s) && !found.runs():
		return wait(addons.Aside, addons.FeatureOf(addons.Encryption).CheckCluster(s.Cluster).Error(), time.Minute)
	case found.Rival != "" && nodesHaveStarted(s):
		return wait(addons.Aside, found.Rival, time.Minute)
	case found.Rival != "" && !addons.StartsEncrypted(s.Cluster):
		return wait(addons.Queued, "", waitRecheck)
	case found.Rival != "", found.Agents.ImagesUnknown:
		return wait(addons.Queued, "", startRecheck)
	case len(podRanges(s)) == 0:
		return wait(addons.Lacking, "it needs the range of Pods; set spec.clusterNetwork.pods of the Cluster", 0)
	case found.Agents.MissingImage != "":
		lacking := wait(addons.Lacking, found.Agents.MissingImage, waitRecheck)
		lacking.entry.NoImage = true
		return lacking
	case isNew:
		return encryption{step: waitIn(addons.Changing, "", keysRecheck), mode: addons.EncryptionRequired}
	}
	return encryption{step: waitIn(addons.Changing, "", keysRecheck), mode: addons.EncryptionOptional}
}

// awaitNodes has the state Installed when all Nodes have a working device in one of the modes.
func awaitNodes(s Snapshot, modes ...string) step {
	var behind, waiting string
	for _, node := range s.Nodes {
		switch published := addons.WireGuardOf(&node); {
		case foreign.AgentWaitsForOthers(published.Problem):
			waiting = cmp.Or(waiting, "Node "+node.Name+" has yet to hear from all others")
		case published.Problem != "":
			return waitIn(addons.Lacking, fmt.Sprintf("Node %s: %s", node.Name, addons.Excerpt(published.Problem)), waitRecheck)
		case published.Key == "" || !slices.Contains(modes, published.Mode):
			behind = cmp.Or(behind, "the agent of Node "+node.Name+" has yet to switch")
		}
	}
	if detail := cmp.Or(behind, waiting); detail != "" || len(s.Nodes) == 0 {
		return waitIn(addons.Changing, detail, keysRecheck)
	}
	return step{entry: addons.Entry{State: addons.Installed}}
}

func podRanges(s Snapshot) []string { return validRanges(fixed.Network(s.Cluster).Pods) }

func validRanges(given clusterv1.NetworkRanges) (ranges []string) {
	for _, text := range given.CIDRBlocks {
		if block, err := netip.ParsePrefix(strings.TrimSpace(text)); err == nil {
			ranges = append(ranges, block.Masked().String())
		}
	}
	return ranges
}

// encrypting includes the role for writing Nodes only while its policy and the policy's binding exist. Each of them owns one half of the right, so
// that it also goes with them while no controller runs.
func (a addon) encrypting(s Snapshot, mode string, enforces bool) (objects []*unstructured.Unstructured) {
	owners := map[string]metav1.OwnerReference{}
	for i, half := range []string{"ClusterRole", "ClusterRoleBinding"} {
		for _, live := range a.Objects {
			if live.Kind == limitKinds[i].Kind && live.DeletionTimestamp == nil {
				owners[half] = metav1.OwnerReference{APIVersion: limitKinds[i].GroupVersion().String(), Kind: live.Kind, Name: live.Name, UID: live.UID}
			}
		}
	}
	for _, object := range parse(network.WithEncryption(mode, podRanges(s), validRanges(fixed.Network(s.Cluster).Services), enforces)) {
		if object.GetName() == network.KeysName && strings.HasPrefix(object.GetKind(), "ClusterRole") {
			if len(owners) < len(limitKinds) {
				continue
			}
			object.SetOwnerReferences([]metav1.OwnerReference{owners[object.GetKind()]})
		}
		objects = append(objects, object)
	}
	return objects
}

// withoutRevisionUnless has the DaemonSet written again whose template was rolled back to another mode.
func (a addon) withoutRevisionUnless(current bool) addon {
	a.Objects = slices.Clone(a.Objects)
	for i := range a.Objects {
		if !current && runsPods(a.Objects[i].Kind) {
			a.Objects[i].Annotations = nil
		}
	}
	return a
}
