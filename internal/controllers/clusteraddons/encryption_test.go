// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const encryptRecord = "network.encrypt=true ClusterSettings/demo\n"

func encrypting(cluster *clusterv1.Cluster) *clusterv1.Cluster {
	cluster.Annotations = map[string]string{keys.AppliedAnnotation: encryptRecord}
	cluster.Spec.ClusterNetwork.Pods.CIDRBlocks = []string{"10.244.0.0/16"}
	return cluster
}

func publication(mode, problem string) string {
	return fmt.Sprintf(`{"mode":%q,"key":"a2V5","problem":%q}`, mode, problem)
}

func TestStepsOfEncryption(t *testing.T) {
	const optional, required, off = addons.EncryptionOptional, addons.EncryptionRequired, addons.EncryptionOff
	running := func(mode string) Agents { return Agents{Exist: true, Mode: mode} }
	for name, test := range map[string]struct {
		agents          Agents
		a, b, problem   string // the modes of the Nodes, and the problem of the second
		unwanted, isNew bool
		rival, provider string
		want            string
	}{
		"new":                       {isNew: true, want: "required Changing"},
		"new without the image":     {isNew: true, agents: Agents{MissingImage: "no image"}, want: "holds Lacking no image"},
		"new before its set":        {isNew: true, rival: "none", want: " Queued"},
		"running":                   {agents: running(""), want: "optional Changing"},
		"running, agents gone":      {want: "optional Changing"},
		"running without image":     {agents: Agents{Exist: true, MissingImage: "no image"}, want: " Lacking no image"},
		"one has no key":            {agents: running(optional), a: optional, want: "optional Changing the agent of Node b has yet to switch"},
		"one has no module":         {agents: running(optional), a: optional, b: optional, problem: "no module", want: "optional Lacking Node b: no module"},
		"one has not heard":         {agents: running(optional), a: optional, b: optional, problem: waitsForOthers, want: "optional Changing Node b"},
		"rolled back":               {agents: Agents{Exist: true, Mode: optional, Outdated: true}, a: optional, b: required, want: "required Changing"},
		"rolled back to plain text": {agents: running(""), a: required, b: required, want: "required Changing"},
		"given up without an image": {unwanted: true, agents: Agents{Exist: true, Mode: optional, Outdated: true}, want: " Changing"},
		"all are prepared":          {agents: running(optional), a: optional, b: optional, want: "required Changing"},
		"one has switched":          {agents: running(required), a: required, b: optional, want: "required Changing the agent of Node b"},
		"all have switched":         {agents: running(required), a: required, b: required, want: "required Installed"},
		"a device fails":            {agents: running(required), a: required, b: required, problem: "lost", want: "required Lacking Node b: lost"},
		"agents are deleted":        {a: required, b: required, want: "required Installed"},
		"switched off":              {unwanted: true, agents: running(required), a: required, b: required, want: "optional Changing"},
		"one still requires it":     {unwanted: true, agents: running(optional), a: optional, b: required, want: "optional Changing the agent of Node b"},
		"none requires it":          {unwanted: true, agents: running(optional), a: optional, b: optional, want: "off Changing"},
		"one has its key":           {unwanted: true, agents: running(off), b: optional, want: "off Changing the agent of Node b"},
		"all keys are gone":         {unwanted: true, agents: running(off), want: " Changing"},
		"switched on again":         {agents: running(off), want: "optional Changing"},
		"another Pod network":       {rival: "theirs", want: " SteppedAside theirs"},
		"another provider":          {agents: running(""), provider: "AWSCluster", want: " SteppedAside Slipway cannot"},
		"never asked for":           {unwanted: true, agents: running(""), want: " "},
	} {
		s := twoNodes()
		if encrypting(s.Cluster); test.unwanted {
			s.Cluster.Annotations = nil
		}
		if test.provider != "" {
			s.Cluster.Spec.InfrastructureRef.Kind = test.provider
		}
		for i, published := range [][2]string{{test.a, ""}, {test.b, test.problem}} {
			if published[0] != "" {
				s.Nodes[i].Annotations = map[string]string{addons.WireGuardAnnotation: publication(published[0], published[1])}
			}
			if test.isNew {
				s.Nodes[i].Status.Conditions[0].Status = corev1.ConditionFalse
			}
		}
		s.Addons[addons.Policies] = Found{Agents: test.agents, Rival: test.rival}
		next := planEncryption(*s)
		if next.holds {
			next.mode = "holds"
		}
		if got := fmt.Sprint(next.mode, " ", next.entry.State, " ", next.entry.Detail); !strings.HasPrefix(got, test.want) || test.want == " " && got != "  " {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}

func TestNewClusterGetsNoPlainAgents(t *testing.T) {
	s := twoNodes()
	encrypting(s.Cluster).Annotations[addons.PoliciesAnnotation] = "true"
	s.Nodes[0].Status.Conditions, s.Nodes[1].Status.Conditions = nil, nil
	s.Addons[addons.Policies] = Found{Agents: Agents{MissingImage: "no image"}}
	for _, action := range Plan(*s).Actions {
		if action.Target().Cluster.Name != "" {
			t.Errorf("without the image, the plan has %s", action)
		}
	}
}

func TestRightNeedsItsPolicy(t *testing.T) {
	s := twoNodes()
	encrypting(s.Cluster)
	isRight := func(o *unstructured.Unstructured) bool {
		return o.GetName() == network.KeysName && o.GetKind() == "ClusterRoleBinding"
	}
	if slices.ContainsFunc(carryOut(s), isRight) || !slices.ContainsFunc(carryOut(s), isRight) {
		t.Fatal("the right is not written in the pass after its policy")
	}
	s.Addons[addons.Policies] = Found{Objects: slices.DeleteFunc(s.Addons[addons.Policies].Objects, func(o metav1.PartialObjectMetadata) bool {
		return o.Kind == limitKinds[1].Kind
	})}
	if !slices.ContainsFunc(Plan(*s).Actions, func(a plan.Action) bool { return a.Verb() == "delete" && a.Target().Kind == "ClusterRoleBinding" }) {
		t.Error("the right stays without the policy's binding")
	}
}

const waitsForOthers = "it waits for the other nodes"
