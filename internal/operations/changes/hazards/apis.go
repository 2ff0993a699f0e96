// SPDX-License-Identifier: Apache-2.0

package hazards

import (
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"k8s.io/apimachinery/pkg/util/version"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
)

const (
	deprecatedMetric = "apiserver_requested_deprecated_apis"
	startMetric      = "process_start_time_seconds"
)

// removedAPIs asks each API server, because each counts its own requests since its start. It requests no deprecated API itself.
func removedAPIs(ctx context.Context, workloads engine.Workloads, reader client.Reader, cluster client.ObjectKey, to string, now time.Time) ([]string, error) {
	inspector, inspects := workloads.(engine.Inspector)
	if !inspects || isInMemory(ctx, reader) {
		return nil, nil
	}
	target, err := version.ParseGeneric(to)
	if err != nil {
		return nil, err
	}
	servers, err := inspector.APIServerMetrics(ctx, cluster, deprecatedMetric, startMetric)
	return describeRequests(servers, target, now), err
}

func isInMemory(ctx context.Context, reader client.Reader) bool {
	nodes := &corev1.NodeList{}
	return reader.List(ctx, nodes, client.Limit(1)) == nil &&
		slices.ContainsFunc(nodes.Items, func(node corev1.Node) bool {
			return node.Spec.ProviderID != "" && !addons.RunsPods(node.Spec.ProviderID)
		})
}

func describeRequests(servers []engine.ServerMetrics, target *version.Version, now time.Time) (found []string) {
	witnesses := map[string][]string{}
	for _, server := range servers {
		name := "the API server at the endpoint"
		if server.Node != "" {
			name = "the API server on " + server.Node
		}
		if server.Err != nil {
			found = append(found, notChecked("requests for removed APIs to "+name, server.Err))
		}
		name += uptime(server.Samples, now)
		for _, sample := range server.Samples {
			if api := removedAPI(sample, target); api != "" && !slices.Contains(witnesses[api], name) {
				witnesses[api] = append(witnesses[api], name)
			}
		}
	}
	for _, api := range slices.Sorted(maps.Keys(witnesses)) {
		found = append(found, fmt.Sprintf("%s, which a client has requested from %s. Update that client; audit logs mark its requests with k8s.io/removed-release.",
			api, strings.Join(witnesses[api], " and ")))
	}
	return found
}

var label = regexp.MustCompile(`[{,](\w+)="([-.\w]{0,253})"`)

// removedAPI describes the API of a sample if the target does not have it.
func removedAPI(sample string, target *version.Version) string {
	labels := map[string]string{}
	for _, match := range label.FindAllStringSubmatch(sample, -1) {
		labels[match[1]] = match[2]
	}
	removal, err := version.ParseGeneric(labels["removed_release"])
	if err != nil || target.LessThan(removal) {
		return ""
	}
	return fmt.Sprintf("Kubernetes %s removes %s of %s", removal, labels["resource"], path.Join(labels["group"], labels["version"]))
}

func uptime(samples []string, now time.Time) string {
	for _, sample := range samples {
		if seconds, err := strconv.ParseFloat(strings.TrimPrefix(sample, startMetric+" "), 64); err == nil {
			return " (up for " + duration.HumanDuration(max(now.Sub(time.Unix(int64(seconds), 0)), 0)) + ")"
		}
	}
	return ""
}
