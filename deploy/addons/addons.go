// SPDX-License-Identifier: Apache-2.0

// Package addons contains the manifests of the add-ons of workload clusters: storage, load-balancer and metrics. They run the
// programs of module internal/nodeimage/addons, whose images are part of node images and of bundles for hosts.
package addons

import (
	_ "embed"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
)

// Series is the tag of the images. Later programs keep it while they work with the manifests that clusters have.
const Series = "v1"

const (
	// slipway.dev/local-path-provisioner is the image of local-path-provisioner on nodes.
	StorageImage = "slipway.dev/local-path-provisioner:" + Series
	// slipway.dev/metallb is the image of MetalLB's controller and speaker on nodes.
	LoadBalancerImage = "slipway.dev/metallb:" + Series
	// slipway.dev/metrics-server is the image of metrics-server on nodes.
	MetricsImage = "slipway.dev/metrics-server:" + Series
	// slipway.dev/busybox is the image of Debian's static BusyBox on nodes.
	BusyboxImage = "slipway.dev/busybox:" + Series

	// Label on an object in a workload cluster has the name of the add-on to which it belongs.
	Label = "slipway.dev/addon"
	// Provisioner is the provisioner of the StorageClass slipway-local.
	Provisioner = "slipway.dev/local-path"
	// StorageClass is the default class of clusters with the add-on storage.
	StorageClass = "slipway-local"
	// VolumesDir is the folder of the volumes on a node.
	VolumesDir = "/var/lib/slipway-volumes"
)

var (
	//go:embed storage.yaml
	storage string
	//go:embed metallb-crds.yaml
	loadBalancerKinds string
	//go:embed load-balancer.yaml
	loadBalancer string
	//go:embed pool.yaml.tmpl
	pool string
	//go:embed metrics.yaml
	metrics string
)

// Manifest returns the objects of an add-on as a multi-document YAML, in the order in which to apply them. It is empty for unknown names.
func Manifest(name string) string {
	switch name {
	case "storage":
		return storage
	case "load-balancer":
		return loadBalancerKinds + "---\n" + loadBalancer
	case "metrics":
		return metrics
	}
	return ""
}

// SpeakersKey returns the Secret with which MetalLB's speakers recognize each other. It has no label, so it outlasts the add-on.
func SpeakersKey(key string) string {
	return "apiVersion: v1\nkind: Secret\nmetadata: {name: slipway-metallb-members, namespace: slipway-load-balancer}\n" +
		"data: {secretkey: \"" + base64.StdEncoding.EncodeToString([]byte(key)) + "\"}\n"
}

// Pool returns the objects that give the load balancer its addresses, which are CIDRs or ranges FIRST-LAST.
//
// MetalLB elects any node for an address, also one whose answers cannot reach the address's subnet. hostnames restricts the election to
// the Nodes with these values of the label kubernetes.io/hostname. Without any, all Nodes take part.
func Pool(addresses, hostnames []string) string {
	selectors := "[]"
	if len(hostnames) > 0 {
		selectors = "[{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: " + list(slices.Sorted(slices.Values(hostnames))) + "}]}]"
	}
	return fmt.Sprintf(pool, list(addresses), selectors)
}

func list(values []string) string {
	encoded, _ := json.Marshal(values) // strings cause no error
	return string(encoded)
}
