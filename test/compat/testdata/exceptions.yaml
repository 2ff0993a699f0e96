# SPDX-License-Identifier: Apache-2.0
# Breaks that are intended: how their messages begin, and why users are better off with them.

- reason: A mistyped number of machines was worked off in full, until the process ran out of memory. What is stored above a maximum stays editable.
  broken:
  - "machinesets.cluster.x-k8s.io v1beta2.spec.replicas: new rule self <= 10000"
  - "machinedeployments.cluster.x-k8s.io v1beta2.spec.replicas: new rule self <= 10000"
  - "machinedeployments.cluster.x-k8s.io v1beta2.spec.remediation.maxInFlight: new rule type(self) == int ? self <= 10000"
  - "machinedeployments.cluster.x-k8s.io v1beta2.spec.rollout.strategy.rollingUpdate.maxSurge: new rule type(self) == int ? self <= 10000"
  - "machinedeployments.cluster.x-k8s.io v1beta2.spec.rollout.strategy.rollingUpdate.maxUnavailable: new rule type(self) == int ? self <= 10000"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.replicas: new rule self <= 9"

- reason: The same numbers in spec.topology, which no controller acts on.
  broken:
  - "clusters.cluster.x-k8s.io v1beta2.spec.topology.controlPlane.replicas: new m"
  - "clusters.cluster.x-k8s.io v1beta2.spec.topology.workers.machineDeployments[].replicas: new m"
  - "clusters.cluster.x-k8s.io v1beta2.spec.topology.workers.machinePools[].replicas: new m"

- reason: With more days than a certificate is valid, every new machine was due for replacement at once, and so without end.
  broken:
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule self.?rollout.?before.?certificatesExpiryDays"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.rollout.before.certificatesExpiryDays: new maximum 1095"
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec: new rule self.?rollout.?before.?certificatesExpiryDays"
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.rollout.before.certificatesExpiryDays: new maximum 1095"

- reason: A host that is no name and no address was accepted, and the cluster never came up. Which field is wrong is said at once now.
  broken:
  - "clusters.cluster.x-k8s.io v1beta2.spec: new rule !has(self.controlPlaneEndpoint) || "

- reason: kubeadm refuses these networks and settings on the first machine, so no cluster ever worked with them. What is stored stays editable.
  broken:
  - "clusters.cluster.x-k8s.io v1beta2.spec: new rule !has(self.clusterNetwork) || "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.certificatesDir)"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.etcd) || !has(self.kubeadmConfigSpec.clusterConfiguration.etcd.local) || !has(self.kubeadmConfigSpec.clusterConfiguration.etcd.local.dataDir)"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.apiServer)"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.clusterConfiguration) || !has(self.kubeadmConfigSpec.clusterConfiguration.featureGates)"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.initConfiguration) || !has(self.kubeadmConfigSpec.initConfiguration.localAPIEndpoint)"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !has(self.kubeadmConfigSpec) || !has(self.kubeadmConfigSpec.joinConfiguration) || !has(self.kubeadmConfigSpec.joinConfiguration.controlPlane)"

- reason: kubeadm has at most four feature gates, and the API server refuses a rule over a map without a bound.
  broken:
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.clusterConfiguration.featureGates: new maxProperties 100"
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.clusterConfiguration.featureGates: new maxProperties 100"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.clusterConfiguration.featureGates: new maxProperties 100"
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.clusterConfiguration.featureGates: new maxProperties 100"

- reason: After one edited value, kubectl apply --server-side added the flag a second time and was refused, also with --force-conflicts. Now the list belongs to its managers as a whole, and there is a conflict that names them.
  broken:
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.clusterConfiguration.apiServer.extraArgs: list "
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.clusterConfiguration.controllerManager.extraArgs: list "
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.clusterConfiguration.etcd.local.extraArgs: list "
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.clusterConfiguration.scheduler.extraArgs: list "
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.initConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmconfigs.bootstrap.cluster.x-k8s.io v1beta2.spec.joinConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.clusterConfiguration.apiServer.extraArgs: list "
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.clusterConfiguration.controllerManager.extraArgs: list "
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.clusterConfiguration.etcd.local.extraArgs: list "
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.clusterConfiguration.scheduler.extraArgs: list "
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.initConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmconfigtemplates.bootstrap.cluster.x-k8s.io v1beta2.spec.template.spec.joinConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.clusterConfiguration.apiServer.extraArgs: list "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.clusterConfiguration.controllerManager.extraArgs: list "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.clusterConfiguration.etcd.local.extraArgs: list "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.clusterConfiguration.scheduler.extraArgs: list "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.initConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.kubeadmConfigSpec.joinConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.clusterConfiguration.apiServer.extraArgs: list "
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.clusterConfiguration.controllerManager.extraArgs: list "
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.clusterConfiguration.etcd.local.extraArgs: list "
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.clusterConfiguration.scheduler.extraArgs: list "
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.initConfiguration.nodeRegistration.kubeletExtraArgs: list "
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.kubeadmConfigSpec.joinConfiguration.nodeRegistration.kubeletExtraArgs: list "

- reason: Clusters with spec.topology reported that Slipway does not support it. Now they are created from their ClusterClass.
  broken:
  - "reason TopologyNotServed is gone"

- reason: These rules accept more than those that they replace, such as versions without v and an empty backend.
  broken:
  - "clusters.cluster.x-k8s.io v1beta2.spec.topology.version: new rule self.startsWith('v') ?"
  - "machines.cluster.x-k8s.io v1beta2.spec.version: new rule self.startsWith('v') ?"
  - "machinesets.cluster.x-k8s.io v1beta2.spec.template.spec.version: new rule self.startsWith('v') ?"
  - "machinedeployments.cluster.x-k8s.io v1beta2.spec.template.spec.version: new rule self.startsWith('v') ?"
  - "machinepools.cluster.x-k8s.io v1beta2.spec.template.spec.version: new rule self.startsWith('v') ?"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.version: new rule self.startsWith('v') ?"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec: new rule !self.?rollout.?strategy.?rollingUpdate.?maxSurge"
  - "kubeadmcontrolplanes.controlplane.cluster.x-k8s.io v1beta2.spec.rollout.strategy.rollingUpdate.maxSurge: new rule self == 0 || self == 1 ||"
  - "kubeadmcontrolplanetemplates.controlplane.cluster.x-k8s.io v1beta2.spec.template.spec.rollout.strategy.rollingUpdate.maxSurge: new rule self == 0 || self == 1 ||"
  - "devclusters.infrastructure.cluster.x-k8s.io v1beta2.spec.backend: new rule !has(self.docker) || !has(self.inMemory)"
  - "devclustertemplates.infrastructure.cluster.x-k8s.io v1beta2.spec.template.spec.backend: new rule !has(self.docker) || !has(self.inMemory)"
  - "devmachines.infrastructure.cluster.x-k8s.io v1beta2.spec.backend: new rule !has(self.docker) || !has(self.inMemory)"
  - "devmachinetemplates.infrastructure.cluster.x-k8s.io v1beta2.spec.template.spec.backend: new rule !has(self.docker) || !has(self.inMemory)"
  - "devmachines.infrastructure.cluster.x-k8s.io v1beta2.spec.backend: new rule (has(self.docker) && has(self.docker.customImage)"
  - "devmachinetemplates.infrastructure.cluster.x-k8s.io v1beta2.spec.template.spec.backend: new rule (has(self.docker) && has(self.docker.customImage)"

- reason: Such a health check never checked a Machine, such a drain rule blocked drains, and no host can use such an address. What is stored stays editable.
  broken:
  - "machinehealthchecks.cluster.x-k8s.io v1beta2.spec: new rule !has(self.selector.matchLabels) || !('cluster.x-k8s.io/cluster-name'"
  - "ipaddresses.ipam.cluster.x-k8s.io v1beta2.spec: new rule self.prefix <= 32"
  - "machinedrainrules.cluster.x-k8s.io v1beta2.spec.machines[].selector.matchExpressions[].values[]: pattern was"
  - "machinedrainrules.cluster.x-k8s.io v1beta2.spec.machines[].clusterSelector.matchExpressions[].values[]: pattern was"
  - "machinedrainrules.cluster.x-k8s.io v1beta2.spec.pods[].selector.matchExpressions[].values[]: pattern was"
  - "machinedrainrules.cluster.x-k8s.io v1beta2.spec.pods[].namespaceSelector.matchExpressions[].values[]: pattern was"

- reason: These rules accept all changes that self == oldSelf accepted, and also the removal of the labels that Cluster API's webhooks add.
  broken:
  - "machinedeployments.cluster.x-k8s.io v1beta2.spec.selector: new rule self == oldSelf || "
  - "machinesets.cluster.x-k8s.io v1beta2.spec.selector: new rule self == oldSelf || "

- reason: The rule applies only to an object with the field site, which these versions lack.
  broken:
  - "hostclusters.infrastructure.slipway.dev v1alpha1: new rule !has(oldSelf.status) || !has(oldSelf.status.initialization) || !has(oldSelf.spec.site) || "

- reason: These rules refuse only objects with maxFreezeSeconds, timeZone or freeze, or with the actions Drill and Prune, which these versions lack.
  broken:
  - "volumepolicies.storage.slipway.dev v1alpha1.spec.backups.claims[]: new rule !has(self.maxFreezeSeconds) || has(self.consistency) && self.consistency == 'Freeze'"
  - "volumepolicies.storage.slipway.dev v1alpha1.spec.backups.schedule: new rule has(self.at) || !has(self.timeZone)"
  - "volumetasks.storage.slipway.dev v1alpha1.spec: new rule (!has(self.backup) || self.action == 'Backup') && (!has(self.restore) || self.action == 'Restore') && (!has(self.toMachine) || self.action in ['Move', 'Restore'])"
  - "volumetasks.storage.slipway.dev v1alpha1.spec.backup: new rule !has(self.stop) || !self.stop || !has(self.freeze) || !self.freeze"

- reason: For objects without nodeAddresses, which these versions lack, the first rule equals the earlier one, and the second always holds.
  broken:
  - "clustersettings.config.slipway.dev v1alpha1.spec: new rule !has(self.loadBalancer) || has(self.loadBalancer.nodeAddresses) && "
  - "clustersettings.config.slipway.dev v1alpha1.spec.loadBalancer: new rule !has(self.nodeAddresses) || !self.nodeAddresses || !has(self.addresses)"
