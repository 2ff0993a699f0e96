// SPDX-License-Identifier: Apache-2.0

// Package network contains the manifest of the default pod network. A ClusterResourceSet applies it to
// workload clusters. The manifest runs the program in module internal/podnetwork, whose image is part of
// node images.
package network

import (
	_ "embed"
	"regexp"
	"strings"
)

// ConfigMapName is the name of the ConfigMap with the manifest. Each namespace with clusters has one,
// to which a ClusterResourceSet refers.
const ConfigMapName = "default-network"

// ConfigMapKey is the key of the manifest in the ConfigMap's data.
const ConfigMapKey = "network.yaml"

// Even a new comment in this file makes an update rewrite the ConfigMap of each namespace, so it changes only with the objects.
//
//go:embed network.yaml
var manifest string

//go:embed reach.yaml
var reachManifest string

// ReachName is the name of the objects that let each agent exclude its own Node.
const ReachName = "slipway-network-reach"

// Manifest returns the objects of the pod network as a multi-document YAML. It is the same for all
// clusters; the agent detects the differences between nodes.
func Manifest() string { return WithoutReach() + "---\n" + reachManifest }

// WithoutReach returns the Manifest of the ConfigMaps that were created without the objects named ReachName.
func WithoutReach() string { return WithStartupProbe(manifest) }

// WithoutStartupProbe returns the Manifest of the ConfigMaps that were created without that probe.
func WithoutStartupProbe() string { return manifest }

// WithStartupProbe makes the agent ready up to five seconds sooner. Only the creator of the DaemonSet states the probe, so that an update of
// Slipway restarts no agent. It waits for ten minutes, because the liveness probe begins after it.
func WithStartupProbe(text string) string {
	const next = "        livenessProbe:\n"
	return strings.Replace(text, next, `        startupProbe:
          httpGet: {host: 127.0.0.1, port: 10283, path: /readyz}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 600
`+next, 1)
}

var imageLine = regexp.MustCompile(`(?m)^ *image: (\S+)$`)

// Image returns the image that the manifest runs on each node. Nodes never pull it: node images contain
// it, and it must be loaded into nodes with other images.
func Image() string { return imageLine.FindStringSubmatch(manifest)[1] }
