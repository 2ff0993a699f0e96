// SPDX-License-Identifier: Apache-2.0

package pivot

import (
	"context"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/slipway-project/slipway/internal/management/components"
)

// MissingProviders returns the providers of the source that must be installed in the target.
func MissingProviders(ctx context.Context, source, target client.Client, now time.Time) ([]components.Provider, error) {
	wanted, err := components.List(ctx, source, now)
	if err != nil {
		return nil, err
	}
	present, err := components.List(ctx, target, now)
	if err != nil {
		return nil, err
	}
	return withoutReady(wanted, present), nil
}

// withoutReady keeps a provider that is present but not ready, because its installation may have been interrupted.
func withoutReady(wanted, present []components.Provider) []components.Provider {
	return slices.DeleteFunc(wanted, func(provider components.Provider) bool {
		return provider.Health == components.BuiltInHealth || slices.ContainsFunc(present, func(other components.Provider) bool {
			return other.Name == provider.Name && other.Health == components.Ready
		})
	})
}
