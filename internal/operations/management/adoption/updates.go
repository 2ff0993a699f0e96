// SPDX-License-Identifier: Apache-2.0

package adoption

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/slipway-project/slipway/internal/model/bootstrap/hardening"
	"github.com/slipway-project/slipway/internal/model/hosts/hostcare"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines/healing"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	volumeops "github.com/slipway-project/slipway/internal/operations/volumes"
)

// Each side records its updates in place in annotations that the other one ignores. An update can begin until the controllers have
// stopped, so both directions check before and after that.

// theirUpdateAnnotations mark a Machine that has its new spec or owner before its node has changed.
var theirUpdateAnnotations = []string{
	"in-place-updates.internal.cluster.x-k8s.io/update-in-progress", "in-place-updates.internal.cluster.x-k8s.io/pending-acknowledge-move",
}

// theirUpdates returns an obstacle for each Machine that Slipway would mistake for an updated one.
func (o Options) theirUpdates(ctx context.Context) (obstacles []string, err error) {
	machines, err := list(ctx, o.Client, machineKind)
	for _, machine := range machines {
		annotations := machine.GetAnnotations()
		if slices.ContainsFunc(theirUpdateAnnotations, func(key string) bool { _, found := annotations[key]; return found }) {
			obstacles = append(obstacles, fmt.Sprintf("%s has an unfinished update in place, which Slipway cannot continue: let Cluster API finish it",
				referenceOf(machine)))
		}
	}
	return obstacles, err
}

// checkOwnUpdates refuses states that Cluster API's managers would misread.
func (o Options) checkOwnUpdates(ctx context.Context) error {
	const unfinished = "%s has an unfinished update in place, which Cluster API cannot continue; wait for it, or pause its Cluster and abandon it with: %s"
	for _, kind := range []schema.GroupVersionKind{machineKind, setKind, deploymentKind, controlPlaneKind} {
		objects, err := list(ctx, o.Client, kind)
		if err != nil {
			return err
		}
		for _, object := range objects {
			switch strategy, _ := inplace.StrategyOf(object); {
			case inplace.RecordOf(object).OutOfService():
				return fmt.Errorf(unfinished, referenceOf(object),
					records.Repair("machine."+kind.Group, object, inplace.RecordAnnotation+"-")+" "+inplace.EndedAnnotation+"=abandoned")
			case hostcare.RecordOf(object).Step != "":
				return fmt.Errorf("Cluster API would replace %s, or leave it cordoned: %s", referenceOf(object), hostcare.RecordOf(object).Message(object))
			case healing.RecordOf(object).Rebuilding():
				return fmt.Errorf("Cluster API cannot continue the repair of %s; wait for its end: %s", referenceOf(object), healing.RecordOf(object).Message())
			case inplace.RolloutOf(object).Mixed:
				return fmt.Errorf(unfinished, referenceOf(object), records.Repair("machineset."+kind.Group, object, inplace.RolloutAnnotation+"-"))
			case kind == machineKind && volumeops.Unguarded(object) != "":
				return fmt.Errorf("Cluster API replaces machines without consent, and %s", volumeops.Unguarded(object))
			case kind == controlPlaneKind && hardening.DependsOnDefaults(object.Object):
				return fmt.Errorf("%s has safe defaults, whose files Cluster API would not give to new machines; %s", referenceOf(object), hardening.LeaveAdvice)
			case strategy == inplace.Only && (kind == deploymentKind || kind == controlPlaneKind):
				return fmt.Errorf("%s allows only updates in place, but Cluster API would replace its Machines after a change; to accept that, set %s",
					referenceOf(object), inplace.HowToChoose(object, inplace.Replace))
			}
		}
	}
	return nil
}
