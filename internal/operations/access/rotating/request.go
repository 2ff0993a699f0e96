// SPDX-License-Identifier: Apache-2.0

// Package rotating is the user's side of a rotation of a cluster's authorities: its checks, its request and its progress.
package rotating

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine/rotation"
	"github.com/slipway-project/slipway/internal/model/credentials/authorities"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/system/shell"
)

// Request annotates a Cluster, unless a rotation is pending. It returns the request that the last rotation will have.
func Request(ctx context.Context, c client.Client, key client.ObjectKey, now time.Time, dryRun bool) (request string, started bool, err error) {
	if dryRun {
		c = client.NewDryRunClient(c)
	}
	annotate := func(object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) (map[string]any, string, error) {
		progress, err := authorities.ProgressOf(cluster)
		if err == nil && progress.Step == 0 {
			err = check(ctx, c, object, cluster, now)
		}
		if err != nil {
			return nil, "", fmt.Errorf("cannot rotate the CAs of Cluster %s: %w", key, err)
		}
		started = !authorities.Pending(cluster)
		if !started {
			request = cmp.Or(cluster.Annotations[clusterv1.RotateAuthoritiesAnnotation], progress.Request)
			return nil, "", nil
		}
		request = now.UTC().Format(time.RFC3339Nano)
		return map[string]any{"metadata": map[string]any{"annotations": map[string]any{clusterv1.RotateAuthoritiesAnnotation: request}}}, "", nil
	}
	_, err = rollout.Apply(ctx, c, clustertree.ClusterKind, key, annotate, now)
	return request, started, err
}

func check(ctx context.Context, c client.Client, object *unstructured.Unstructured, cluster *clusterv1.Cluster, now time.Time) error {
	switch cause, resume := operations.PausedBy(object, cluster); {
	case cluster.DeletionTimestamp != nil:
		return errors.New("it is being deleted")
	case cause != "":
		return fmt.Errorf("it is paused by %s; resume it first with: %s", cause, resume)
	case !ptr.Deref(cluster.Status.Initialization.ControlPlaneInitialized, false):
		return fmt.Errorf("its control plane is not initialized yet; see: %s",
			shell.Command("slipway why cluster/%s%s", cluster.Name, operations.NamespaceFlag(cluster.Namespace)))
	}
	refusal, err := rotation.Refusal(ctx, c, cluster, now)
	switch {
	case refusal != "":
		return errors.New(refusal)
	case apierrors.IsForbidden(err):
		return nil // the user need not read Secrets: the controller makes the same checks
	default:
		return err
	}
}
