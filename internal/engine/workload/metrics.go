// SPDX-License-Identifier: Apache-2.0

package workload

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/engine"
)

// Limits on the answers of a workload cluster.
const (
	maxAPIServers   = 15
	maxMetricsBytes = 256 << 20
	maxSamples      = 1000
)

// APIServerMetrics implements engine.Inspector.
func (c *Connections) APIServerMetrics(ctx context.Context, cluster engine.Key, names ...string) ([]engine.ServerMetrics, error) {
	link, err := c.connection(cluster).currentLink()
	if err != nil {
		return nil, err
	}
	pods := &corev1.PodList{}
	labels := client.MatchingLabels{"component": "kube-apiserver", "tier": "control-plane"}
	if err := link.client.List(ctx, pods, client.InNamespace(metav1.NamespaceSystem), labels); err != nil {
		return nil, err
	}
	// The Pods of a replaced machine outlive its Node by up to a minute.
	pods.Items = slices.DeleteFunc(pods.Items[:min(len(pods.Items), maxAPIServers)], func(pod corev1.Pod) bool {
		return apierrors.IsNotFound(link.client.Get(ctx, client.ObjectKey{Name: pod.Spec.NodeName}, &corev1.Node{}))
	})
	results := make([]engine.ServerMetrics, len(pods.Items))
	var all sync.WaitGroup
	for i := range results {
		all.Go(func() {
			results[i].Node = pods.Items[i].Spec.NodeName
			results[i].Samples, results[i].Err = link.samplesOfPod(ctx, &pods.Items[i], names)
		})
	}
	all.Wait()
	if len(results) > 0 && ctx.Err() != nil || slices.ContainsFunc(results, func(result engine.ServerMetrics) bool { return result.Err == nil }) {
		return results, nil
	}
	samples, err := link.samples(ctx, link.httpClient.Transport, names)
	return append(results, engine.ServerMetrics{Samples: samples, Err: err}), nil
}

// samplesOfPod verifies the server as a request to the endpoint does.
func (l *link) samplesOfPod(ctx context.Context, pod *corev1.Pod, names []string) (_ []string, err error) {
	transport := l.podTransport(ctx, pod.Name, securePort(pod))
	if transport.TLSClientConfig, err = rest.TLSConfigFor(l.config); err != nil {
		return nil, err
	}
	authenticated, err := rest.HTTPWrappersForConfig(l.config, transport)
	if err != nil {
		return nil, err
	}
	return l.samples(ctx, authenticated, names)
}

func (l *link) samples(ctx context.Context, transport http.RoundTripper, names []string) (samples []string, _ error) {
	response, err := httpGet(ctx, transport, strings.TrimSuffix(l.readyzURL, "readyz")+"metrics")
	if err != nil {
		return nil, stableError(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, errors.New("GET /metrics: " + response.Status)
	}
	lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetricsBytes))
	for len(samples) < maxSamples && lines.Scan() {
		line := lines.Text()
		if end := strings.IndexAny(line, "{ "); end > 0 && slices.Contains(names, line[:end]) {
			samples = append(samples, line)
		}
	}
	return samples, lines.Err()
}
