// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	etcdv1 "github.com/slipway-project/slipway/api/etcd/v1alpha1"
	"github.com/slipway-project/slipway/internal/data/store"
	"github.com/slipway-project/slipway/internal/model/etcd/snapshots"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations"
)

// Policy returns the policy of a Cluster, or an error with the next step.
func Policy(ctx context.Context, reader client.Reader, cluster *clusterv1.Cluster) (*etcdv1.EtcdSnapshotPolicy, error) {
	policy, err := store.PolicyFor(ctx, reader, cluster)
	if policy == nil && err == nil {
		err = fmt.Errorf("no EtcdSnapshotPolicy that you may read selects Cluster %s; create one as in docs/guides/snapshots.md", client.ObjectKeyFromObject(cluster))
	}
	return policy, err
}

// RequestSnapshot asks the controllers for a snapshot.
func RequestSnapshot(ctx context.Context, c client.Client, cluster *clusterv1.Cluster, now time.Time) error {
	if _, err := Policy(ctx, c, cluster); err != nil {
		return err
	}
	if err := obstacle(cluster); err != nil {
		return err
	}
	patch := client.MergeFrom(cluster.DeepCopy())
	if cluster.Annotations == nil {
		cluster.Annotations = map[string]string{}
	}
	cluster.Annotations[etcdv1.SnapshotRequestAnnotation] = now.UTC().Format(time.RFC3339Nano)
	return c.Patch(ctx, cluster, patch)
}

func obstacle(cluster *clusterv1.Cluster) error {
	if cause := snapshots.Suspended(cluster); cause != "" {
		return fmt.Errorf("no snapshot is saved while %s", cause)
	}
	_, recorded := snapshots.RecordOf(cluster)
	reported := conditions.Find(cluster.Status.Conditions, etcdv1.EtcdSnapshotCurrentCondition)
	if !recorded && reported != nil && reported.Reason == etcdv1.SnapshotsNotSupportedReason {
		return errors.New(reported.Message)
	}
	return nil
}

// AwaitSnapshot returns the snapshot for the latest request, which also serves the earlier requests that it has replaced.
func AwaitSnapshot(ctx context.Context, reader client.Reader, key client.ObjectKey, limit time.Duration) (saved snapshots.Attempt, err error) {
	late := fmt.Sprintf("the snapshot is not finished after %s, and stays requested; check that the controllers run, and see: slipway snapshot list", limit)
	wait := operations.Wait{Limit: limit, Interval: 300 * time.Millisecond, Late: errors.New, Advice: "the snapshot stays requested"}
	err = wait.Until(ctx, func(ctx context.Context) (string, error) {
		cluster := &clusterv1.Cluster{}
		if err := reader.Get(ctx, key, cluster); err != nil {
			return "", err
		}
		record, _ := snapshots.RecordOf(cluster)
		switch request := snapshots.RequestOf(cluster); {
		case request == "":
			return "", fmt.Errorf("the annotation %s was removed from the Cluster; request the snapshot again", etcdv1.SnapshotRequestAnnotation)
		case record.Saved.Request == request:
			saved = record.Saved
			return "", nil
		case record.Failed.Request == request:
			return "", fmt.Errorf("no snapshot of Cluster %s was saved: %s", key, record.Failed.Problem)
		}
		return late, obstacle(cluster)
	})
	return saved, err
}
