// SPDX-License-Identifier: Apache-2.0

package standalone

import (
	"context"
	"encoding/json"
	"time"

	storagev1 "github.com/slipway-project/slipway/api/storage/v1alpha1"
)

// VolumeTasks reads etcd, or its file, so it also answers after Down.
func (c Contents) VolumeTasks(ctx context.Context) ([]storagev1.VolumeTask, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // a suspended etcd must not delay Down
	defer cancel()
	stored, err := c.StoredObjects(ctx, "volumetasks."+storagev1.GroupVersion.Group)
	tasks := make([]storagev1.VolumeTask, len(stored))
	for i := 0; i < len(stored) && err == nil; i++ {
		err = json.Unmarshal(stored[i], &tasks[i])
	}
	return tasks, err
}
