// SPDX-License-Identifier: Apache-2.0

package access

import (
	"context"

	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/cloudconfig"
)

// The folder and the unit of an update.
const (
	UpdateFolder = protocol.UpdateFolder
	UpdateUnit   = protocol.UpdateUnit
)

// Updater is the provider's part of an update in place.
type Updater interface {
	// Metadata and Adapt treat a cloud-config as the machine's bootstrap did.
	Metadata() cloudconfig.Metadata
	Adapt([]cloudconfig.Step) []cloudconfig.Step
	// CheckFiles returns an error unless the machine's owner allows files from the variables of a Cluster.
	CheckFiles(ctx context.Context) error
	// HasPrograms reports whether the machine's programs are from this version and node image.
	HasPrograms(version, image string) bool
	// Source identifies the content of the image or bundle, which can be built again under its name; empty if it is not at hand.
	Source(ctx context.Context, version, image string) string
	// Stage fills the folders image and originals in UpdateFolder. It may need several calls.
	Stage(ctx context.Context, staging Staging) (done bool, err error)
	// GetsClients reports whether the cluster's endpoint has yet to stop sending new clients to the machine.
	GetsClients(ctx context.Context) (bool, error)
}

// Staging describes the files that an update needs from the provider.
type Staging struct {
	// Image is empty for the default image of Version, and for hosts.
	Version, Image string
	// Programs asks for the folder image: programs, their configuration and containerd's store, at the paths of a new machine.
	Programs bool
	// Spare puts them into protocol.SpareFolder of a host instead, for a repair.
	Spare bool
	// Written are the paths that the update writes. The folder originals gets each path of Removed that a new machine has.
	Written, Removed []string
}
