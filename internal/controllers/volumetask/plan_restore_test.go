// SPDX-License-Identifier: Apache-2.0

package volumetask

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// restoring returns a restore whose job has found the backups of shop/data and shop/wal.
func restoring(t *testing.T, options string, claims ...string) Snapshot {
	s := snapshotWith(t, "Move", "Restore, restore: {"+options+"}")
	live := &s.Workload.Value
	claim, volume := live.Claims[0], live.Volumes[0]
	live.Claims, live.Volumes = nil, nil
	for _, name := range claims {
		next := volume.DeepCopy()
		claim.Name, claim.Spec.VolumeName, next.Name, next.Spec.ClaimRef.Name = name, "pvc-"+name, "pvc-"+name, name
		live.Claims, live.Volumes = append(live.Claims, claim), append(live.Volumes, *next)
	}
	s.Job.From, s.Job.With = volumetasks.Backup{ID: "1", Claim: "shop/data"}, []volumetasks.Backup{{ID: "2", Claim: "shop/wal"}}
	return s
}

func TestClaimsReturnTogether(t *testing.T) {
	for _, test := range []struct{ options, claims, want string }{
		{"", "", "[shop/data shop/wal] without []"},
		{"overwrite: true", "data", "[shop/data shop/wal] without []"},
		{"overwrite: true", "data wal", "[shop/data] without [shop/wal]"},
		{"", "wal", "[shop/data] without [shop/wal]"},
		{"together: true", "wal", "[shop/data] without [shop/wal]"},
		{"overwrite: true, together: true", "data wal", "[shop/data shop/wal] without []"},
		{"ifMissing: true", "data wal", "[shop/data shop/wal] without []"},
		{"ifMissing: true", "data", "[shop/data] without []"},
		{"fromClaim: shop/other", "", "[shop/data] without [shop/wal]"},
	} {
		s := restoring(t, test.options, strings.Fields(test.claims)...)
		var claims []string
		record := newState(s).record
		for _, v := range record.Volumes {
			claims = append(claims, v.Claim())
		}
		warning := Plan(s).Status.Warning
		if got := fmt.Sprint(claims, " without ", record.Without); got != test.want || strings.Contains(warning, "shop/wal") != (record.Without != nil) {
			t.Errorf("%+v: got %s, and the warning %q", test, got, warning)
		}
	}
}

func TestMissingMeansSeenToBeMissing(t *testing.T) {
	s := restoring(t, "ifMissing: true", "data", "wal")
	s.Workload.Value.Nodes[0].Status.Conditions = nil
	expectPlan(t, s, "may still have the data")
	s.Machines = s.Machines[1:]
	expectPlan(t, s, "Acting checking the size")
}

func TestClaimReturnsWithItsMetadata(t *testing.T) {
	s := restoring(t, "")
	s.Job.From.Metadata = volumetasks.MetadataOf(&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{
		Labels: map[string]string{"app.kubernetes.io/managed-by": "Helm"},
		Annotations: map[string]string{
			"meta.helm.sh/release-name": "shop", "pv.kubernetes.io/bind-completed": "yes", "volume.kubernetes.io/selected-node": "a",
			volumetasks.LockAnnotation: "1", "huge": strings.Repeat("x", 200<<10),
		},
	}})
	begun := newState(s)
	begun.adopt(s.Job.Result)
	begun.record.Step = volumetasks.Copying
	s.Task.Annotations = map[string]string{volumetasks.RecordAnnotation: records.Encode(begun.record)}
	expectPlan(t, s, "create Namespace shop")
	s.Workload.Value.Namespace = &corev1.Namespace{}
	expectPlan(t, s, `"annotations":{"meta.helm.sh/release-name":"shop"},"labels":{"app.kubernetes.io/managed-by":"Helm"}`)
}
