// SPDX-License-Identifier: Apache-2.0

package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/objects/fixed"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/model/topology/builtin"
)

// recordFixed writes the values with which the nodes run; nil if the Cluster has them, or if they are unknown.
func recordFixed(s state) plan.Action {
	record, known := nextRecord(s)
	if !known {
		return nil
	}
	if text := records.Encode(record); text != s.Cluster.Annotations[fixed.Annotation] {
		return inplace.Swap(kind, s.Cluster, fixed.Annotation, text, "its nodes run with these networks and this endpoint")
	}
	return nil
}

// nextRecord follows the changes that running nodes allow.
func nextRecord(s state) (record fixed.Record, known bool) {
	record, known = fixed.Of(s.Cluster)
	if !known {
		record, known = firstRecord(s)
		if !known {
			return record, false
		}
	}
	if given := s.Cluster.Spec.ControlPlaneEndpoint; given.IsValid() && given != record.Endpoint && isServed(s, record, given) {
		record.First, record.Endpoint = cmp.Or(record.First, record.Endpoint), given
	}
	label, provider := s.Cluster.Labels[fixed.NetworkLabel], effective.Of(s.Cluster).NetworkProvider.Value
	switch isDefault := label == fixed.DefaultNetwork; {
	case !builtin.IsCurrent(s.Cluster) || provider == "":
		record.Label = nil
	case record.Label == nil, isDefault == (*record.Label == fixed.DefaultNetwork), isDefault == (provider == effective.DefaultNetwork):
		record.Label = &label
	}
	return record, true
}

// firstRecord needs a spec that agrees with the workload cluster. A spec that differs already stays open to its correction.
func firstRecord(s state) (record fixed.Record, agrees bool) {
	if s.Uploaded == nil {
		return record, false
	}
	network, endpoint, running := s.Cluster.Spec.ClusterNetwork, s.Cluster.Spec.ControlPlaneEndpoint, s.Uploaded.Networking
	agrees = running == nil
	if !agrees {
		// kubectl replace drops the default ranges together with the record.
		if builtin.ClassOf(s.Cluster) != "" {
			if len(network.Pods.CIDRBlocks) == 0 && running.PodSubnet != "" {
				network.Pods.CIDRBlocks = strings.Split(running.PodSubnet, ",")
			}
			if len(network.Services.CIDRBlocks) == 0 && cmp.Or(running.ServiceSubnet, fixed.DefaultServices) != fixed.DefaultServices {
				network.Services.CIDRBlocks = strings.Split(running.ServiceSubnet, ",")
			}
		}
		agrees = fixed.Text(network.Pods, "") == running.PodSubnet &&
			fixed.Text(network.Services, fixed.DefaultServices) == cmp.Or(running.ServiceSubnet, fixed.DefaultServices) &&
			cmp.Or(network.ServiceDomain, fixed.DefaultDomain) == cmp.Or(running.DNSDomain, fixed.DefaultDomain)
	}
	if uploaded := s.Uploaded.ControlPlaneEndpoint; uploaded != "" && !strings.Contains(strings.ToLower(uploaded), strings.ToLower(endpoint.Host)) {
		agrees = false
	}
	if builtin.IsCurrent(s.Cluster) {
		network.APIServerPort = cmp.Or(network.APIServerPort, builtin.Network(s.Cluster).APIServerPort)
	}
	return fixed.Record{UID: lifecycle.FirstUID(s.Cluster), Network: network, Endpoint: endpoint}, agrees
}

// isServed reports whether the cluster began with an endpoint, the provider has it, or the certificate of the API servers has its host.
func isServed(s state, record fixed.Record, endpoint clusterv1.APIEndpoint) bool {
	if sameEndpoint(endpoint, s.endpoint.provided) || sameEndpoint(endpoint, record.First) {
		return true
	}
	// Each certificate of ours has the names of loopback, at which no other node finds the API.
	if s.controlPlane == nil || endpoint.Host == "localhost" || endpoint.Host == "127.0.0.1" {
		return false
	}
	// A name that has just been added is in no certificate yet.
	observed, _, _ := unstructured.NestedInt64(s.controlPlane.Object, "status", "observedGeneration")
	if counts := s.controlPlane.Replicas(); observed < s.controlPlane.GetGeneration() || !ptr.Equal(counts.UpToDate, counts.Current) {
		return false
	}
	names, _, _ := unstructured.NestedStringSlice(s.controlPlane.Object, "spec", "kubeadmConfigSpec", "clusterConfiguration", "apiServer", "certSANs")
	host := strings.ToLower(endpoint.Host)
	_, domain, _ := strings.Cut(host, ".")
	return slices.Contains(names, host) || slices.Contains(names, "*."+domain)
}

// fixedProblem names the fields that differ from the running nodes; the message is empty if none does.
func fixedProblem(s state) (reason, message string) {
	if _, recorded := fixed.Of(s.Cluster); !recorded || s.deleting {
		return "", ""
	}
	record, _ := nextRecord(s)
	var changes []string
	compare := func(field, given, running string) {
		if given != running {
			changes = append(changes, fmt.Sprintf("%s is %s, and the nodes run with %[3]s: set %[1]s to %[3]s", field, cmp.Or(given, "missing"), running))
		}
	}
	const path = "spec.clusterNetwork."
	given, running := settings.WithRanges(s.Cluster), fixed.Network(s.Cluster)
	compare(path+"pods.cidrBlocks", fixed.Text(given.Pods, ""), fixed.Text(running.Pods, ""))
	compare(path+"services.cidrBlocks", fixed.Text(given.Services, fixed.DefaultServices), fixed.Text(running.Services, fixed.DefaultServices))
	compare(path+"serviceDomain", cmp.Or(given.ServiceDomain, fixed.DefaultDomain), cmp.Or(running.ServiceDomain, fixed.DefaultDomain))
	compare(path+"apiServerPort", fmt.Sprint(cmp.Or(given.APIServerPort, fixed.DefaultPort)), fmt.Sprint(cmp.Or(running.APIServerPort, fixed.DefaultPort)))
	if label := s.Cluster.Labels[fixed.NetworkLabel]; record.Label != nil && label != "" {
		compare("the label "+fixed.NetworkLabel, label, cmp.Or(*record.Label, "none"))
	}
	reason = "NetworkDiffers"
	if endpoint := s.Cluster.Spec.ControlPlaneEndpoint; endpoint.IsValid() && !sameEndpoint(endpoint, record.Endpoint) {
		reason = "EndpointDiffers"
		compare("spec.controlPlaneEndpoint", endpointText(endpoint), endpointText(record.Endpoint))
	}
	if len(changes) == 0 {
		return "", ""
	}
	return reason, strings.Join(changes, "; ") +
		". Only a new cluster can have other values; if you have changed the nodes yourself, run: " + fixed.Forget(s.Cluster)
}
