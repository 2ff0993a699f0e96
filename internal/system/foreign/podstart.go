// SPDX-License-Identifier: Apache-2.0

package foreign

import "regexp"

// NetworkPluginMissing reads the message of a Node's condition Ready. It has the kubelet's reason, and the words of containerd or CRI-O.
func NetworkPluginMissing(message string) bool {
	return textHas(message, "NetworkPluginNotReady", "cni plugin not initialized")
}

var (
	missingConfigMap = regexp.MustCompile(`configmap "([-.a-z0-9]+)" not found`)
	uncalledWebhook  = regexp.MustCompile(`failed calling webhook "([a-z0-9][-.a-z0-9]{0,252})"`)
)

// MissingConfigMap returns the ConfigMap for which a kubelet cannot start a Pod; empty for other messages.
func MissingConfigMap(message string) string { return firstGroup(missingConfigMap, message) }

// UncalledWebhook returns the name of the webhook that an API server has failed to call; empty for other answers.
func UncalledWebhook(refusal error) string { return firstGroup(uncalledWebhook, refusal.Error()) }

// HelmTimedOut reports the end of Helm's wait for Pods or hooks.
func HelmTimedOut(message string) bool {
	return DeadlineExceeded(message) || textHas(message, "timed out")
}
