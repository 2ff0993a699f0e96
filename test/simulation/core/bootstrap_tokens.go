// SPDX-License-Identifier: Apache-2.0

package core

import (
	"container/heap"
	"encoding/base64"
	"regexp"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

var tokenPattern = regexp.MustCompile(`\b([a-z0-9]{6})\.([a-z0-9]{16})\b`)

// tokenValid reports whether the cluster has the bootstrap token of a host, and has signed it.
func (c *WorkloadCluster) tokenValid(data string) bool {
	information := c.Store.Find(ConfigMapKind.GroupKind(), types.NamespacedName{Namespace: "kube-public", Name: "cluster-info"})
	for _, match := range tokenPattern.FindAllStringSubmatch(data, -1) {
		secret := c.Store.Find(SecretKind.GroupKind(), types.NamespacedName{Namespace: "kube-system", Name: "bootstrap-token-" + match[1]})
		if secret == nil || information == nil || secretValue(secret, "token-secret") != match[2] {
			continue
		}
		if _, signed, _ := unstructured.NestedString(information.Object, "data", "jws-kubeconfig-"+match[1]); signed {
			return true
		}
	}
	return false
}

func secretValue(secret *unstructured.Unstructured, field string) string {
	text, _, _ := unstructured.NestedString(secret.Object, "data", field)
	raw, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return ""
	}
	return string(raw)
}

// ScheduleTokenCleanup schedules the token cleaner of Kubernetes for the expiry of a token. It draws no
// random number, so that runs in which no token expires do not depend on it.
func (c *WorkloadCluster) ScheduleTokenCleanup(token *unstructured.Unstructured) {
	expires, err := time.Parse(time.RFC3339, secretValue(token, "expiration"))
	if err != nil {
		return // it has no expiry
	}
	key := client.ObjectKeyFromObject(token)
	heap.Push(&c.Sim.events, event{at: expires.Add(time.Second), do: func() { c.deleteExpiredToken(key) }})
}

// deleteExpiredToken deletes an expired token. It keeps the token of a machine that joined, because our
// controllers must have deleted it by then; the invariants report it. An exception is a machine that
// was deleted while its cleanup was blocked.
func (c *WorkloadCluster) deleteExpiredToken(key types.NamespacedName) {
	token := c.Store.Find(SecretKind.GroupKind(), key)
	if token == nil {
		return
	}
	if expires, err := time.Parse(time.RFC3339, secretValue(token, "expiration")); err != nil || expires.After(c.Sim.Now) {
		return // the expiry was extended
	}
	value := secretValue(token, "token-id") + "." + secretValue(token, "token-secret")
	for _, i := range c.Sim.Cloud.Instances {
		if i.Registered && !isPoolToken(token) && !c.Sim.Invariants.CleanupBlocked[i.Name] && strings.Contains(i.bootstrapData, value) {
			return
		}
	}
	c.Sim.Logf("the token cleaner deletes %s", key.Name)
	c.Store.Remove(token)
}

// signClusterInfo signs the cluster-info ConfigMap with each token. A joining machine trusts the
// cluster by the signature of its own token.
func (c *WorkloadCluster) signClusterInfo() {
	information := c.Store.Find(ConfigMapKind.GroupKind(), types.NamespacedName{Namespace: "kube-public", Name: "cluster-info"})
	if information == nil || !c.APIAvailable() {
		return
	}
	kubeconfig, _, _ := unstructured.NestedString(information.Object, "data", "kubeconfig")
	data := map[string]any{"kubeconfig": kubeconfig}
	for _, secret := range c.Store.All(SecretKind.GroupKind()) {
		if id, is := strings.CutPrefix(secret.GetName(), "bootstrap-token-"); is && secret.GetNamespace() == metav1.NamespaceSystem {
			data["jws-kubeconfig-"+id] = "played"
		}
	}
	c.Store.MustModify(information, "", func(content map[string]any) { content["data"] = data })
}
