// SPDX-License-Identifier: Apache-2.0

package containers

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/moby/moby/client"
)

// Labels of the owner volume. This empty volume records which copy of the management cluster's data owns the objects
// in the engine. It has none of the labels of machines and load balancers, so that it is not mistaken for one of
// their volumes.
const (
	// LabelOwnerOf holds the ID of the management cluster.
	LabelOwnerOf = "slipway.dev/owner-of"
	// LabelClaim holds the owner's claim, which distinguishes copies of the management cluster's data.
	LabelClaim = "slipway.dev/claim"
	// LabelPlace holds the owner's location for users.
	LabelPlace = "slipway.dev/place"
)

// ownerCacheDuration is how long an ownership check stays valid.
const ownerCacheDuration = 5 * time.Second

// OwnerConflictError reports that the containers belong to another copy of the management cluster's data. This copy
// must not delete containers that it does not know: they may be the other copy's nodes.
type OwnerConflictError struct {
	Place string // host and directory of the other copy
	Claim string
}

func (e *OwnerConflictError) Error() string {
	return fmt.Sprintf("the containers of this management cluster belong to another copy of its data, %s: stop this copy with `slipway down` and use the other one; to switch to this copy permanently: slipway up --take-over", e.Place)
}

func (c *Client) ownerVolumeName() string { return c.NetworkName() + "-owner" }

// dataOwner is the copy of the data that owns the containers; zero if there is none.
type dataOwner struct{ claim, place string }

func (o dataOwner) conflict() error { return &OwnerConflictError{Place: o.place, Claim: o.claim} }

// readOwner reads the owner volume.
func (c *Client) readOwner(ctx context.Context) (dataOwner, error) {
	result, err := c.api.VolumeInspect(ctx, c.ownerVolumeName(), client.VolumeInspectOptions{})
	if isNotFound(err) {
		return dataOwner{}, nil
	}
	if err != nil {
		return dataOwner{}, fmt.Errorf("read which copy of the data owns the containers: %w", withHint(err))
	}
	labels := result.Volume.Labels
	if labels[LabelOwnerOf] != c.managementID || labels[LabelClaim] == "" {
		return dataOwner{}, &NameTakenError{Kind: "volume", Name: c.ownerVolumeName(), For: "management cluster " + c.managementID, Owner: "a volume that slipway did not make"}
	}
	return dataOwner{claim: labels[LabelClaim], place: labels[LabelPlace]}, nil
}

// CheckOwner returns *OwnerConflictError if the containers belong to another copy of the data that this one does not
// replace. It changes nothing.
func (c *Client) CheckOwner(ctx context.Context) error {
	return c.callEngine(ctx, c.timeouts.read, func(context.Context) error { return nil }) // calls verifyOwner
}

// currentClaim identifies the copy of the data that this client works for.
func (c *Client) currentClaim() string { return c.claims[len(c.claims)-1] }

// verifyOwner returns *OwnerConflictError once another copy of the data has taken over, which can happen on another
// host while this process runs.
func (c *Client) verifyOwner(ctx context.Context) error {
	if len(c.claims) == 0 || time.Since(time.Unix(0, c.ownerCheckedAt.Load())) < ownerCacheDuration {
		return nil
	}
	owner, err := c.readOwner(ctx)
	if err != nil {
		return err
	}
	if owner.claim != "" && !slices.Contains(c.claims, owner.claim) {
		return owner.conflict()
	}
	c.ownerCheckedAt.Store(time.Now().UnixNano())
	return nil
}

// claimOwnership records this copy of the data as the owner and replaces an owner in Options.Claims.
func (c *Client) claimOwnership(ctx context.Context) error {
	if len(c.claims) == 0 {
		return nil
	}
	owner, err := c.readOwner(ctx)
	if err != nil || owner.claim == c.currentClaim() {
		return err
	}
	if owner.claim != "" {
		if !slices.Contains(c.claims, owner.claim) {
			return owner.conflict()
		}
		if err := c.removeVolume(ctx, c.ownerVolumeName()); err != nil {
			return err
		}
	}
	labels := map[string]string{LabelOwnerOf: c.managementID, LabelClaim: c.currentClaim(), LabelPlace: c.place}
	// If the volume exists, Docker keeps it and Podman returns a conflict.
	if _, err := c.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: c.ownerVolumeName(), Labels: labels}); err != nil && !isConflict(err) {
		return fmt.Errorf("record which copy of the data owns the containers: %w", err)
	}
	// Another copy may have been faster.
	if owner, err = c.readOwner(ctx); err != nil || owner.claim == c.currentClaim() {
		return err
	}
	return owner.conflict()
}

// releaseOwnership deletes the owner volume, together with the last object of the management cluster.
func (c *Client) releaseOwnership(ctx context.Context) error {
	if len(c.claims) == 0 {
		return nil
	}
	c.ownerCheckedAt.Store(0)
	return c.removeVolume(ctx, c.ownerVolumeName())
}
