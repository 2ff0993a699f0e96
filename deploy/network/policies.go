// SPDX-License-Identifier: Apache-2.0

package network

import (
	"fmt"
	"regexp"
	"strings"
)

const (
	// PoliciesImage is the series of the Pod network's agent that can enforce NetworkPolicies.
	PoliciesImage = "slipway.dev/network:v0.2"
	// PoliciesFlag is the argument of an agent that enforces NetworkPolicies.
	PoliciesFlag = "--network-policies"
	// LaterMount is a mount of Manifest that WithPolicies and WithoutPolicies lack.
	LaterMount = "sysctl-net"
)

// WithPolicies returns the objects of Manifest with an agent that enforces NetworkPolicies.
func WithPolicies() string {
	return withMount(enforcing(WithoutPolicies()), "cni-results", "/var/lib/cni/results", "          readOnly: true\n")
}

// WithAllMounts returns WithPolicies or WithoutPolicies for a field manager that owns the later mounts, and would remove them otherwise.
func WithAllMounts(policies bool) string {
	text := strings.Replace(manifest, Image(), PoliciesImage, 1)
	if policies {
		return enforcing(text)
	}
	return text
}

func enforcing(text string) string {
	text = strings.Replace(policyNeeds.Replace(text), "\n        env:\n", "\n        args: ["+PoliciesFlag+"]\n        env:\n", 1)
	return withMount(text, "run", "/run/slipway-network", "")
}

var policyNeeds = strings.NewReplacer(
	"\nrules:\n", `
rules:
- apiGroups: [""]
  resources: [namespaces, pods]
  verbs: [list, watch]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [list, watch]
`,
	// While a policy exists, the agent caches the labels and addresses of all Pods.
	"value: 96MiB", "value: 384MiB",
	"memory: 128Mi", "memory: 512Mi",
)

// withMount gives the agent a folder of the node at the same path, before its other mounts.
func withMount(text, name, path, options string) string {
	const mounts, volumes = "\n        volumeMounts:\n", "\n      volumes:\n"
	return strings.NewReplacer(
		mounts, fmt.Sprintf("%s        - name: %s\n          mountPath: %s\n%s", mounts, name, path, options),
		volumes, fmt.Sprintf("%s      - name: %s\n        hostPath:\n          path: %s\n          type: DirectoryOrCreate\n", volumes, name, path),
	).Replace(text)
}

// WithoutPolicies returns the objects that undo WithPolicies. Manifest cannot: on an older node its image is a program that
// would leave the rules in the kernel, where they block all new Pods.
func WithoutPolicies() string {
	return laterMounts.ReplaceAllString(WithAllMounts(false), "$1$2")
}

// laterMounts matches the mounts and volumes that only new clusters get, because an update of Slipway must not widen the agent's rights.
// An apply without them leaves them in place: they belong to the field manager that has created the DaemonSet.
var laterMounts = regexp.MustCompile(`(?s)( volume(?:Mount)?s:\n).*?( +- name: cni-config\n)`)
