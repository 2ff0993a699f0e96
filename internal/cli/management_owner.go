// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"context"
	"errors"

	"github.com/go-logr/logr"

	"github.com/slipway-project/slipway/internal/management/standalone"
	"github.com/slipway-project/slipway/internal/management/standalone/datadir"
	"github.com/slipway-project/slipway/internal/providers/docker/containers"
)

// containerEngineOptions returns the options to connect to the container engine of a data directory.
func containerEngineOptions(home, managementID string) (containers.Options, error) {
	record, err := datadir.EngineRecordPath(home)
	if err != nil {
		return containers.Options{}, err
	}
	claims, place, err := datadir.Claims(home)
	return containers.Options{ManagementID: managementID, RecordPath: record, Claims: claims, Place: place, Logger: logr.Discard()}, err
}

// otherOwner returns an error value if another copy of the data directory, perhaps on another host, owns the
// containers; nil if not, or if no engine answers. The controllers check again before they change anything.
func otherOwner(ctx context.Context, home string) (*containers.OwnerConflictError, error) {
	state, err := standalone.Status(ctx, home)
	if err != nil {
		return nil, err
	}
	options, err := containerEngineOptions(home, state.ManagementClusterID)
	if err != nil || options.ManagementID == "" || containers.RecordedHost(options.RecordPath) == "" {
		return nil, err
	}
	if len(options.Claims) == 0 {
		options.Claims = []string{"none yet"} // like a copy made by an older slipway
	}
	docker, err := containers.New(ctx, options)
	if err != nil {
		return nil, nil // the management cluster also starts without a container engine
	}
	defer func() { _ = docker.Close() }()
	var other *containers.OwnerConflictError
	errors.As(docker.CheckOwner(ctx), &other)
	return other, nil
}
