// SPDX-License-Identifier: Apache-2.0

package addons

import (
	"testing"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
)

func TestNewAddressesNeedNoHost(t *testing.T) {
	before := &clusterv1.Cluster{}
	before.Annotations = map[string]string{addons.SelectionAnnotation: addons.LoadBalancer, addons.AddressesAnnotation: "10.0.0.1"}
	report := addons.Report{Request: addons.RequestOf(before), Addons: map[string]addons.Entry{addons.LoadBalancer: {State: addons.Installed}}}
	before.Annotations[addons.ReportAnnotation] = report.Encode()
	after, change := before.DeepCopy(), Change{Enable: true}
	if after.Annotations[addons.AddressesAnnotation] = "10.0.0.2"; change.NeedsImages(before, after) || !change.NeedsImages(before, before) {
		t.Error("only a change of the addresses may skip the images of add-ons that are not ready")
	}
}
