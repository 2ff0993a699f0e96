// SPDX-License-Identifier: Apache-2.0

package recovery

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/etcd/restore"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
)

const (
	// answerTimeout covers machines that do not answer, beginTimeout also the verification of a snapshot.
	answerTimeout = 2 * time.Minute
	beginTimeout  = 11 * time.Minute
)

var errReplaced = errors.New("the request has expired, or another one has replaced it; repeat the command")

// Running returns the unfinished restore that a repeated command follows; nil if the command makes a new request.
func Running(cluster *clusterv1.Cluster, request restore.Request, again bool) (*restore.Record, error) {
	record, _ := restore.RecordOf(cluster) // a new restore replaces an unreadable record
	switch {
	case record == nil || again:
		return nil, nil
	case record.Step == restore.Done && (record.Volumes == nil || request.Snapshot != "" && request.Snapshot != record.SnapshotName() ||
		conditions.HasStatus(cluster.Status.Conditions, clusterv1.EtcdQuorumLostCondition, metav1.ConditionTrue)):
		return nil, nil
	case request.Snapshot != "" && request.Snapshot != record.SnapshotName():
		return nil, errors.New("a restore of other data is in progress; wait for its end, or replace it with --again")
	default:
		return record, nil
	}
}

// AwaitApproved returns the Cluster when the request of an interrupted command has begun, or is refused.
func AwaitApproved(ctx context.Context, c client.Client, cluster *clusterv1.Cluster) (*clusterv1.Cluster, error) {
	present, _ := restore.RequestOf(cluster)
	if paused, _ := lifecycle.Paused(cluster, cluster); paused || present == nil || !present.Approved {
		return cluster, nil
	}
	r := &Request{c, cluster, *present}
	err := r.await(ctx, beginTimeout, func() bool {
		present, _ = restore.RequestOf(r.cluster)
		return present == nil || !present.Approved
	})
	return r.cluster, err
}

// Request is one request at a Cluster.
type Request struct {
	client  client.Client
	cluster *clusterv1.Cluster
	value   restore.Request
}

// NewRequest writes nothing yet.
func NewRequest(c client.Client, cluster *clusterv1.Cluster, value restore.Request) *Request {
	value.ID, value.Whole = rand.Text()[:12], true
	return &Request{c, cluster, value}
}

// Propose returns the controller's proposal, or its refusal as an error.
func (r *Request) Propose(ctx context.Context) (restore.Proposal, error) {
	if paused, cause := lifecycle.Paused(r.cluster, r.cluster); paused {
		return restore.Proposal{}, fmt.Errorf("%s; resume it first with: %s", cause, operations.ResumeCommand(r.cluster))
	}
	if r.cluster.DeletionTimestamp != nil {
		return restore.Proposal{}, errors.New("it is being deleted")
	}
	err := r.write(ctx, restore.Encode(r.value), func(present *restore.Request) error {
		if present != nil && present.Approved {
			return errors.New("another restore is approved and about to begin; repeat the command in a moment to follow it")
		}
		return nil
	})
	if err == nil {
		err = r.await(ctx, answerTimeout, func() bool { return r.value.Proposal != nil })
	}
	if err != nil {
		return restore.Proposal{}, err
	}
	return *r.value.Proposal, nil
}

// Withdraw removes a request that has not begun. After a failure it expires by itself.
func (r *Request) Withdraw(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer cancel()
	_ = r.write(ctx, nil, r.isPresent)
}

// FileKey returns the key of the proposed snapshot alone, so that the user's key stays on their machine. It is nil if none is needed.
func FileKey(proposal restore.Proposal, keys []age.Identity) ([]byte, error) {
	switch source := proposal.Snapshot; {
	case source == nil || len(source.Header) == 0 || proposal.Manual:
		return nil, nil
	case len(keys) == 0:
		return nil, fmt.Errorf("snapshot %s is encrypted; pass the file of its key with --key", source.Name)
	default:
		key, err := age.DecryptHeader(source.Header, keys...)
		if err != nil {
			return nil, fmt.Errorf("--key does not decrypt snapshot %s; pass the key for which it was saved. Nothing was stopped", source.Name)
		}
		return key, nil
	}
}

// Approve returns when the restore has begun. It confirms the Unfenced of the proposal.
func (r *Request) Approve(ctx context.Context, fileKey []byte) (*restore.Record, error) {
	if err := r.storeKey(ctx, fileKey); err != nil {
		return nil, err
	}
	r.value.Approved, r.value.Fenced = true, slices.Concat(r.value.Fenced, r.value.Proposal.Unfenced)
	if err := r.write(ctx, restore.Encode(r.value), r.isPresent); err != nil {
		return nil, err
	}
	var record *restore.Record
	err := r.await(ctx, beginTimeout, func() bool {
		record, _ = restore.RecordOf(r.cluster)
		return record != nil && record.Request == r.value.ID
	})
	return record, err
}

func (r *Request) storeKey(ctx context.Context, fileKey []byte) error {
	if fileKey == nil {
		return nil
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: r.cluster.Namespace, Name: restore.KeySecretName(r.cluster.Name)}}
	_, err := controllerutil.CreateOrUpdate(ctx, r.client, secret, func() error {
		if secret.Type != "" && secret.Type != restore.KeySecretType {
			return fmt.Errorf("Secret %s exists for another purpose; give that one another name", secret.Name)
		}
		secret.Type = restore.KeySecretType
		if secret.Data == nil {
			secret.Data = map[string][]byte{}
		}
		secret.Labels = map[string]string{clusterv1.ClusterNameLabel: r.cluster.Name}
		secret.OwnerReferences = []metav1.OwnerReference{*plan.OwnerReference(clusterv1.GroupVersion.WithKind("Cluster"), r.cluster, false)}
		secret.Data[r.value.Proposal.Snapshot.Name] = fileKey
		return nil
	})
	return err
}

func (r *Request) isPresent(present *restore.Request) error {
	if present == nil || present.ID != r.value.ID {
		return errReplaced
	}
	return nil
}

// read returns nil for a missing or invalid request.
func (r *Request) read(ctx context.Context) (*restore.Request, error) {
	cluster := &clusterv1.Cluster{}
	if err := r.client.Get(ctx, client.ObjectKeyFromObject(r.cluster), cluster); err != nil {
		return nil, err
	}
	r.cluster = cluster
	present, _ := restore.RequestOf(cluster)
	return present, nil
}

// write sets the annotation, or removes it for nil, if the present request passes the check.
func (r *Request) write(ctx context.Context, value any, check func(present *restore.Request) error) error {
	return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
		present, err := r.read(ctx)
		if err != nil {
			return err
		}
		if err := check(present); err != nil {
			return err
		}
		patch, _ := json.Marshal(map[string]any{"metadata": map[string]any{ // cannot fail for these types
			"resourceVersion": r.cluster.ResourceVersion, "annotations": map[string]any{clusterv1.EtcdRestoreRequestAnnotation: value},
		}})
		return r.client.Patch(ctx, r.cluster, client.RawPatch(types.MergePatchType, patch))
	})
}

func (r *Request) await(ctx context.Context, limit time.Duration, done func() bool) error {
	return operations.Wait{Limit: limit, Interval: 250 * time.Millisecond, Late: errors.New}.Until(ctx, func(ctx context.Context) (string, error) {
		present, err := r.read(ctx)
		if err != nil {
			return "", err
		}
		if err = r.isPresent(present); err == nil {
			r.value = *present
		}
		switch {
		case done():
			return "", nil
		case r.value.Refusal != "":
			return "", errors.New(r.value.Refusal + ". Nothing was stopped")
		}
		return fmt.Sprintf("no controller has answered within %s; check that the controllers run, and that they are of this version of Slipway", limit), err
	})
}
