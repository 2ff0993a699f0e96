// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/objects/lifecycle"
	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/recovery"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

// storeTimeout is how long the page waits for the list of a store.
const storeTimeout = 30 * time.Second

// Volume is a line of slipway volume list. The controllers measure Size only for a policy that moves volumes.
type Volume struct {
	Name     string    `json:"name"`
	Claim    string    `json:"claim,omitempty"`
	Machine  string    `json:"machine"`
	State    string    `json:"state"`
	Released bool      `json:"released,omitempty"`
	Copy     bool      `json:"copy,omitempty"`
	Size     string    `json:"size,omitempty"`
	Missing  bool      `json:"missing,omitempty"`
	Saved    time.Time `json:"saved,omitzero"`
}

func (s *Server) volumes(ctx context.Context, key client.ObjectKey) ([]Volume, error) {
	machines, list := &clusterv1.MachineList{}, []Volume{}
	if err := s.Fleet.Client.List(ctx, machines, client.InNamespace(key.Namespace), client.MatchingLabels{clusterv1.ClusterNameLabel: key.Name}); err != nil {
		return nil, err
	}
	for _, machine := range machines.Items {
		notes := volumes.NotesOf(&machine)
		for _, e := range volumeops.List(machine) {
			volume := Volume{Name: e.Name, Claim: e.Claim, Machine: e.Machine, State: e.State, Released: e.Released, Copy: e.Copy, Saved: e.Saved}
			if e.InUse() {
				note := notes.Claims[e.Claim]
				volume.Missing = note.Missing
				if note.Bytes > 0 && !note.Missing {
					volume.Size = volumes.Size(note.Bytes)
				}
			}
			list = append(list, volume)
		}
	}
	return list, nil
}

// Stored is the content of a store, newest first.
type Stored struct {
	Items []Saved `json:"items,omitempty"`
	// Damaged has a sentence for each entry that is unreadable.
	Damaged []string `json:"damaged,omitempty"`
}

// Saved is a backup of a volume or a snapshot of etcd. It lacks the annotations of the one and the header of the other, which the page need not see.
type Saved struct {
	Name  string    `json:"name"`
	Time  time.Time `json:"time"`
	Size  string    `json:"size"`
	Facts []string  `json:"facts"`
}

func (s *Server) volumeBackups(ctx context.Context, key client.ObjectKey) (Stored, error) {
	return s.readStore(ctx, key, func(ctx context.Context, _ *clusterv1.Cluster) (stored Stored, _ error) {
		list, err := volumeops.Backups(ctx, s.Fleet.Client, nil, key)
		for _, b := range list {
			facts := []string{fmt.Sprintf("%.8s", b.ID), "consistency " + string(b.Consistency)}
			stored.Items = append(stored.Items, Saved{Name: b.Claim, Time: b.Time, Size: volumes.Size(b.Bytes), Facts: facts})
		}
		return stored, err
	})
}

func (s *Server) snapshots(ctx context.Context, key client.ObjectKey) (Stored, error) {
	return s.readStore(ctx, key, func(ctx context.Context, cluster *clusterv1.Cluster) (stored Stored, _ error) {
		list, damaged, err := recovery.ListOf(ctx, s.Fleet.Client, cluster)
		for _, info := range list {
			facts := []string{info.KubernetesVersion, info.Reason}
			if info.ClusterUID != lifecycle.FirstUID(cluster) {
				facts = append(facts, "of another Cluster with this name")
			}
			stored.Items = append(stored.Items, Saved{Name: info.Name, Time: info.Time, Size: volumes.Size(info.Size), Facts: facts})
		}
		for _, problem := range damaged {
			stored.Damaged = append(stored.Damaged, operations.ErrorText(problem))
		}
		return stored, err
	})
}

// readStore needs the right to read the Cluster. It does not wait for read to end, because a hanging mount ignores the context.
func (s *Server) readStore(ctx context.Context, key client.ObjectKey, read func(context.Context, *clusterv1.Cluster) (Stored, error)) (Stored, error) {
	cluster := &clusterv1.Cluster{}
	if err := s.Fleet.Client.Get(ctx, key, cluster); err != nil {
		return Stored{}, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stored Stored
	done := make(chan error, 1)
	go func() {
		var err error
		stored, err = read(ctx, cluster)
		done <- err
	}()
	select {
	case err := <-done:
		return stored, err
	case <-time.After(storeTimeout):
		return Stored{}, fmt.Errorf("the store has not answered within %s; check that the machine of slipway ui reaches it", storeTimeout)
	}
}
