// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"encoding/hex"
	"regexp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/facts"
)

// The facts of a Cluster beside ReadyCondition. A normal start has none.
const (
	// awaitedFact has the first add-on of the message, and its Absence as the reason. podFact replaces it if the message names a Pod.
	awaitedFact facts.Name = "AddonAwaited"
	// podFact has the Fault as the reason.
	podFact  facts.Name = "AddonPod"
	nodeFact facts.Name = "AddonNode"
	// obstacleFact has hexadecimal digits as its subject, because a type cannot have the characters of a chain or a route.
	obstacleFact facts.Name = "NetworkObstacle"

	// RunningImageMissing: a node cannot get the image of the present kube-proxy or CoreDNS.
	RunningImageMissing facts.Name = "RunningImageMissing"
)

// UndeliveredImages on a KubeadmControlPlane has a Machine that UpToDateCondition names when it is blocked.
const UndeliveredImages facts.Name = "AddonImagesUndelivered"

// silentNode is the reason of nodeFact for Trouble.NodeSilent.
const silentNode = "Silent"

// Finding is a part of the message of ReadyCondition.
type Finding struct {
	// Addon is the name of a workload, of an add-on whose objects are being written, or DNSService.
	Addon   string
	Absence Absence
	// Trouble is zero while the message omits it.
	Trouble

	text string
}

// factsOf states the finding that advice is for. Each fact changes only with the message, so none costs a write.
func factsOf(reason string, all []Finding) (list []metav1.Condition) {
	if slices.ContainsFunc(all, func(f Finding) bool {
		return (f.Addon == KubeProxy || f.Addon == CoreDNS) && f.Fault.LacksImage() && !f.NodeSilent
	}) {
		list = append(list, RunningImageMissing.Condition(facts.Subject{}, ""))
	}
	at := slices.IndexFunc(all, func(f Finding) bool { return f.Pod != "" })
	switch {
	case len(all) == 0, at < 0 && reason == StartingReason:
		return list
	case at < 0, all[0].Absence != "" && reason == NotServingReason:
		return append(list, awaitedFact.Condition(facts.Subject{Kind: "Addon", Name: all[0].Addon}, string(all[0].Absence)))
	}
	found, state := all[at], ""
	if found.NodeSilent {
		found.Fault, found.Obstacle, state = "", "", silentNode
	}
	list = append(list, podFact.Condition(facts.Subject{Kind: "Pod", Name: found.Pod}, string(found.Fault)))
	if found.Node != "" {
		list = append(list, nodeFact.Condition(facts.Subject{Kind: "Node", Name: found.Node}, state))
	}
	if found.Obstacle != "" {
		list = append(list, obstacleFact.Condition(facts.Subject{Kind: "Hex", Name: hex.EncodeToString([]byte(found.Obstacle))}, ""))
	}
	return list
}

// plainObstacle is safe in the commands of a shell and of nft.
var plainObstacle = regexp.MustCompile(`^\w[-\w ]*$|^[0-9a-f.:]+/\d+$`)

// FindingIn returns the Finding in the conditions of a Cluster, without its cause and its time; zero if they have none.
func FindingIn(conditions []metav1.Condition) (found Finding) {
	if awaited, stated := awaitedFact.First(conditions); stated {
		found.Addon = awaited.Subject.Name
		if awaited.Reason != string(awaitedFact) {
			found.Absence = Absence(awaited.Reason)
		}
	}
	if pod, stated := podFact.First(conditions); stated {
		node, _ := nodeFact.First(conditions)
		found.Addon, found.Pod, found.Node, found.NodeSilent = WorkloadOf(pod.Subject.Name).Name, pod.Subject.Name, node.Subject.Name, node.Reason == silentNode
		if pod.Reason != string(podFact) {
			found.Fault = Fault(pod.Reason)
		}
	}
	obstacle, _ := obstacleFact.First(conditions)
	if name, _ := hex.DecodeString(obstacle.Subject.Name); plainObstacle.Match(name) {
		found.Obstacle = string(name)
	}
	return found
}

// FactsIn returns the facts of ReadyCondition among the conditions of a Cluster.
func FactsIn(conditions []metav1.Condition) []metav1.Condition {
	return facts.Among(conditions, RunningImageMissing, awaitedFact, podFact, nodeFact, obstacleFact)
}
