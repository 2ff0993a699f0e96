// SPDX-License-Identifier: Apache-2.0

package classes

import (
	"fmt"
	"slices"
	"strings"
)

// oldVersionKinds are served in v1beta1 too. The other kinds are not, because the API server converts each written object to
// each version for its caches.
var oldVersionKinds = []string{"Cluster", "ClusterClass"}

// oldFields are the places of fields in v1beta1, from the control plane or a group of workers. The test does not use either
// side's conversion, because it compares them.
var oldFields = [][2]string{
	{"/deletion/nodeDrainTimeoutSeconds", "/nodeDrainTimeout"},
	{"/deletion/nodeVolumeDetachTimeoutSeconds", "/nodeVolumeDetachTimeout"},
	{"/deletion/nodeDeletionTimeoutSeconds", "/nodeDeletionTimeout"},
	{"/rollout/strategy", "/strategy"},
	{"/deletion/order", "/strategy/rollingUpdate/deletePolicy"},
	{"/naming", "/namingStrategy"},
	{"/healthCheck/enabled", "/machineHealthCheck/enable"},
	{"/healthCheck/checks/nodeStartupTimeoutSeconds", "/machineHealthCheck/nodeStartupTimeout"},
	{"/healthCheck/checks/unhealthyNodeConditions", "/machineHealthCheck/unhealthyConditions"},
	{"/healthCheck/checks/unhealthyMachineConditions", "/machineHealthCheck/unhealthyMachineConditions"},
	{"/healthCheck/remediation/triggerIf/unhealthyLessThanOrEqualTo", "/machineHealthCheck/maxUnhealthy"},
	{"/healthCheck/remediation/triggerIf/unhealthyInRange", "/machineHealthCheck/unhealthyRange"},
	{"/healthCheck/remediation/templateRef", "/machineHealthCheck/remediationTemplate"},
	{"/healthCheck/remediation/maxInFlight", "/strategy/remediation/maxInFlight"},
	{"/templateRef", "/ref"},
	{"/machineInfrastructure/templateRef", "/machineInfrastructure/ref"},
	{"/bootstrap/templateRef", "/template/bootstrap/ref"},
	{"/infrastructure/templateRef", "/template/infrastructure/ref"},
}

// asWritten returns the objects in the API version that the user writes.
func (in inputs) asWritten() []object {
	if !in.V1Beta1 {
		return in.all()
	}
	in = clone(in)
	for _, p := range in.places("controlPlane") {
		if p.of == "root" {
			continue
		}
		for _, field := range oldFields {
			move(p.object, p.pointer+field[0], p.pointer+field[1])
		}
		for _, list := range []string{"unhealthyConditions", "unhealthyMachineConditions"} {
			for _, condition := range listAt(p.object, p.pointer+"/machineHealthCheck/"+list) {
				move(condition.(object), "/timeoutSeconds", "/timeout")
			}
		}
		if p.in == "class" && p.of != "controlPlane" {
			move(p.object, p.pointer+"/metadata", p.pointer+"/template/metadata")
		}
	}
	move(in.Class, "/spec/infrastructure/templateRef", "/spec/infrastructure/ref")
	move(in.Class, "/spec/infrastructure/naming", "/spec/infrastructureNamingStrategy")
	move(in.Cluster, "/spec/topology/classRef/name", "/spec/topology/class")
	all := in.all()
	for _, o := range all {
		if slices.Contains(oldVersionKinds, textAt(o, "/kind")) {
			o["apiVersion"] = "cluster.x-k8s.io/v1beta1"
		}
	}
	return all
}

// move renames a field, and turns seconds into a duration.
func move(in object, from, to string) {
	value := get(in, from)
	if value == nil {
		return
	}
	if strings.HasSuffix(from, "Seconds") {
		value = fmt.Sprint(value, "s")
	}
	set(in, to, value)
	set(in, from, nil)
}
