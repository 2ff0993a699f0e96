// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/changes/gitops"
	"github.com/slipway-project/slipway/internal/operations/clusters/deletion"
	"github.com/slipway-project/slipway/internal/operations/clusters/rollout"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/fleet"
	"github.com/slipway-project/slipway/internal/operations/inspection/machinelogs"
)

type documentRequest struct {
	client.ObjectKey
	Object string
}

func (s *Server) document(_ context.Context, request documentRequest) (fleet.Document, error) {
	return s.Fleet.Document(request.ObjectKey, request.Object)
}

type logsRequest struct {
	client.ObjectKey
	Sources []string
	Tail    int
}

// Logs can have both: a container that has stopped still has its console.
type Logs struct {
	Logs    []machinelogs.Log `json:"logs,omitempty"`
	Problem string            `json:"problem,omitempty"`
}

func (s *Server) logs(ctx context.Context, request logsRequest) (result Logs, _ error) {
	options := machinelogs.Options{Sources: request.Sources, Tail: request.Tail}
	err := machinelogs.Read(ctx, s.Fleet.Client, request.ObjectKey, options, func(log machinelogs.Log) error {
		result.Logs = append(result.Logs, log)
		return nil
	})
	if err != nil {
		result.Problem = operations.ErrorText(err)
	}
	return result, nil
}

type pauseRequest struct {
	client.ObjectKey
	Paused bool
}

func (s *Server) pause(ctx context.Context, request pauseRequest) (message string, err error) {
	if !s.Session.AllowWrites {
		return "", errReadOnly
	}
	return request.apply(ctx, s.Fleet.Client)
}

func (s *Server) pauseWarnings(ctx context.Context, request pauseRequest) ([]string, error) {
	warnings := []string{}
	_, err := request.apply(ctx, client.NewDryRunClient(gitops.Collect(s.Fleet.Client, &warnings)))
	return warnings, err
}

func (request pauseRequest) apply(ctx context.Context, c client.Client) (message string, err error) {
	change := rollout.Resume
	if request.Paused {
		change = rollout.Pause
	}
	return rollout.Apply(ctx, c, clustertree.ClusterKind, request.ObjectKey, change, time.Now())
}

// Deletion is the answer of slipway delete cluster --dry-run.
type Deletion struct {
	// UID must come back with the request to delete, so that an old tab cannot delete a new cluster of the same name.
	UID     types.UID        `json:"uid"`
	Effects deletion.Effects `json:"effects"`
	Refusal string           `json:"refusal,omitempty"`
}

func (s *Server) previewDeletion(ctx context.Context, key client.ObjectKey) (result Deletion, err error) {
	cluster := &clusterv1.Cluster{}
	if err := s.Fleet.Client.Get(ctx, key, cluster); err != nil {
		return result, err
	}
	var warnings []string
	if err := deletion.Check(ctx, gitops.Collect(s.Fleet.Client, &warnings), cluster); err != nil {
		result.Refusal = operations.ErrorText(err)
	}
	result.UID = cluster.UID
	result.Effects, err = deletion.Preview(ctx, s.Fleet.Client, cluster)
	result.Effects.Warnings = append(result.Effects.Warnings, warnings...)
	return result, err
}

type deleteRequest struct {
	client.ObjectKey
	UID types.UID
}

func (s *Server) delete(ctx context.Context, request deleteRequest) (none struct{}, err error) {
	if !s.Session.AllowWrites {
		return none, errReadOnly
	}
	cluster := &clusterv1.Cluster{}
	if err := s.Fleet.Client.Get(ctx, request.ObjectKey, cluster); err != nil {
		return none, client.IgnoreNotFound(err)
	}
	if cluster.UID != request.UID {
		return none, errors.New("another cluster has this name now; reload the page")
	}
	return none, deletion.Delete(ctx, s.Fleet.Client, cluster)
}
