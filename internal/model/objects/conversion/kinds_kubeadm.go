// SPDX-License-Identifier: Apache-2.0

package conversion

const (
	initHealthCheckTimeout = "initConfiguration.timeouts.controlPlaneComponentHealthCheckSeconds"
	joinHealthCheckTimeout = "joinConfiguration.timeouts.controlPlaneComponentHealthCheckSeconds"
)

func kubeadmConfigSpec() *mapping {
	arguments := byName{value: "value"}
	component := fieldsOf(within("extraArgs", arguments))
	typeMeta := []field{removed("apiVersion", stringSchema, ""), removed("kind", stringSchema, "")}
	node := []field{within("nodeRegistration", fieldsOf(within("kubeletExtraArgs", arguments))), added("timeouts")}
	networking := props{Type: "object", Properties: map[string]props{"dnsDomain": stringSchema, "podSubnet": stringSchema, "serviceSubnet": stringSchema}}
	m := fieldsOf(
		within("clusterConfiguration", fields(typeMeta, []field{
			within("apiServer", component),
			within("controllerManager", component),
			within("scheduler", component),
			within("etcd", fieldsOf(within("local", component))),
			removed("networking", networking, "set spec.clusterNetwork of the Cluster"),
			removed("kubernetesVersion", stringSchema, "set the version of the control plane or the Machine"),
			removed("clusterName", stringSchema, "kubeadm gets the name of the Cluster"),
		})),
		within("initConfiguration", fields(typeMeta, node, []field{within("bootstrapTokens", each{fieldsOf(seconds("ttl", ""))})})),
		within("joinConfiguration", fields(typeMeta, node)),
		converted("clusterConfiguration.apiServer.timeoutForControlPlane", initHealthCheckTimeout, duration{}),
		converted("joinConfiguration.discovery.timeout", "joinConfiguration.timeouts.tlsBootstrapSeconds", duration{}),
		added("ignition.version"),
		removed("useExperimentalRetryJoin", booleanSchema, "kubeadm retries by itself"),
	)
	// The one timeout of v1beta1 applies to the first machine and to all others.
	m.afterToStored = func(_ environment, stored object) {
		if timeout := get(stored, initHealthCheckTimeout); timeout != nil {
			put(stored, joinHealthCheckTimeout, timeout)
		}
	}
	m.afterToOld = func(_ environment, old object) {
		for _, name := range []string{"initConfiguration", "joinConfiguration"} {
			if configuration, ok := old[name].(object); ok && len(configuration) == 0 {
				delete(old, name) // it had timeouts only
			}
		}
	}
	return m
}

func controlPlaneSpec() *mapping {
	return fieldsOf(
		within("kubeadmConfigSpec", kubeadmConfigSpec()),
		within("machineTemplate", fields(deletionTimeouts("", "spec"), []field{
			converted("infrastructureRef", "spec.infrastructureRef", contractReference()),
			moved("readinessGates", "spec.readinessGates"),
			moved("taints", "spec.taints"),
		})),
		moved("machineNamingStrategy", "machineNaming"),
		converted("remediationStrategy", "remediation", fieldsOf(seconds("retryPeriod", ""), seconds("minHealthyPeriod", ""))),
		moved("rolloutAfter", "rollout.after"),
		moved("rolloutBefore", "rollout.before"),
		moved("rolloutStrategy", "rollout.strategy"),
	)
}
