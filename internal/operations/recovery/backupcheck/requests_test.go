// SPDX-License-Identifier: Apache-2.0

package backupcheck

import (
	"errors"
	"strings"
	"testing"

	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/operations/changes"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

func TestFirstStartAfterARestoreWithdrawsRequests(t *testing.T) {
	task := newObject("storage.slipway.dev/v1alpha1", "VolumeTask", "default", "t", nil)
	task.Object["spec"] = map[string]any{"clusterName": "asked", "claim": "shop/data", "action": "Restore", "restore": map[string]any{"overwrite": true}}
	asked := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "default", "asked", nil)
	begun := newObject("cluster.x-k8s.io/v1beta2", "Cluster", "default", "begun", nil)
	asked.SetAnnotations(map[string]string{clusterv1.EtcdRestoreRequestAnnotation: restore.Encode(restore.Request{ID: "1", Approved: true})})
	begun.SetAnnotations(map[string]string{clusterv1.EtcdRestoreAnnotation: restore.Encode(restore.Record{ID: 1, Step: restore.Fencing})})
	store := newStore(t, task, asked, begun)
	detail, err := PauseChanged(t.Context(), changes.Planner{Client: store}, containers.Options{})
	for _, want := range []string{"restore of shop/data by VolumeTask default/t", "restore-request of Cluster default/asked", "begun: a restore of etcd"} {
		if err != nil || !strings.Contains(detail, want) {
			t.Errorf("%q is missing in %q: %v", want, detail, err)
		}
	}
	now, first, second := &storagev1.VolumeTask{}, &clusterv1.Cluster{}, &clusterv1.Cluster{}
	err = errors.Join(store.Get(t.Context(), client.ObjectKeyFromObject(task), now), store.Get(t.Context(), client.ObjectKeyFromObject(asked), first),
		store.Get(t.Context(), client.ObjectKeyFromObject(begun), second))
	if err != nil || !volumetasks.IsWithdrawn(now) || len(first.Annotations) > 0 || first.Spec.Paused != nil || !ptr.Deref(second.Spec.Paused, false) {
		t.Errorf("%v\n%+v\n%+v\n%+v", err, now, first, second)
	}
}
