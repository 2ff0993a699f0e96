// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// requestCounts count the answered requests of an API server by "VERB resource" or "VERB resource/subresource". Requests for
// Leases are excluded, because their number depends on the processes, not on the clusters.
type requestCounts struct {
	total, conflicts map[string]float64
}

var writeVerbs = map[string]bool{"POST": true, "PUT": true, "PATCH": true, "APPLY": true, "DELETE": true, "DELETECOLLECTION": true}

// readRequestCounts reads the metrics of an API server.
func readRequestCounts(ctx context.Context, kubeconfig string) (requestCounts, error) {
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return requestCounts{}, fmt.Errorf("read kubeconfig: %w", err)
	}
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return requestCounts{}, fmt.Errorf("connect to the API server: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, config.Host+"/metrics", nil)
	if err != nil {
		return requestCounts{}, fmt.Errorf("read metrics: %w", err)
	}
	response, err := client.Do(request)
	if err != nil {
		return requestCounts{}, fmt.Errorf("read metrics: %w", err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return requestCounts{}, fmt.Errorf("read metrics: the API server answers %s", response.Status)
	}
	return parseRequestCounts(response.Body)
}

var labelPattern = regexp.MustCompile(`([a-z_]+)="([^"]*)"`)

// parseRequestCounts reads the request counter from metrics in the text format of Prometheus.
func parseRequestCounts(metrics io.Reader) (requestCounts, error) {
	counts := requestCounts{total: map[string]float64{}, conflicts: map[string]float64{}}
	scanner := bufio.NewScanner(metrics)
	scanner.Buffer(nil, 1<<20)
	for scanner.Scan() {
		text, found := strings.CutPrefix(scanner.Text(), "apiserver_request_total{")
		if !found {
			continue
		}
		end := strings.LastIndex(text, "} ")
		if end < 0 {
			return requestCounts{}, fmt.Errorf("read metrics: %q has no value", scanner.Text())
		}
		count, err := strconv.ParseFloat(strings.Fields(text[end+2:])[0], 64)
		if err != nil {
			return requestCounts{}, fmt.Errorf("read metrics: %w", err)
		}
		labels := map[string]string{}
		for _, pair := range labelPattern.FindAllStringSubmatch(text[:end], -1) {
			labels[pair[1]] = pair[2]
		}
		resource := labels["resource"]
		if resource == "" || resource == "leases" {
			continue
		}
		if labels["subresource"] != "" {
			resource += "/" + labels["subresource"]
		}
		key := labels["verb"] + " " + resource
		counts.total[key] += count
		// For a POST, 409 usually means that the object exists.
		if labels["code"] == "409" && labels["verb"] != "POST" {
			counts.conflicts[key] += count
		}
	}
	return counts, scanner.Err()
}

// since returns the requests after an earlier reading.
func (r requestCounts) since(earlier requestCounts) requestCounts {
	return requestCounts{total: subtract(r.total, earlier.total), conflicts: subtract(r.conflicts, earlier.conflicts)}
}

// subtract returns the counts that have increased.
func subtract(counts, earlier map[string]float64) map[string]float64 {
	increases := map[string]float64{}
	for key, count := range counts {
		if count > earlier[key] {
			increases[key] = count - earlier[key]
		}
	}
	return increases
}

// writes returns the total of requests with a writing verb.
func (r requestCounts) writes() map[string]float64 {
	found := map[string]float64{}
	for key, count := range r.total {
		if verb, _, _ := strings.Cut(key, " "); writeVerbs[verb] {
			found[key] = count
		}
	}
	return found
}

// reads returns the total of all other requests. A watch counts when it ends.
func (r requestCounts) reads() map[string]float64 { return subtract(r.total, r.writes()) }

func sum(counts map[string]float64) float64 {
	total := 0.0
	for _, count := range counts {
		total += count
	}
	return total
}

// topKeys returns the keys with the highest counts, in descending order.
func topKeys(counts map[string]float64, limit int) []string {
	keys := slices.SortedFunc(maps.Keys(counts), func(a, b string) int {
		if counts[a] != counts[b] {
			return int(counts[b] - counts[a])
		}
		return strings.Compare(a, b)
	})
	return keys[:min(limit, len(keys))]
}

// formatTop lists the highest counts in parentheses, after a space; empty without counts.
func formatTop(counts map[string]float64) string {
	var parts []string
	for _, key := range topKeys(counts, 5) {
		parts = append(parts, fmt.Sprintf("%.0f %s", counts[key], key))
	}
	if len(parts) == 0 {
		return ""
	}
	return " (" + strings.Join(parts, ", ") + ")"
}
