// SPDX-License-Identifier: Apache-2.0

package dnsspread

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/slipway-project/slipway/internal/model/objects/conditions"
)

func nodesOf(pods []corev1.Pod) (names []string) {
	for _, pod := range pods {
		if !slices.Contains(names, pod.Spec.NodeName) {
			names = append(names, pod.Spec.NodeName)
		}
	}
	return names
}

// choiceOfNodes returns a hash of the other Nodes that the scheduler should prefer; empty if there is none. A cordoned Node is left to its
// drain, which may be evicting the other Pod.
func choiceOfNodes(s Snapshot, crowded string) string {
	spec := s.Set.Spec.Template.Spec
	at := slices.IndexFunc(s.Nodes, func(node corev1.Node) bool { return node.Name == crowded })
	if at < 0 || s.Nodes[at].Spec.Unschedulable && conditions.NodeReady(&s.Nodes[at]) {
		return ""
	}
	_, present := untolerated(spec, s.Nodes[at])
	var names []string
	for _, node := range s.Nodes {
		// PreferNoSchedule outweighs the anti-affinity.
		hard, soft := untolerated(spec, node)
		schedulable := conditions.NodeReady(&node) && !node.Spec.Unschedulable && hard == 0
		preferred := soft <= present || !conditions.NodeReady(&s.Nodes[at])
		if node.Name != crowded && schedulable && preferred && labels.SelectorFromSet(spec.NodeSelector).Matches(labels.Set(node.Labels)) {
			names = append(names, node.Name+" "+node.Status.NodeInfo.BootID)
		}
	}
	slices.Sort(names)
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, names)))
}

// untolerated counts the taints that exclude a Node, and the taints that only lower its score.
func untolerated(spec corev1.PodSpec, node corev1.Node) (hard, soft int) {
	for _, taint := range node.Spec.Taints {
		switch {
		case slices.ContainsFunc(spec.Tolerations, func(t corev1.Toleration) bool { return t.ToleratesTaint(logr.Discard(), &taint, true) }):
		case taint.Effect == corev1.TaintEffectPreferNoSchedule:
			soft++
		default:
			hard++
		}
	}
	return hard, soft
}
