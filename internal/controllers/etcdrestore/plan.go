// SPDX-License-Identifier: Apache-2.0

package etcdrestore

import (
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
)

const (
	name = "etcdrestore"

	// recheckSoon applies while a restore makes progress, recheckLater to everything else.
	recheckSoon  = 2 * time.Second
	recheckLater = 30 * time.Second
)

var (
	kind        = clusterv1.GroupVersion.WithKind("Cluster")
	machineKind = clusterv1.GroupVersion.WithKind("Machine")
	configKind  = bootstrapv1.GroupVersion.WithKind("KubeadmConfig")
	secretKind  = corev1.SchemeGroupVersion.WithKind("Secret")
	nodeKind    = corev1.SchemeGroupVersion.WithKind("Node")
	podKind     = corev1.SchemeGroupVersion.WithKind("Pod")
)

// Plan decides the next action for a request, a restore or a lost quorum.
func Plan(snapshot Snapshot) plan.Plan[Status] {
	s := newState(snapshot)
	decided := decide(s)
	if len(decided.Actions) == 0 && decided.Recheck.IsZero() {
		decided.Recheck = s.Now.Add(recheckLater)
	}
	return plan.New(decided, status(s, decided.Outcome))
}

func decide(s state) plan.Decision {
	switch paused, cause := lifecycle.Paused(s.Cluster, s.Cluster); {
	case paused:
		return plan.Wait(clusterv1.PausedReason, cause)
	case s.Cluster.DeletionTimestamp != nil:
		return plan.Wait(clusterv1.DeletingReason, "the Cluster is being deleted")
	case hasExpiredRequest(s):
		return dropRequest(s)
	case s.awaitsAnswer():
		return answer(s)
	case s.lost != nil:
		return withoutRecord(s)
	case restore.InProgress(s.Cluster):
		return continueRestore(s)
	default:
		return watchQuorum(s)
	}
}

func wait(s state, message string) plan.Decision {
	return plan.Wait(clusterv1.RestoringEtcdReason, message).RecheckAt(s.Now.Add(recheckSoon))
}

func act(message string, actions ...plan.Action) plan.Decision {
	return plan.Act(clusterv1.RestoringEtcdReason, message, actions...)
}

func operate(operation plan.Operation, reason string) plan.Action {
	return plan.Operate{System: restore.System, Operation: operation, Reason: reason}
}

// annotate sets annotations, and removes the ones with an empty value. Its precondition keeps a delayed request from undoing later progress.
func annotate(kind schema.GroupVersionKind, object metav1.Object, reason string, changes map[string]string) plan.Action {
	operations := []plan.PatchOperation{{Op: "test", Path: "/metadata/uid", Value: string(object.GetUID())}}
	if present := object.GetAnnotations(); len(present) > 0 {
		operations = append(operations, plan.PatchOperation{Op: "test", Path: "/metadata/annotations", Value: present})
	} else {
		operations = append(operations, plan.PatchOperation{Op: "test", Path: "/metadata/resourceVersion", Value: object.GetResourceVersion()},
			plan.PatchOperation{Op: "add", Path: "/metadata/annotations", Value: map[string]string{}})
	}
	for _, key := range slices.Sorted(maps.Keys(changes)) {
		path := "/metadata/annotations/" + strings.ReplaceAll(key, "/", "~1")
		_, exists := object.GetAnnotations()[key]
		if changes[key] != "" {
			operations = append(operations, plan.PatchOperation{Op: "add", Path: path, Value: changes[key]})
		} else if exists {
			operations = append(operations, plan.PatchOperation{Op: "remove", Path: path})
		}
	}
	return plan.Patch{Ref: plan.RefTo(kind, object), Reason: reason, Operations: operations}
}

// forgetKeys empties the Secret with the keys of snapshots.
func forgetKeys(s state) []plan.Action {
	if s.KeySecret == nil {
		return nil
	}
	return []plan.Action{plan.Patch{Ref: *s.KeySecret, Reason: "no restore needs its keys", Operations: []plan.PatchOperation{
		{Op: "test", Path: "/metadata/uid", Value: string(s.KeySecret.UID)}, {Op: "remove", Path: "/data"},
	}}}
}
