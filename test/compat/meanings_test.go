// SPDX-License-Identifier: Apache-2.0

package compat

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	apischema "k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/inmemory/apistore"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/inplace/route"
	"github.com/slipway-project/slipway/internal/operations/recovery"
)

// A meaning has the values that the program reads from a record, without empty ones. Its keys are recorded: if a type of the program
// changes, change the function that fills the meaning, and keep the keys.
type meaning map[string]string

func (m meaning) add(prefix string, values map[string]any) meaning {
	for name, value := range values {
		if at, ok := value.(time.Time); ok && !at.IsZero() {
			value = at.UTC().Format(time.RFC3339Nano)
		} else if ok {
			continue
		}
		if text := fmt.Sprint(value); !slices.Contains([]string{"", "0", "false", "[]", "<nil>"}, text) {
			m[prefix+name] = text
		}
	}
	return m
}

// only describes the given values.
func (m meaning) only(names []string) string {
	var texts []string
	for _, name := range names {
		if m[name] != "" {
			texts = append(texts, name+"="+m[name])
		}
	}
	return listOf(texts)
}

func (m meaning) String() string { return m.only(slices.Collect(maps.Keys(m))) }

// A recordKind is a kind of record that controllers keep in annotations.
type recordKind struct {
	on   apischema.GroupKind
	read func(*apistore.Store, *unstructured.Unstructured) meaning
	// stage names the values that change when the work advances, and id the value that changes when it starts again.
	stage []string
	id    string
	// controllers continue the work.
	controllers []string
}

var (
	clusterKind      = clusterv1.GroupVersion.WithKind(clusterv1.ClusterKind).GroupKind()
	machineKind      = clusterv1.GroupVersion.WithKind(clusterv1.MachineKind).GroupKind()
	machineSetKind   = clusterv1.GroupVersion.WithKind(clusterv1.MachineSetKind).GroupKind()
	controlPlaneKind = controlplanev1.GroupVersion.WithKind(controlplanev1.KubeadmControlPlaneKind).GroupKind()
	secretKind       = apischema.GroupKind{Kind: "Secret"}
)

var recordKinds = map[string]recordKind{
	"update": {
		on: machineKind, read: updateMeaning, id: "id", stage: []string{"step", "damaged", "interrupted"},
		controllers: []string{"machineupdate", "kubeadmcontrolplane", "machineset", "machine"},
	},
	"rollout": {
		on: machineSetKind, read: rolloutMeaning, stage: []string{"delegated", "mixed", "refused"},
		controllers: []string{"machinedeployment", "machineset"},
	},
	"restore": {
		on: clusterKind, read: restoreMeaning, id: "id", stage: []string{"step", "request.state"},
		controllers: []string{"etcdrestore", "kubeadmcontrolplane"},
	},
	"snapshots": {
		on: clusterKind, read: snapshotsMeaning, id: "since", stage: []string{"attempts", "failures"},
		controllers: []string{"etcdsnapshot"},
	},
	"etcd-care": {
		on: controlPlaneKind, read: careMeaning, stage: []string{"revision", "defragmented", "unfinished", "cleared"},
		controllers: []string{"kubeadmcontrolplane"},
	},
}

func typed[T any](object *unstructured.Unstructured) *T {
	value := new(T)
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, value); err != nil {
		panic(err) // TestPrograms reports changes of the types
	}
	return value
}

func updateMeaning(api *apistore.Store, object *unstructured.Unstructured) meaning {
	machine := typed[clusterv1.Machine](object)
	r := inplace.RecordOf(machine)
	m := meaning{}.add("", map[string]any{
		"id": r.ID, "change": r.Change, "step": r.Step, "since": r.Since, "version": r.Version, "fields": r.Fields, "extension": r.Extension,
		"drain": r.Drain, "renew": r.Renew, "irreversible": r.Irreversible, "damaged": r.Damaged, "interrupted": r.Interrupted,
		"resumed": r.Resumed, "unavailable": r.Unavailable, "detail": r.Detail, "problem": r.Problem,
	})
	secret := api.Find(secretKind, client.ObjectKey{Namespace: machine.Namespace, Name: route.SecretName(machine, r)})
	if secret == nil {
		return m
	}
	target, err := route.TargetIn(typed[corev1.Secret](secret), machine)
	m.add("target.", map[string]any{"version": target.Version, "failureDomain": target.FailureDomain, "error": err})
	for name, part := range map[string]route.Part{"bootstrap": target.Bootstrap, "infrastructure": target.Infrastructure} {
		m["target."+name] = fmt.Sprint([]string{part.Kind, part.Template, fingerprint([]any{part.APIVersion, part.Revision, part.Spec})})
	}
	return m
}

func rolloutMeaning(_ *apistore.Store, set *unstructured.Unstructured) meaning {
	r := inplace.RolloutOf(set)
	return meaning{}.add("", map[string]any{"delegated": r.Delegated, "mixed": r.Mixed, "refused": r.Refused, "cause": r.Cause})
}

func restoreMeaning(_ *apistore.Store, object *unstructured.Unstructured) meaning {
	cluster := typed[clusterv1.Cluster](object)
	r, errRecord := restore.RecordOf(cluster)
	request, errRequest := restore.RequestOf(cluster)
	m := meaning{}.add("", map[string]any{"error": cmp.Or(errRecord, errRequest), "holdsControllers": restore.InProgress(cluster)})
	if r != nil {
		followed, _ := recovery.Running(cluster, restore.Request{}, false)
		m.add("", map[string]any{"id": r.ID, "requestedBy": r.Request, "step": r.Step, "since": r.Since, "followedByCommand": followed != nil})
		m.addProposal("", r.Proposal)
	}
	if request == nil {
		return m
	}
	state := "new"
	if request.Refusal != "" {
		state = "refused"
	}
	if request.Proposal != nil {
		state = map[bool]string{false: "proposed", true: "approved"}[request.Approved]
		m.addProposal("request.proposal.", *request.Proposal)
	}
	return m.add("request.", map[string]any{
		"state": state, "id": request.ID, "snapshot": request.Snapshot, "fenced": request.Fenced, "manual": request.Manual,
		"answered": request.Answered, "refusal": request.Refusal,
	})
}

func (m meaning) addProposal(prefix string, p restore.Proposal) {
	m.add(prefix, map[string]any{
		"survivors": p.Survivors, "lost": p.Lost, "target": p.Target, "undo": p.Undo, "manual": p.Manual, "unfenced": p.Unfenced, "notes": p.Notes,
	})
	if s := p.Snapshot; s != nil {
		m.add(prefix+"snapshot.", map[string]any{"name": s.Name, "time": s.Time, "version": s.KubernetesVersion, "header": fingerprint(s.Header)})
	}
}

func snapshotsMeaning(_ *apistore.Store, cluster *unstructured.Unstructured) meaning {
	r, _ := snapshots.RecordOf(cluster)
	m := meaning{}.add("", map[string]any{"since": r.Since, "attempts": r.Attempts, "failures": r.Failures})
	for prefix, a := range map[string]snapshots.Attempt{"saved.": r.Saved, "failed.": r.Failed} {
		m.add(prefix, map[string]any{
			"name": a.Name, "time": a.Time, "problem": a.Problem, "unsupported": a.Unsupported, "request": a.Request, "upgrade": a.Upgrade, "basis": a.Basis,
		})
	}
	return m
}

func careMeaning(_ *apistore.Store, controlPlane *unstructured.Unstructured) meaning {
	r := etcdcare.ParseRecord(controlPlane.GetAnnotations()[controlplanev1.EtcdCareAnnotation])
	members, started := map[bool][]string{}, []string{}
	for _, attempt := range r.Defragmentations {
		members[attempt.Done] = append(members[attempt.Done], attempt.Member)
		started = append(started, attempt.Started.UTC().Format(time.RFC3339Nano))
	}
	return meaning{}.add("", map[string]any{
		"revision": r.Revision, "compacted": r.Compacted, "cleared": r.Cleared, "defragmented": members[true], "unfinished": members[false], "started": started,
	})
}

// fingerprint shortens a long value; it is empty for an empty one.
func fingerprint(value any) string {
	text := asJSON(value)
	if text == "null" || text == "{}" {
		return ""
	}
	return fmt.Sprintf("%.4x", sha256.Sum256([]byte(text)))
}
