// SPDX-License-Identifier: Apache-2.0

package sources

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/Masterminds/semver/v3"
	"oras.land/oras-go/v2/errdef"
	"oras.land/oras-go/v2/registry/remote/errcode"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

var errNoChart = notFound("the repository has no chart of this name")

func notFound(format string, values ...any) error {
	return &helm.Error{Reason: helm.ReasonChartNotFound, Message: fmt.Sprintf(format, values...)}
}

// reasonOf separates an answer that no other route or login would change.
func reasonOf(err error) string {
	response, answered := errors.AsType[*errcode.ErrorResponse](err)
	notOnServer := answered && response.StatusCode == http.StatusNotFound
	if helm.WithReason("", err).Reason == helm.ReasonChartNotFound || errors.Is(err, errdef.ErrNotFound) || notOnServer {
		return helm.ReasonChartNotFound
	}
	return helm.ReasonChartUnavailable
}

// selectVersion returns the position of the wanted version, or else of the newest in that range.
func selectVersion(versions []string, wanted string) (int, error) {
	if i := slices.Index(versions, wanted); i >= 0 && wanted != "" {
		return i, nil
	}
	constraint, err := semver.NewConstraint(cmp.Or(wanted, "*"))
	if err != nil {
		return 0, notFound("%q is neither a version such as 1.2.3 nor a range such as ~1.2", wanted)
	}
	var best, newest *semver.Version
	position := 0
	for i, text := range versions {
		version, err := semver.NewVersion(text)
		if err != nil || len(text) > maxName {
			continue
		}
		if newest == nil || version.GreaterThan(newest) {
			newest = version
		}
		if constraint.Check(version) && (best == nil || version.GreaterThan(best)) {
			best, position = version, i
		}
	}
	switch {
	case newest == nil:
		return 0, errNoChart
	case best == nil:
		return 0, notFound("no version matches %q; the newest is %s", cmp.Or(wanted, "*"), newest.Original())
	}
	return position, nil
}
