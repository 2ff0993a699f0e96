// SPDX-License-Identifier: Apache-2.0

package clusteraddons

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/controllers/clusterresourceset"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/keys"
	"github.com/slipway-project/slipway/test/eventually"
	"github.com/slipway-project/slipway/test/servers"
	"github.com/slipway-project/slipway/test/wiring"
)

func TestLifeOfEncryption(t *testing.T) {
	e := testEnv{Env: wiring.New(t, servers.CRDs(t, "Cluster", "ClusterResourceSet", "ClusterResourceSetBinding")...), cluster: encrypting(demo())}
	e.Must(errors.Join(engine.Add(e.Engine, Controller()), engine.Add(e.Engine, clusterresourceset.BindingController())))
	e.Start()
	node := new(readyNode("a", "10.0.0.1"))
	node.Labels, node.Annotations = map[string]string{"a": "b"}, map[string]string{"a": "b"}
	node.Status.Conditions[0].Status, node.Status.Images[0].Names = corev1.ConditionFalse, []string{network.EncryptionImage, network.PoliciesImage}
	e.Create(node)
	e.createSet(network.ConfigMapName, "ApplyOnce", network.Manifest())
	e.createCluster()
	if set := e.agentsHave("[--encryption=required --pod-ranges=10.244.0.0/16]"); set.Generation != 1 {
		t.Errorf("the DaemonSet has had %d templates", set.Generation)
	}
	publish := func(mode string) {
		value := "null"
		if mode != "" {
			value = fmt.Sprintf("%q", publication(mode, ""))
		}
		eventually.NoProblem(e, "the agent publishes", func() string {
			patch := merge(`{"metadata":{"uid":%q,"annotations":{%q:%s}}}`, node.UID, addons.WireGuardAnnotation, value)
			if err := e.agentOf(node.Name, string(node.UID)).Patch(e.Context(), node.DeepCopy(), patch); err != nil {
				return err.Error()
			}
			return ""
		})
	}
	publish(addons.EncryptionRequired)
	e.await(addons.Installed, addons.Encryption)
	e.checkLimits(node)

	e.annotate(addons.PoliciesAnnotation, "true")
	e.agentsHave("[--network-policies --encryption=required")
	e.await(addons.Installed, addons.Policies, addons.Encryption)
	e.annotate(addons.PoliciesAnnotation, "false")
	e.agentsHave("[--encryption=required")
	e.await("", addons.Policies)

	e.annotate(keys.AppliedAnnotation, "network.encrypt=false ClusterSettings/demo\n")
	e.agentsHave("[--encryption=optional")
	publish(addons.EncryptionOptional)
	e.agentsHave("[--encryption=off")
	publish("")
	keepsMounts := func(arguments string) {
		if volumes := fmt.Sprint(e.agentsHave(arguments).Spec.Template.Spec.Volumes); !strings.Contains(volumes, network.LaterMount) {
			t.Errorf("with the arguments %s, the agents have lost a mount: %s", arguments, volumes)
		}
	}
	keepsMounts("[]")
	e.await("", addons.Reported...)
	e.annotate(addons.PoliciesAnnotation, "true")
	keepsMounts("[--network-policies]")
	e.await(addons.Installed, addons.Policies)
	e.annotate(addons.PoliciesAnnotation, "false")
	keepsMounts("[]")
	e.await("", addons.Reported...)
	for _, object := range parse(network.WithEncryption("", nil, nil, false))[:4] {
		e.expect(false, object, "")
	}

	e.annotate(keys.AppliedAnnotation, encryptRecord)
	e.agentsHave("[--encryption=optional")
	publish(addons.EncryptionOptional)
	e.agentsHave("[--encryption=required")
}

// agentsHave waits for the beginning of the agents' arguments, and ends their rollout.
func (e testEnv) agentsHave(arguments string) *appsv1.DaemonSet {
	e.Helper()
	set := &appsv1.DaemonSet{}
	eventually.NoProblem(e, "the agents have "+arguments, func() string {
		*set = appsv1.DaemonSet{}
		if err := e.Client.Get(e.Context(), client.ObjectKey{Namespace: metav1.NamespaceSystem, Name: addons.Network}, set); err != nil {
			return err.Error()
		}
		if got := fmt.Sprint(set.Spec.Template.Spec.Containers[0].Args); !strings.HasPrefix(got, arguments) {
			return got
		}
		return ""
	})
	e.Must(e.Client.Status().Patch(e.Context(), set.DeepCopy(), merge(`{"status":{"observedGeneration":%d}}`, set.Generation)))
	return set
}

// agentOf has the identity of a token that is bound to a Pod on a Node.
func (e testEnv) agentOf(name, uid string) client.Client {
	config := rest.CopyConfig(e.Config)
	config.Impersonate.UserName = "system:serviceaccount:kube-system:" + addons.Network
	if name != "" {
		config.Impersonate.Extra = map[string][]string{"authentication.kubernetes.io/node-name": {name}, "authentication.kubernetes.io/node-uid": {uid}}
	}
	agent, err := client.New(config, client.Options{Mapper: e.Client.RESTMapper()})
	e.Must(err)
	return agent
}

func (e testEnv) checkLimits(node *corev1.Node) {
	refuses := func(agent client.Client, patch string) {
		eventually.NoProblem(e, "the policy refuses "+patch, func() string {
			err := agent.Patch(e.Context(), node.DeepCopy(), merge("%s", patch), client.DryRunAll)
			if err == nil || !strings.Contains(err.Error(), "an agent of the Pod network can change only") {
				return fmt.Sprint("got ", err)
			}
			return ""
		})
	}
	for _, other := range [][2]string{{"b", string(node.UID)}, {node.Name, "an earlier one"}, {}} {
		refuses(e.agentOf(other[0], other[1]), `{"metadata":{"annotations":{"slipway.dev/wireguard":"{}"}}}`)
	}
	own := e.agentOf(node.Name, string(node.UID))
	refuses(own, `{"spec":{"unschedulable":true}}`)
	for _, change := range []string{
		`"labels":{"a":"c"}`, `"labels":null`, `"annotations":{"a":"c"}`, `"annotations":{"a":null}`, `"annotations":{"c":""}`, `"finalizers":["a.dev/b"]`,
		`"ownerReferences":[{"apiVersion":"v1","kind":"Node","name":"b","uid":"1"}]`,
	} {
		refuses(own, `{"metadata":{`+change+`}}`)
	}
}
