// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	helmv1 "github.com/slipway-project/slipway/api/addons/v1alpha1"
	"github.com/slipway-project/slipway/internal/forecast"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/settings"
	"github.com/slipway-project/slipway/internal/operations"
)

// ErrOutdated means that objects have changed since a plan read them.
var ErrOutdated = errors.New("plan again")

func outdated(object string) error {
	return fmt.Errorf("%s has changed meanwhile; %w", object, ErrOutdated)
}

// Proposal is a planned change.
type Proposal struct {
	Forecast forecast.Forecast

	planner Planner
	writes  []Write
	results []forecast.DryRunResult
	basis   *basis
	// fileUsers take files from the written Secrets.
	fileUsers []client.ObjectKey
}

// Changed returns the number of objects that the writes create or change.
func (p *Proposal) Changed() (count int) {
	for _, change := range p.Forecast.Changes {
		if change.Any() {
			count++
		}
	}
	return count
}

// Apply carries out the planned writes, unless the objects have changed. Kubernetes has no transaction of several objects: after
// an interruption, a plan of the same change has the remaining writes.
func (p *Proposal) Apply(ctx context.Context) error {
	if err := p.basis.check(ctx); err != nil {
		return err
	}
	for _, w := range p.writes {
		if _, err := p.unchangedVersion(ctx, w, true); err != nil {
			return err
		}
	}
	var written []string
	for i, w := range p.inOrder() {
		if err := p.write(ctx, w, i == 0); err != nil && i > 0 {
			return fmt.Errorf("wrote only %s: %w", plan.JoinFirst(written, 10, ", "), err)
		} else if err != nil {
			return err
		}
		written = append(written, w.String())
	}
	return nil
}

// inOrder puts new templates first, so that no controller reports them as missing. They need their namespaces. Settings precede the changes
// that they govern, and follow the Secrets that they name.
// Charts are last, so that a new version does not start with the old values of a Secret.
func (p *Proposal) inOrder() []Write {
	rank := func(w Write) int {
		if kind := w.Object.GetKind(); kind == "Namespace" || w.before == nil && isTemplate(kind) {
			return 0
		}
		return cmp.Or(map[string]int{"Secret": 1, settings.Kind.Kind: 2, helmv1.HelmChartProxyKind: 4}[w.Object.GetKind()], 3)
	}
	return slices.SortedStableFunc(slices.Values(p.writes), func(a, b Write) int { return rank(a) - rank(b) })
}

func (p *Proposal) write(ctx context.Context, w Write, first bool) error {
	for attempt := 1; ; attempt++ {
		// Controllers answer the first write, for example with owner references on the other objects.
		resourceVersion, err := p.unchangedVersion(ctx, w, first)
		if err != nil {
			return err
		}
		_, err = p.planner.send(ctx, p.planner.Client, w, resourceVersion)
		switch {
		case err == nil:
			return nil
		case !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err), attempt == operations.MaxWriteAttempts:
			return fmt.Errorf("write %s: %w", w, w.withoutSecrets(err))
		}
	}
}

// unchangedVersion returns the resource version for a write, if the object is as the plan saw it. Its status may differ.
func (p *Proposal) unchangedVersion(ctx context.Context, w Write, withMetadata bool) (string, error) {
	live, err := p.planner.read(ctx, w)
	switch {
	case err != nil:
		return "", err
	case live == nil && w.before == nil:
		return operations.OnlyIfNew, nil
	case live == nil || w.before == nil || versionOf(live) != versionOf(w.before):
		return "", outdated(w.String())
	}
	for _, field := range forecast.Diff(w.before, live).Fields {
		if withMetadata || !strings.HasPrefix(field.Path, "metadata.") {
			return "", outdated(w.String())
		}
	}
	return live.GetResourceVersion(), nil
}
