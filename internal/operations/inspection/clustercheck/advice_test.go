// SPDX-License-Identifier: Apache-2.0

package clustercheck

import (
	"strings"
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/objects/effective"
	"github.com/slipway-project/slipway/internal/model/settings"
)

func TestAdviceKeepsTheSelectedAddons(t *testing.T) {
	record := settings.Values{effective.Addons: {Text: addons.Storage, Source: "ClusterSettings/all"}}
	r := run{cluster: record.On(&clusterv1.Cluster{})}
	if got := r.howToSelect(addons.Metrics); !strings.HasPrefix(got, " addons: [storage, metrics] in ClusterSettings/all") {
		t.Errorf("got %q", got)
	}
}
