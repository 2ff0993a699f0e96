// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/kubeletserving"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

func (r *run) checkNodes(ctx context.Context) Result {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	list, err := r.api.CoreV1().Nodes().List(ctx, metav1.ListOptions{LabelSelector: corev1.LabelOSStable + "!=windows"})
	if err != nil {
		return failed(err, "The cluster's API is down, or this computer cannot reach its endpoint. "+r.seeWhy())
	}
	if len(list.Items) == 0 {
		return failed(errors.New("the cluster has no Nodes"), r.seeWhy())
	}
	found := problems{}
	for _, node := range list.Items {
		ready := corev1.NodeCondition{Message: "its kubelet has not reported"}
		for _, condition := range node.Status.Conditions {
			if condition.Type == corev1.NodeReady {
				ready = condition
			}
		}
		if ready.Status == corev1.ConditionTrue {
			r.nodes = append(r.nodes, node.Name)
		} else {
			found[node.Name] = fmt.Errorf("the Node is not Ready: %s", ready.Message)
		}
	}
	result := passed("%s Ready", phrase.Plural(len(r.nodes), "node"))
	if at := slices.IndexFunc(r.machines, func(m clusterv1.Machine) bool { return !slices.Contains(r.nodes, m.Status.NodeRef.Name) }); at >= 0 {
		result = Result{Status: Warning, Message: fmt.Sprintf("%s, but Machine %s has no Linux Node", result.Message, r.machines[at].Name), Advice: r.seeWhy()}
	}
	return found.result(result, r.seeWhy())
}

func (r *run) checkMetrics(ctx context.Context) Result {
	err := retry(ctx, func() error {
		var list metav1.PartialObjectMetadataList
		raw, err := r.api.CoreV1().RESTClient().Get().AbsPath("/apis/metrics.k8s.io/v1beta1/nodes").SetHeader("Accept", "application/json").DoRaw(ctx)
		if err = cmp.Or(err, json.Unmarshal(raw, &list)); err != nil {
			return fmt.Errorf("the API metrics.k8s.io does not answer: %w", err)
		}
		missing := sets.New(r.nodes...)
		for _, item := range list.Items {
			missing.Delete(item.Name)
		}
		if len(missing) > 0 {
			return fmt.Errorf("there are no metrics of %s", plan.JoinFirst(sets.List(missing), 3, ", "))
		}
		return nil
	})
	if err != nil {
		return failed(err, "metrics-server does not run, cannot reach port 10250 of the nodes, or rejects their certificates. New nodes need a minute. "+r.seeWhy())
	}
	return passed("each node has metrics")
}

// checkCertificates only warns, because a request stays for a day, also after its node has got another certificate.
func (r *run) checkCertificates(ctx context.Context) Result {
	if !kubeletserving.Enabled(r.cluster) {
		advice := "The add-on metrics includes them. For kubelets with serverTLSBootstrap, run: " + r.command("kubectl annotate cluster %s%s")
		return Result{Status: Skipped, Message: "the cluster does not ask for approvals", Advice: advice + " " + kubeletserving.ApprovalAnnotation + "=true"}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	list, err := r.api.CertificatesV1().CertificateSigningRequests().List(ctx, metav1.ListOptions{FieldSelector: kubeletserving.Selector})
	if err != nil {
		return failed(err, r.seeWhy())
	}
	var waiting []string
	for _, request := range list.Items {
		if kubeletserving.Pending(&request) {
			_, err := r.rules.Match(request.Spec)
			err = cmp.Or(err, errors.New("it matches its Machine, so the Cluster is paused or Slipway's controllers do not run"))
			waiting = append(waiting, fmt.Sprintf("CertificateSigningRequest %s is not approved: %s", request.Name, err))
		}
	}
	if len(waiting) > 0 {
		advice := "In the workload cluster, read a request with `kubectl describe csr NAME`, and answer it with `kubectl certificate deny NAME` or `approve NAME`."
		return Result{Status: Warning, Message: plan.JoinFirst(waiting, 3, "; "), Advice: advice}
	}
	return passed("no request waits for approval")
}
