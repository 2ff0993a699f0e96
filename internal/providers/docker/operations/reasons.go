// SPDX-License-Identifier: Apache-2.0

package operations

import (
	"errors"

	"github.com/slipway-project/slipway/internal/providers/docker/containers"
	"github.com/slipway-project/slipway/internal/providers/docker/policy"
	"github.com/slipway-project/slipway/internal/system/reachability"
)

// errorWithReason is an error with a reason for conditions.
type errorWithReason struct {
	reason string
	error
}

func (r errorWithReason) FailureReason() string { return r.reason }

func (r errorWithReason) Unwrap() error { return r.error }

// withReason adds the Reason to errors that the user can fix.
func withReason(err error) error {
	if reason := Reason(err); reason != "" {
		return errorWithReason{reason, err}
	}
	return err
}

// EndpointNotAvailableReason means that the load balancer is not at the cluster's endpoint.
const EndpointNotAvailableReason = "EndpointNotAvailable"

// Reason returns the condition reason of container engine errors that the user can fix; empty for others.
func Reason(err error) string {
	var (
		unavailable *containers.EngineUnavailableError
		other       *containers.EngineMismatchError
		copied      *containers.OwnerConflictError
		silent      *containers.TimeoutError
		image       *containers.MissingImageError
		taken       *containers.NameTakenError
		endpoint    *containers.EndpointTakenError
		limit       *containers.KernelLimitError
		subnet      *containers.SubnetError
		mode        *containers.NetworkIsolationError
		config      *containers.LoadBalancerConfigError
		refused     *policy.NotAllowedError
		unusable    *policy.UnusableError
	)
	switch {
	case errors.As(err, &refused):
		return "NotAllowedByPolicy"
	case errors.As(err, &unusable):
		return "InvalidPolicy"
	case errors.As(err, &unavailable), errors.As(err, &other), errors.As(err, &copied), errors.As(err, &silent), errors.Is(err, containers.ErrRootless),
		errors.Is(err, reachability.ErrUnreachable):
		return "ContainerEngineUnavailable"
	case errors.As(err, &image):
		return "ImageNotAvailable"
	case errors.As(err, &taken):
		return "NameTaken"
	case errors.As(err, &endpoint):
		return EndpointNotAvailableReason
	case errors.As(err, &limit):
		return "KernelLimitReached"
	case errors.As(err, &subnet), errors.As(err, &mode):
		return "NetworkNotAvailable"
	case errors.As(err, &config):
		return "InvalidLoadBalancerConfig"
	default:
		return ""
	}
}
