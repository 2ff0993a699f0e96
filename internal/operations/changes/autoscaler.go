// SPDX-License-Identifier: Apache-2.0

package changes

import (
	"fmt"
	"strconv"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/topology"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
)

// CheckAutoscaler fails if an autoscaler does not allow a number of machines. The warnings also apply if the caller overrides that.
func CheckAutoscaler(group clustertree.Object, number int) (warnings []string, err error) {
	annotations := group.GetAnnotations()
	if manager, managed := annotations[clusterv1.ReplicasManagedByAnnotation]; managed && manager != "false" {
		return nil, fmt.Errorf("the provider's autoscaler sets the number of %s (annotation %s); change it there", group, clusterv1.ReplicasManagedByAnnotation)
	}
	low, errLow := strconv.Atoi(annotations[clusterv1.AutoscalerMinSizeAnnotation])
	high, errHigh := strconv.Atoi(annotations[clusterv1.AutoscalerMaxSizeAnnotation])
	if errLow != nil || errHigh != nil {
		return nil, nil
	}
	limits := fmt.Sprintf("the cluster autoscaler keeps %s between %d and %d machines", group, low, high)
	if number < low || number > high {
		err = fmt.Errorf("%s; change the annotations %s and %s", limits, clusterv1.AutoscalerMinSizeAnnotation, clusterv1.AutoscalerMaxSizeAnnotation)
	}
	return []string{limits + ", and may change the number again"}, err
}

// scaleObject sets a number that the topology does not state.
func (e *editor) scaleObject(object clustertree.Object, number int) error {
	warnings, err := CheckAutoscaler(object, number)
	for _, warning := range warnings {
		e.notes = append(e.notes, "Note that "+warning+".")
	}
	e.patch(object, map[string]any{"spec": map[string]any{"replicas": int64(number)}})
	return err
}

// autoscaled returns the object of a group of the topology if an autoscaler sets its number. A number in the topology would end that.
func (e *editor) autoscaled(group Group) (object clustertree.Object, found bool) {
	for _, workers := range e.tree.MachineDeployments {
		if name, ok := strings.CutPrefix(group.ID, "machineDeployments/"); ok && topology.GroupOf(&workers) == topology.DeploymentGroup(name) {
			object, found = clustertree.OfMachineDeployment(workers), true
		}
	}
	for _, workers := range e.tree.MachinePools {
		if name, ok := strings.CutPrefix(group.ID, "machinePools/"); ok && topology.GroupOf(&workers) == topology.PoolGroup(name) {
			object, found = clustertree.OfMachinePool(workers), true
		}
	}
	if !found || group.Replicas != nil {
		return object, false
	}
	warnings, err := CheckAutoscaler(object, 0)
	return object, err != nil || len(warnings) > 0
}
