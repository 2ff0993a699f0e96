// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/model/etcd/etcdcare"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/test/eventually"
)

func testRecordPolicy(t *testing.T, s *server) {
	text := records.Encode
	care := func(done bool) string {
		return text(etcdcare.Record{Defragmentations: []etcdcare.Attempt{{Member: "1"}, {Member: "2", Done: done}}})
	}
	for i, test := range []struct{ kind, key, running, idle string }{
		{"Cluster", clusterv1.EtcdRestoreAnnotation, text(restore.Record{Step: restore.Fencing}), text(restore.Record{Step: restore.Done})},
		{"Cluster", clusterv1.AuthorityRotationAnnotation, text(authorities.Progress{Step: 2}), text(authorities.Progress{Request: `"step":`})},
		{"Machine", inplace.RecordAnnotation, text(inplace.Record{Step: inplace.Failed}), text(inplace.Record{Step: inplace.RolledBack})},
		{"Cluster", hostcare.RequestAnnotation, text(hostcare.Run{Stopped: `"ended":`}), text(hostcare.Run{Ended: metav1.Now().Time})},
		{"Machine", hostcare.RecordAnnotation, text(hostcare.Record{Step: hostcare.Away}), ""},
		{"MachineSet", inplace.RolloutAnnotation, text(inplace.Rollout{Mixed: true}), ""},
		{"KubeadmControlPlane", controlplanev1.EtcdCareAnnotation, care(false), care(true)},
		{"Host", clusterv1.MoveAnnotation, `{"phase":"Held"}`, ""},
	} {
		t.Run(test.key, func(t *testing.T) {
			testRecord(t, s, fmt.Sprint("record-", i), test.kind, test.key, test.running, test.idle)
		})
	}
}

func testRecord(t *testing.T, s *server, name, kind, key, running, idle string) {
	object, dryRun := baseObject(t, kind), []string{metav1.DryRunAll}
	object.SetName(name)
	object.SetAnnotations(map[string]string{key: running})
	api := s.clientFor(t, object, metav1.NamespaceDefault)
	expect := func(request string, refused bool) func(*unstructured.Unstructured, error) {
		return func(_ *unstructured.Unstructured, err error) {
			if (err != nil) != refused || refused && !strings.Contains(err.Error(), key+" records an unfinished") {
				t.Fatalf("%s: %v", request, err)
			}
		}
	}
	annotate := func(manager, key string, value any, dryRun []string) (*unstructured.Unstructured, error) {
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%s}}}`, key, toJSON(t, value))
		return api.Patch(t.Context(), name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: manager, DryRun: dryRun})
	}
	stored, err := api.Create(t.Context(), object, metav1.CreateOptions{})
	expect("a tool for backups creates it", false)(stored, err)
	eventually.True(t, "the removal is refused", func() bool {
		_, err := annotate("kubectl-annotate", key, nil, dryRun)
		return apierrors.IsForbidden(err)
	})
	stored.SetAnnotations(nil)
	object.SetAnnotations(nil)
	expect("replace", true)(api.Update(t.Context(), stored, metav1.UpdateOptions{}))
	expect("overwrite", true)(annotate("", key, "{}", nil))
	expect("apply", false)(api.Apply(t.Context(), name, object, metav1.ApplyOptions{FieldManager: "gitops", Force: true}))
	expect("a request of any version of the command", false)(annotate("", clusterv1.EtcdRestoreRequestAnnotation, `{"id":"a"}`, nil))
	expect("repair", false)(annotate(records.RepairManager, key, nil, dryRun))
	expect("the controller ends it", false)(annotate(plan.FieldManager("any"), key, idle, nil))
	expect("an old manifest returns", true)(annotate("gitops", key, running, nil))
	expect("removal after the end", false)(annotate("kubectl-annotate", key, nil, nil))
	if key == clusterv1.EtcdRestoreAnnotation {
		status := fmt.Appendf(nil, `{"status":{"conditions":[{"type":%q,"status":"True","reason":"Any","message":"",`+
			`"lastTransitionTime":"2027-01-01T00:00:00Z"}]}}`, restore.OutdatedRecord.Condition(facts.Subject{}, "").Type)
		expect("outdated record", false)(annotate(records.RepairManager, key, running, nil))
		expect("status", false)(api.Patch(t.Context(), name, types.MergePatchType, status, metav1.PatchOptions{}, "status"))
		expect("removal as advised", false)(annotate("kubectl-annotate", key, nil, nil))
	}
}
