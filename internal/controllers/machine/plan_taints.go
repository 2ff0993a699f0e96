// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons/workerless"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// taintPatch replaces the Node's taints if they differ from the desired ones. The list has no per-item field
// owners, so the patch replaces it completely and tests that it has not changed.
func taintPatch(s state, node *corev1.Node, after []corev1.Taint) *plan.Patch {
	before := node.Spec.Taints
	if equality.Semantic.DeepEqual(before, after) || len(before)+len(after) == 0 {
		return nil
	}
	const path = "/spec/taints"
	operations := []plan.PatchOperation{{Op: "test", Path: "/metadata/uid", Value: string(node.UID)}}
	if len(before) == 0 {
		// A patch cannot test that a field is missing, so test that nothing at all has changed.
		operations = append(operations, plan.PatchOperation{Op: "test", Path: "/metadata/resourceVersion", Value: node.ResourceVersion},
			plan.PatchOperation{Op: "add", Path: path, Value: after})
	} else {
		operations = append(operations, plan.PatchOperation{Op: "test", Path: path, Value: before})
		if len(after) == 0 {
			operations = append(operations, plan.PatchOperation{Op: "remove", Path: path})
		} else {
			operations = append(operations, plan.PatchOperation{Op: "replace", Path: path, Value: after})
		}
	}
	return &plan.Patch{Ref: nodeRef(s, node), Operations: operations, Reason: "to sync the taints of Machine " + s.Machine.Name}
}

func isUninitialized(node *corev1.Node) bool {
	return slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return t.MatchTaint(&clusterv1.NodeUninitializedTaint) })
}

// initialTaints adds the taints with the propagation OnInitialization to a Node that registers without the uninitialized taint, as
// control planes do. Such a Node is new until it has its annotations, so these taints come first.
func initialTaints(s state, node *corev1.Node) []corev1.Taint {
	if node.Annotations[clusterv1.MachineAnnotation] != "" || isUninitialized(node) {
		return node.Spec.Taints
	}
	taints := slices.Clone(node.Spec.Taints)
	for _, taint := range s.Machine.Spec.Taints {
		if taint.Propagation == clusterv1.MachineTaintPropagationOnInitialization {
			taints = setTaint(taints, corev1.Taint{Key: taint.Key, Value: taint.Value, Effect: taint.Effect})
		}
	}
	return taints
}

// desiredTaints keeps the taints of others, removes the Machine's former taints, and adds its current ones.
// Taints with the propagation OnInitialization are added only together with the removal of the uninitialized
// taint; after that, users may remove them.
func desiredTaints(s state, node *corev1.Node) []corev1.Taint {
	fresh := isUninitialized(node)
	drop := []string{taintName(clusterv1.NodeUninitializedTaint)}
	if !revisionOutdated(s.Revisions) {
		drop = append(drop, taintName(clusterv1.NodeOutdatedRevisionTaint))
	}
	asked := map[string]bool{}
	for _, taint := range s.Machine.Spec.Taints {
		asked[taintName(corev1.Taint{Key: taint.Key, Effect: taint.Effect})] = true
	}
	for _, name := range previouslyTrackedTaints(node) {
		if !asked[name] {
			drop = append(drop, name)
		}
	}
	var wanted []corev1.Taint
	for _, taint := range node.Spec.Taints {
		if !slices.Contains(drop, taintName(taint)) {
			wanted = append(wanted, taint)
		}
	}
	ownRoleTaint := slices.ContainsFunc(s.Machine.Spec.Taints, func(t clusterv1.MachineTaint) bool { return t.Key == workerless.Taint.Key })
	if machines.IsControlPlane(s.Machine) && !ownRoleTaint {
		wanted = workerless.WishFor(s.Cluster, s.Machine).Apply(wanted)
	}
	for _, taint := range s.Machine.Spec.Taints {
		if taint.Propagation == clusterv1.MachineTaintPropagationAlways || fresh {
			wanted = setTaint(wanted, corev1.Taint{Key: taint.Key, Value: taint.Value, Effect: taint.Effect})
		}
	}
	if revisionOutdated(s.Revisions) {
		wanted = setTaint(wanted, clusterv1.NodeOutdatedRevisionTaint)
	}
	return wanted
}

// setTaint replaces a taint with the same key and effect.
func setTaint(list []corev1.Taint, taint corev1.Taint) []corev1.Taint {
	at := slices.IndexFunc(list, func(other corev1.Taint) bool { return other.MatchTaint(&taint) })
	switch {
	case at < 0:
		return append(list, taint)
	case list[at].Value != taint.Value:
		list[at] = taint
	}
	return list
}

// trackedTaints returns the taints that the Node has, gets or loses because of the Machine. They are recorded
// on the Node from before they are added until after they are removed, so that a crash in between leaves none
// behind.
func trackedTaints(s state, node *corev1.Node) []string {
	var names []string
	once := map[string]bool{}
	for _, taint := range s.Machine.Spec.Taints {
		name := taintName(corev1.Taint{Key: taint.Key, Effect: taint.Effect})
		if taint.Propagation == clusterv1.MachineTaintPropagationAlways {
			names = append(names, name)
		} else {
			once[name] = true
		}
	}
	for _, name := range previouslyTrackedTaints(node) {
		onNode := slices.ContainsFunc(node.Spec.Taints, func(t corev1.Taint) bool { return taintName(t) == name })
		if onNode && !once[name] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// previouslyTrackedTaints reads the names recorded on the Node.
func previouslyTrackedTaints(node *corev1.Node) []string {
	list := node.Annotations[clusterv1.TaintsFromMachineAnnotation]
	if list == "" {
		return nil
	}
	return strings.Split(list, ",")
}

func taintName(taint corev1.Taint) string { return taint.Key + ":" + string(taint.Effect) }

// revisionOutdated reports whether the Machine's revision is older than that of its MachineDeployment; false if
// one is missing or not a number.
func revisionOutdated(revisions Revisions) bool {
	of, err := strconv.ParseInt(revisions.MachineSet, 10, 64)
	if err != nil {
		return false
	}
	newest, err := strconv.ParseInt(revisions.MachineDeployment, 10, 64)
	return err == nil && of < newest
}
