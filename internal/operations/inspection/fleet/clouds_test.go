// SPDX-License-Identifier: Apache-2.0

package fleet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/system/foreign"
)

// apiError has the form of the AWS SDK.
func apiError(operation, text string) string {
	return "operation error EC2: " + operation + ", https response error StatusCode: 400, RequestID: 7a62c49f-347e, api error " + text
}

func cloudViews(t *testing.T, changes ...string) *views {
	v := viewsOf(t, "testdata/cloud.yaml")
	for _, change := range changes {
		v.change(change)
	}
	return v
}

// expectRefusal checks all views, and the problems that end slipway create cluster --wait.
func (v *views) expectRefusal(want foreign.Refusal, words, next string) {
	v.Helper()
	why := v.why()
	tree, _ := v.fleet.Tree(v.key)
	for _, text := range []string{why.RootCause, v.fleet.Summaries()[v.key.String()].Cause} {
		if !strings.Contains(text, string(want)) || !strings.Contains(text, words) || strings.Contains(text, "RequestID") {
			v.Errorf("got %s", text)
		}
	}
	if !why.NeedsAction || !strings.Contains(fmt.Sprint(why.Next), next) {
		v.Errorf("needs action: %t, next: %v", why.NeedsAction, why.Next)
	}
	if first := diagnosis.Problems(tree)[0]; tree.Cluster.DeletionTimestamp == nil && (!first.NeedsAction || !strings.Contains(first.Condition.Message, words)) {
		v.Errorf("a wait reports %s", diagnosis.ProblemDetails(first))
	}
}

func TestRefusalsOfCloudsReachAllViews(t *testing.T) {
	const (
		network, counter    = "AWSCluster/demo VpcReady False VpcReconciliationFailed ", "AWSCluster/demo Ready False VpcReconciliationFailed 0 of 8 completed"
		instance, ready     = "AWSMachine/a InstanceReady False InstanceProvisionFailed ", "AWSCluster/demo Ready True Ready"
		upgrade, editGroup  = "slipway provider upgrade aws:VERSION", "kubectl edit kubeadmcontrolplane demo"
		wrongKey, noRequest = "AuthFailure: AWS was not able to validate the provided access credentials", "You are not authorized"
	)
	for _, test := range []struct {
		other, condition, words string
		want                    foreign.Refusal
		next                    string
	}{
		{counter, network + "failed to describe VPC resources by name: " + apiError("DescribeVpcs", ""), wrongKey, foreign.BadCredentials, upgrade},
		{counter, network, "get identity: get credentials: failed to refresh cached credentials, no EC2 IMDS role found", foreign.BadCredentials, upgrade},
		{counter, network, "AADSTS7000222: The provided client secret keys are expired", foreign.BadCredentials, upgrade},
		{counter, network + apiError("CreateVpc", "UnauthorizedOperation: "), noRequest, foreign.NoRights, "grant the right"},
		{counter, network + apiError("CreateVpc", ""), "VpcLimitExceeded: The maximum number", foreign.OverQuota, "raise the quota"},
		{ready, "AWSCluster/demo S3BucketReady False S3BucketCreationFailed ", "AccessDenied: Access Denied", foreign.NoRights, upgrade},
		{ready, "AWSMachine/a InstanceReady Unknown InstanceNotFound " + apiError("DescribeInstances", ""), "RequestExpired", foreign.BadCredentials, upgrade},
		{ready, instance + "failed to find ami: ", `found no AMIs with name "capa-ami-ubuntu-24.04-?1.99.0-*"`, foreign.NoImage, editGroup},
		{ready, instance + apiError("RunInstances", "AuthFailure: "), "Not authorized for images: [ami-1]", foreign.NoImage, editGroup},
		{ready, instance + apiError("RunInstances", ""), "VcpuLimitExceeded: You have requested more", foreign.OverQuota, editGroup},
		{ready, instance + "OperationNotAllowed: ", "exceeding approved Total Regional Cores quota", foreign.OverQuota, editGroup},
		{ready, instance + apiError("RunInstances", ""), "InsufficientInstanceCapacity: We currently", foreign.NoCapacity, "another failure domain"},
	} {
		t.Run(test.words, func(t *testing.T) {
			v := cloudViews(t, test.other, test.condition+test.words)
			v.expectRefusal(test.want, test.words, test.next)
			if v.expectTrouble(diagnosis.Blocked); !strings.Contains(v.listed(), string(test.want)) {
				t.Errorf("the list has %s", v.listed())
			}
		})
	}
}

func TestPassingErrorsOfCloudsNeedNoAction(t *testing.T) {
	for _, text := range []string{"RequestLimitExceeded: Request limit exceeded.", "InternalError: try again", "IPAllocationFailed"} {
		v := cloudViews(t, "AWSCluster/demo Ready True Ready", "AWSMachine/a InstanceReady False InstanceProvisionFailed "+apiError("RunInstances", text))
		if why := v.why(); why.NeedsAction || !strings.Contains(why.RootCause, text) {
			t.Errorf("got %+v", why)
		}
	}
}

func TestTerminalRefusalNeedsNewMachine(t *testing.T) {
	v := cloudViews(t, "AWSCluster/demo Ready True Ready")
	v.edit("AWSMachine/a", func(o *unstructured.Unstructured) {
		_ = unstructured.SetNestedField(o.Object, "QuotaExceeded for cores", "status", "failureMessage")
	})
	v.expectRefusal(foreign.OverQuota, "QuotaExceeded for cores", "kubectl delete machine")
}

func TestViewsPrintNoCredentialOfCloud(t *testing.T) {
	v := cloudViews(t, "AWSCluster/demo Ready False VpcReconciliationFailed SignatureDoesNotMatch: Credential=AKIAHUNTER2HUNTER2AB/20261126, "+
		"Signature=HUNTER2 x-amz-security-token:HUNTER2 client_secret=HUNTER2&scope=a")
	text, _ := json.Marshal([]any{v.why(), v.listed(), v.fleet.Summaries()})
	if strings.Contains(string(text), "HUNTER2") || !strings.Contains(string(text), "scope=a") {
		t.Errorf("got %s", text)
	}
}

func (v *views) warn(at string) {
	event := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "events.k8s.io/v1", "kind": "Event", "metadata": map[string]any{"namespace": "default", "name": "e", "resourceVersion": at},
		"type": "Warning", "reason": "AuthFailure", "note": "Operation DescribeVpcs failed", "deprecatedLastTimestamp": "2026-11-26T" + at + ":00Z",
		"regarding": map[string]any{
			"apiVersion": "infrastructure.cluster.x-k8s.io/v1beta2", "kind": "AWSCluster", "namespace": "default", "name": "demo", "uid": "AWSCluster-demo",
		},
	}}
	v.fleet.store(keyOf(event), event)
	settle(v.fleet)
}

func TestProviderWithoutConditions(t *testing.T) {
	v := cloudViews(t)
	v.warn("11:50")
	if why := v.why(); why.NeedsAction || !strings.HasPrefix(why.RootCause, "AWSCluster/demo") ||
		!strings.Contains(fmt.Sprint(why.Next), "infrastructure-aws.log") {
		t.Errorf("with an earlier event: %+v", why)
	}
	tree, _ := v.fleet.Tree(v.key)
	tree.Provider = clustertree.Provider{Name: "infrastructure-aws", Version: "v2.13.0", LastError: "AssumeRole: InvalidClientTokenId"}
	why := remedy.Advisor{Tree: tree}.Explain(clustertree.OfCluster(tree.Cluster))
	if !why.NeedsAction || !strings.Contains(why.RootCause, tree.Provider.LastError) || !strings.Contains(fmt.Sprint(why.Next), "upgrade aws:v2.13.0") {
		t.Errorf("with the log: %+v", why)
	}
	v.warn("11:59")
	v.expectRefusal(foreign.BadCredentials, "Operation DescribeVpcs failed", "provider upgrade")
}

func TestDeletionNamesOnlyCredentials(t *testing.T) {
	v := cloudViews(t, "AWSCluster/demo VpcReady False VpcReconciliationFailed VpcLimitExceeded")
	v.edit("AWSCluster/demo", func(o *unstructured.Unstructured) {
		o.SetDeletionTimestamp(new(metav1.NewTime(v.fleet.Now().Add(-time.Minute))))
	})
	explain := func() remedy.Explanation {
		tree, _ := v.fleet.Tree(v.key)
		return remedy.Advisor{Tree: tree}.Explain(clustertree.Of(tree.Infrastructure))
	}
	if why := explain(); why.NeedsAction {
		t.Errorf("after a quota: %+v", why)
	}
	v.warn("12:00")
	if why := explain(); !why.NeedsAction || !strings.Contains(why.RootCause, string(foreign.BadCredentials)) {
		t.Errorf("after an event: %+v", why)
	}
}
