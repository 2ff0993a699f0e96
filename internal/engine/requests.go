// SPDX-License-Identifier: Apache-2.0

package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/safety/protection"
)

// request sends an action to an API server. It returns the write that the cache must show before the
// next plan; nil when there is none.
func request(ctx context.Context, writer client.Client, action plan.Action, owner client.FieldOwner) (*pendingWrite, error) {
	switch action := action.(type) {
	case plan.Create:
		object := action.Object.DeepCopy()
		if err := writer.Create(ctx, object, owner); err != nil {
			if apierrors.IsAlreadyExists(err) {
				return adopt(ctx, writer, action)
			}
			return nil, err
		}
		return pendingWriteOf(object, true), nil
	case plan.Apply:
		return serverSideApply(ctx, writer, action, owner)
	case plan.Patch:
		return jsonPatch(ctx, writer, action, owner)
	case plan.Delete:
		object := unstructuredOf(action.Ref.GroupVersionKind)
		object.SetNamespace(action.Ref.Namespace)
		object.SetName(action.Ref.Name)
		only := client.Preconditions{UID: &action.Ref.UID}
		if action.ResourceVersion != "" {
			only.ResourceVersion = &action.ResourceVersion
		}
		options := []client.DeleteOption{only, client.PropagationPolicy(metav1.DeletePropagationBackground)}
		if action.Immediately {
			options = append(options, client.GracePeriodSeconds(0))
		} else if action.Ref.Cluster.Name == "" { // the controllers delete no Pods in the management cluster
			options = append(options, protection.Checked)
		}
		if err := writer.Delete(ctx, object, options...); err != nil {
			return nil, client.IgnoreNotFound(err)
		}
		return &pendingWrite{kind: action.Ref.GroupVersionKind, key: client.ObjectKeyFromObject(object), uid: action.Ref.UID, deleted: true}, nil
	case plan.Evict:
		return nil, evict(ctx, writer, action)
	default:
		return nil, fmt.Errorf("%s: the engine cannot carry out a %T", action, action)
	}
}

// evict requests the eviction of a Pod. It ignores the refusal of a disruption budget, a Pod that was
// replaced, and a namespace that is being deleted: the next plan sees each of them in the cluster.
func evict(ctx context.Context, writer client.Client, action plan.Evict) error {
	uid := action.Ref.UID
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: action.Ref.Namespace, Name: action.Ref.Name}}
	err := writer.SubResource("eviction").Create(ctx, pod, &policyv1.Eviction{
		ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name},
		DeleteOptions: &metav1.DeleteOptions{
			GracePeriodSeconds: action.GracePeriodSeconds, Preconditions: &metav1.Preconditions{UID: &uid},
		},
	})
	terminating := apierrors.IsForbidden(err) && apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause)
	if apierrors.IsTooManyRequests(err) || apierrors.IsConflict(err) || terminating {
		return nil
	}
	return client.IgnoreNotFound(err)
}

func serverSideApply(ctx context.Context, writer client.Client, action plan.Apply, owner client.FieldOwner) (*pendingWrite, error) {
	object := action.Object.DeepCopy()
	configuration := client.ApplyConfigurationFromUnstructured(object)
	var err error
	switch action.Subresource {
	case "":
		err = writer.Apply(ctx, configuration, owner, client.ForceOwnership)
	case "status":
		err = writer.Status().Apply(ctx, configuration, owner, client.ForceOwnership)
	default:
		err = writer.SubResource(action.Subresource).Apply(ctx, configuration, owner, client.ForceOwnership)
	}
	if err != nil {
		if apierrors.IsNotFound(err) && !action.MayCreate {
			return nil, fmt.Errorf("%w: it does not exist any longer: %w", errObjectChanged, err)
		}
		return nil, err
	}
	return pendingWriteOf(object, action.MayCreate), nil
}

func jsonPatch(ctx context.Context, writer client.Client, action plan.Patch, owner client.FieldOwner) (*pendingWrite, error) {
	raw, err := json.Marshal(action.Operations)
	if err != nil {
		return nil, fmt.Errorf("encode the patch of %s: %w", action.Ref, err)
	}
	object := unstructuredOf(action.Ref.GroupVersionKind)
	object.SetNamespace(action.Ref.Namespace)
	object.SetName(action.Ref.Name)
	err = writer.Patch(ctx, object, client.RawPatch(types.JSONPatchType, raw), owner)
	switch {
	case apierrors.IsNotFound(err):
		return nil, nil
	case isTestFailure(err):
		return nil, fmt.Errorf("%w: %w", errObjectChanged, err)
	case err != nil:
		return nil, err
	}
	return pendingWriteOf(object, false), nil
}

// isTestFailure reports whether a patch was rejected because one of its tests failed. The server uses
// the same status code for a patch that would make the object invalid, but then it lists the invalid
// fields. That is a real failure, because a new plan would contain the same patch.
func isTestFailure(err error) bool {
	if !apierrors.IsInvalid(err) {
		return apierrors.IsBadRequest(err)
	}
	var status apierrors.APIStatus
	return errors.As(err, &status) && (status.Status().Details == nil || len(status.Status().Details.Causes) == 0)
}

// adopt accepts an existing object for a Create if it has the same controller owner: an earlier attempt
// created it, and the engine has lost the answer.
func adopt(ctx context.Context, reader client.Reader, action plan.Create) (*pendingWrite, error) {
	existing := unstructuredOf(action.Object.GroupVersionKind())
	if err := reader.Get(ctx, client.ObjectKeyFromObject(action.Object), existing); err != nil {
		return nil, fmt.Errorf("read %s, which already exists: %w", action.Target(), err)
	}
	wanted, current := metav1.GetControllerOf(action.Object), metav1.GetControllerOf(existing)
	switch {
	case wanted != nil && current != nil && wanted.UID == current.UID, wanted == nil && current == nil:
		return pendingWriteOf(existing, true), nil
	case current != nil:
		return nil, nameTakenError{fmt.Errorf("%s already exists and belongs to %s %s; rename or delete one of them", action.Target(), current.Kind, current.Name)}
	default:
		return nil, nameTakenError{fmt.Errorf("%s already exists and has no controller owner; delete it if it is not needed, or make %s %s its controller owner", action.Target(), wanted.Kind, wanted.Name)}
	}
}

// nameTakenError reports that another owner has an object of the same name.
type nameTakenError struct{ error }

func (nameTakenError) FailureReason() string { return "NameTaken" }
func (e nameTakenError) Unwrap() error       { return e.error }

func pendingWriteOf(object *unstructured.Unstructured, mayCreate bool) *pendingWrite {
	grace := object.GetDeletionGracePeriodSeconds()
	return &pendingWrite{
		kind: object.GroupVersionKind(), key: client.ObjectKeyFromObject(object),
		uid: object.GetUID(), resourceVersion: object.GetResourceVersion(), mayCreate: mayCreate, alive: object.GetDeletionTimestamp() == nil,
		finalized: object.GetDeletionTimestamp() != nil && len(object.GetFinalizers()) == 0 && (grace == nil || *grace == 0),
	}
}

func unstructuredOf(kind schema.GroupVersionKind) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(kind)
	return object
}
