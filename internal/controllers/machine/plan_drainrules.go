// SPDX-License-Identifier: Apache-2.0

package machine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// drainRule is a MachineDrainRule that matches the Machine.
type drainRule struct {
	behavior clusterv1.MachineDrainRuleDrainBehavior
	order    int32
	// pods is empty if the rule applies to all Pods.
	pods []podSelector
}

// podSelector requires both selectors to match.
type podSelector struct{ pod, namespace labels.Selector }

// matchingRules returns the rules for the Machine, by priority. An invalid rule is an error, because it may
// protect Pods.
func matchingRules(s state) ([]drainRule, error) {
	ordered := slices.SortedFunc(pointers(s.Drain.Value.Rules), func(a, b *clusterv1.MachineDrainRule) int { return cmp.Compare(a.Name, b.Name) })
	var rules []drainRule
	for _, rule := range ordered {
		picked, err := ruleMatchesMachine(s, rule)
		if err != nil {
			return nil, err
		}
		if !picked {
			continue
		}
		read := drainRule{behavior: rule.Spec.Drain.Behavior}
		if rule.Spec.Drain.Order != nil {
			read.order = *rule.Spec.Drain.Order
		}
		for i, pods := range rule.Spec.Pods {
			picker := podSelector{}
			if picker.pod, err = parseSelector(rule, fmt.Sprintf("spec.pods[%d].selector", i), pods.Selector); err != nil {
				return nil, err
			}
			if picker.namespace, err = parseSelector(rule, fmt.Sprintf("spec.pods[%d].namespaceSelector", i), pods.NamespaceSelector); err != nil {
				return nil, err
			}
			read.pods = append(read.pods, picker)
		}
		rules = append(rules, read)
	}
	return rules, nil
}

func ruleMatchesMachine(s state, rule *clusterv1.MachineDrainRule) (bool, error) {
	picked := len(rule.Spec.Machines) == 0
	for i, machines := range rule.Spec.Machines {
		machine, err := parseSelector(rule, fmt.Sprintf("spec.machines[%d].selector", i), machines.Selector)
		if err != nil {
			return false, err
		}
		cluster, err := parseSelector(rule, fmt.Sprintf("spec.machines[%d].clusterSelector", i), machines.ClusterSelector)
		if err != nil {
			return false, err
		}
		picked = picked || machine.Matches(labels.Set(s.Machine.Labels)) && cluster.Matches(labels.Set(s.Cluster.Labels))
	}
	return picked, nil
}

// parseSelector returns a selector that matches everything for nil.
func parseSelector(rule *clusterv1.MachineDrainRule, field string, selector *metav1.LabelSelector) (labels.Selector, error) {
	if selector == nil {
		return labels.Everything(), nil
	}
	read, err := metav1.LabelSelectorAsSelector(selector)
	if err != nil {
		return nil, fmt.Errorf("%s of MachineDrainRule %s/%s is invalid (%w); correct it, or delete the rule", field, rule.Namespace, rule.Name, err)
	}
	return read, nil
}

// drainBehavior returns the behavior for a Pod, and its order. Finished Pods, mirror Pods and Pods of
// DaemonSets are skipped. Otherwise the Pod's own label decides, and then the first matching rule.
func drainBehavior(pod *corev1.Pod, rules []drainRule, namespaces map[string]map[string]string) (clusterv1.MachineDrainRuleDrainBehavior, int32) {
	if podTerminal(pod) && !isBeingEvicted(pod) || isDaemonSetPod(pod) || isMirrorPod(pod) {
		return clusterv1.MachineDrainRuleDrainBehaviorSkip, 0
	}
	switch strings.ToLower(pod.Labels[clusterv1.PodDrainLabel]) {
	case clusterv1.PodDrainLabelSkip:
		return clusterv1.MachineDrainRuleDrainBehaviorSkip, 0
	case clusterv1.PodDrainLabelWaitCompleted, "waitcompleted": // as a MachineDrainRule spells it
		return clusterv1.MachineDrainRuleDrainBehaviorWaitCompleted, 0
	}
	for _, rule := range rules {
		if !rule.matches(pod, namespaces[pod.Namespace]) {
			continue
		}
		if rule.behavior != clusterv1.MachineDrainRuleDrainBehaviorDrain {
			return rule.behavior, 0
		}
		return rule.behavior, rule.order
	}
	return clusterv1.MachineDrainRuleDrainBehaviorDrain, 0
}

func (r drainRule) matches(pod *corev1.Pod, namespace map[string]string) bool {
	return len(r.pods) == 0 || slices.ContainsFunc(r.pods, func(p podSelector) bool {
		return p.pod.Matches(labels.Set(pod.Labels)) && p.namespace.Matches(labels.Set(namespace))
	})
}

func podTerminal(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
}

// isBeingEvicted matches Pods that end because of an eviction. They hold back the next batch until they are gone: their finalizers may
// need its Pods.
func isBeingEvicted(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil && slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue && c.Reason == "EvictionByEvictionAPI"
	})
}

// isDaemonSetPod matches Pods that would be recreated on the same Node. If the DaemonSet is gone, the garbage
// collector deletes them.
func isDaemonSetPod(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOf(pod)
	return owner != nil && owner.Kind == "DaemonSet"
}

// isMirrorPod matches static Pods, which the kubelet runs from files.
func isMirrorPod(pod *corev1.Pod) bool {
	_, mirrored := pod.Annotations[corev1.MirrorPodAnnotationKey]
	return mirrored
}

// needsNamespaceLabels reports whether a rule selects namespaces.
func needsNamespaceLabels(rules []clusterv1.MachineDrainRule) bool {
	return slices.ContainsFunc(rules, func(rule clusterv1.MachineDrainRule) bool {
		return slices.ContainsFunc(rule.Spec.Pods, func(pods clusterv1.MachineDrainRulePodSelector) bool {
			return pods.NamespaceSelector != nil && len(pods.NamespaceSelector.MatchLabels)+len(pods.NamespaceSelector.MatchExpressions) > 0
		})
	})
}
