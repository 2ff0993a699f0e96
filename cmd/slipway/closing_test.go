// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
)

// holdingTask is a cache with one task, which holds its Pods until a time.
type holdingTask struct {
	client.Reader
	until time.Time
}

func (h holdingTask) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	record := volumetasks.Record{Step: volumetasks.Failed, Stopped: h.until, Volumes: make([]volumetasks.Volume, 1)}
	if record.Volumes[0].Old.Spec.ClaimRef = (&corev1.ObjectReference{Namespace: "shop", Name: "data"}); time.Now().Before(h.until) {
		record.Step = volumetasks.Finishing
	}
	record.Volumes[0].Old.Annotations = map[string]string{"pv.kubernetes.io/provisioned-by": volumes.Provisioner}
	task := storagev1.VolumeTask{Spec: storagev1.VolumeTaskSpec{ClusterName: "demo"}}
	task.Namespace, task.Annotations = "team", map[string]string{volumetasks.RecordAnnotation: records.Encode(record)}
	list.(*storagev1.VolumeTaskList).Items = []storagev1.VolumeTask{task}
	return nil
}

func TestControllersEndAfterReleasingPods(t *testing.T) {
	for name, test := range map[string]struct {
		holds, ends time.Duration
		owner, says string
	}{
		"nothing held":  {0, 0, "demo", ""},
		"released":      {3 * time.Second, 3 * time.Second, "demo", "Releasing the stopped Pods of shop/data in Cluster team/demo first."},
		"stuck":         {time.Hour, volumetasks.ClosingTimeout, "demo", "when the controllers run again."},
		"another shard": {time.Hour, 0, "other", ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			signal, send := context.WithCancel(t.Context())
			closing, began, said := &closer{}, time.Now(), ""
			ctx, cancel := closing.context(signal)
			defer cancel()
			closing.release.Store(new(func() {
				owns := func(cluster client.ObjectKey) bool { return cluster.Name == test.owner }
				awaitRelease(ctx, holdingTask{until: began.Add(test.holds)}, owns, func(text string) { said = text })
			}))
			send()
			if <-ctx.Done(); time.Since(began) != test.ends || !strings.HasSuffix(said, test.says) || test.says == "" && said != "" {
				t.Errorf("%s: the controllers end after %s with %q", name, time.Since(began), said)
			}
		})
	}
}
