// SPDX-License-Identifier: Apache-2.0

package moveprobe

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/providers/probe"
)

// ForEarlierRoles returns a client for moves. If its user may not list one of probe.NewerKinds, the controllers confirm that there is nothing to list.
func ForEarlierRoles(c client.Client) client.Client { return &earlierRoles{Client: c} }

type earlierRoles struct {
	client.Client
	mu     sync.Mutex
	unused []string
	asked  time.Time
}

func (c *earlierRoles) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	kind := strings.TrimSuffix(list.GetObjectKind().GroupVersionKind().Kind, "List")
	refused := c.Client.List(ctx, list, options...)
	if !apierrors.IsForbidden(refused) || !slices.ContainsFunc(probe.NewerKinds, func(newer schema.GroupVersionKind) bool { return newer.Kind == kind }) {
		return refused
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.asked) > time.Second { // one answer serves the kinds of one pass
		answers, err := ask(ctx, c.Client, nil)
		if err != nil {
			return fmt.Errorf("%w; add the kind to your role, because the controllers cannot confirm that it is unused: %w", refused, err)
		}
		c.unused, c.asked = strings.Split(answers[probe.UnusedKindsKey], ","), time.Now()
	}
	if !slices.Contains(c.unused, kind) {
		return fmt.Errorf("%w; add the kind to your role, so that no cluster leaves without these objects", refused)
	}
	return nil
}
