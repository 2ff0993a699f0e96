// SPDX-License-Identifier: Apache-2.0

package move

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
)

// Snapshot returns the objects that an Export of everything would write, and changes nothing. Import leaves their Clusters paused,
// because the source may still manage them.
func Snapshot(ctx context.Context, source client.Client) (objects []*unstructured.Unstructured, err error) {
	m, err := newMover(ctx, Options{Source: source})
	if err != nil {
		return nil, err
	}
	m.Source = &oneRevision{Client: source}
	if err := m.loadSource(ctx); err != nil {
		return nil, err
	}
	jobs := m.addJobs(func(*object) bool { return true })
	m.extras = m.source.extras(Selection{})
	for _, j := range jobs {
		annotate(j.root, clusterv1.MoveAnnotation, backupMark(j.root).String())
	}
	err = m.save(jobs, func(saved []*object) error { objects = saved; return nil })
	return objects, err
}

// backupMark has no Attempt, because no process has paused the root. That distinguishes a backup from the file of a move.
func backupMark(root *object) mark {
	return mark{Phase: copying, To: fileID, Paused: is(root, clusterKind) || wasPaused(root)}
}

// oneRevision lists all kinds as they were at its first list. The controllers keep running, so a later list could have a Machine's
// parts without the Machine.
type oneRevision struct {
	client.Client
	revision string
}

func (c *oneRevision) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	all := (&client.ListOptions{}).ApplyOptions(options)
	if c.revision != "" && all.Continue == "" {
		all.Raw = &metav1.ListOptions{ResourceVersion: c.revision, ResourceVersionMatch: metav1.ResourceVersionMatchExact}
	}
	err := c.Client.List(ctx, list, all)
	if err == nil && c.revision == "" {
		c.revision = list.GetResourceVersion()
	}
	return err
}
