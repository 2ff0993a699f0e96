// SPDX-License-Identifier: Apache-2.0

package reset

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// useEngine does not call use if no engine answers and the management cluster has used none.
func (p *Plan) useEngine(ctx context.Context, use func(*containers.Client) error) error {
	record, err := datadir.EngineRecordPath(p.Home)
	if err != nil {
		return err
	}
	recordedID := containers.RecordedManagementID(record)
	p.ID = cmp.Or(p.ID, recordedID)
	if p.ID == "" {
		return nil
	}
	options := containers.Options{ManagementID: p.ID, RecordPath: record}
	if options.Claims, options.Place, err = datadir.Claims(p.Home); err != nil {
		return err
	}
	if recordedID == p.ID {
		options.Host = containers.RecordedHost(record)
	}
	engine, err := containers.New(ctx, options)
	if err != nil && options.Host != "" {
		options.Host = "" // DOCKER_HOST may have a new address of the recorded engine
		engine, err = containers.New(ctx, options)
	}
	if errors.As(err, new(*containers.EngineUnavailableError)) && recordedID != p.ID && p.EngineHost == "" {
		// A directory without claims may be older than the record.
		if len(options.Claims) == 0 && slices.ContainsFunc(p.Clusters, func(c Cluster) bool { return c.Kind == dockerClusterKind }) {
			p.unknown = err
		}
		return nil
	}
	if err != nil {
		return err
	}
	defer func() { _ = engine.Close() }()
	return use(engine)
}
