// SPDX-License-Identifier: Apache-2.0

package listing

import (
	"context"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/operations"
)

// Watcher follows the objects of a Query. An error of one of its functions ends the watch.
type Watcher struct {
	Query
	Client client.WithWatch
	// Replace receives all objects, at the start and after each interruption.
	Replace func([]client.Object) error
	// Change receives one object. It is gone if it was deleted, or if the Query does not select it.
	Change func(object client.Object, gone bool) error
	// Pause is the time between attempts, and Patience the time after which a server that does not answer ends the watch.
	Pause, Patience time.Duration
}

// Run returns nil when the context ends. It lists again after each interruption, because a server that was restored from a
// backup cannot continue at an earlier resource version.
func (w Watcher) Run(ctx context.Context) error {
	for answered := time.Now(); ctx.Err() == nil; operations.Sleep(ctx, w.Pause) {
		list, stream, err := w.open(ctx)
		switch {
		case err == nil:
			if err := w.follow(ctx, list, stream); err != nil && ctx.Err() == nil {
				return err
			}
			answered = time.Now()
		case ctx.Err() != nil:
		case time.Since(answered) >= w.Patience: // a server that starts also refuses valid credentials for a moment
			return fmt.Errorf("the watch has ended: %w", err)
		}
	}
	return nil
}

func (w Watcher) open(ctx context.Context) (client.ObjectList, watch.Interface, error) {
	list, err := w.List(ctx, w.Client)
	if err != nil {
		return nil, nil, err
	}
	from := &metav1.ListOptions{ResourceVersion: list.GetResourceVersion()}
	stream, err := w.Client.Watch(ctx, w.Empty, &client.ListOptions{Namespace: w.Namespace, LabelSelector: w.Labels, Raw: from})
	return list, stream, err
}

func (w Watcher) follow(ctx context.Context, list client.ObjectList, stream watch.Interface) error {
	defer stream.Stop()
	err := w.Replace(Items(list))
	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case event := <-stream.ResultChan():
			object, ok := event.Object.(client.Object)
			if !ok { // the stream has ended, or reports an error
				return nil
			}
			err = w.Change(object, event.Type == watch.Deleted || !w.matches(object))
		}
	}
	return err
}
