// SPDX-License-Identifier: Apache-2.0

package api_test

import (
	"slices"
	"strings"
)

const (
	externalEtcd      = `spec.kubeadmConfigSpec.clusterConfiguration.etcd={external: {endpoints: ["https://e:2379"], caFile: /c, certFile: /d, keyFile: /e}}`
	controlPlaneTaint = "[{key: node-role.kubernetes.io/control-plane, effect: NoSchedule, propagation: Always}]"
)

// webhookRules lists what the validating and defaulting webhooks of Cluster API v1.14 do, except for classes and topologies, with
// the counterpart of each. docs/concepts/validation.md has the deliberate differences.
func webhookRules() []webhookRule {
	rules := slices.Concat(coreRules, controlPlaneRules, otherRules)
	for kind, spec := range map[string]string{
		"Machine": "spec", "MachineSet": "spec.template.spec", "MachineDeployment": "spec.template.spec", "MachinePool": "spec.template.spec",
	} {
		rules = append(rules, machineSpecRules(kind, spec)...)
	}
	for kind, spec := range map[string]string{
		"Machine": "spec", "MachineSet": "spec.template.spec", "MachineDeployment": "spec.template.spec",
		"KubeadmControlPlane": "spec.machineTemplate.spec", "KubeadmControlPlaneTemplate": "spec.template.spec.machineTemplate.spec",
	} {
		rules = append(rules, taintRules(kind, spec)...)
	}
	for kind, spec := range map[string]string{
		"KubeadmConfig": "spec", "KubeadmConfigTemplate": "spec.template.spec",
		"KubeadmControlPlane": "spec.kubeadmConfigSpec", "KubeadmControlPlaneTemplate": "spec.template.spec.kubeadmConfigSpec",
	} {
		rules = append(rules, configRules(kind, spec)...)
	}
	for _, kind := range []string{"MachineSet", "MachineDeployment", "MachinePool"} {
		rules = append(rules, workerRules(kind)...)
	}
	for _, kind := range []string{"DevClusterTemplate", "DevMachineTemplate"} {
		rules = append(rules, all("labels and annotations of the template are valid", metadataCases(kind, "spec.template.metadata", ""))...)
	}
	return append(rules, sharedRules()...)
}

func machineSpecRules(kind, spec string) []webhookRule {
	return []webhookRule{
		inCRD("bootstrap has configRef or dataSecretName", rejected(kind, "give bootstrap.configRef, or bootstrap.dataSecretName", spec+".bootstrap={}")),
		inCRD("the version is semantic", rejected(kind, "such as v1.37.1", spec+".version=v1.37")),
		inCRD("the version is semantic", rejected(kind, "such as v1.37.1", spec+".version=vv1.37.1")),
		inCRD("a version gets its v", accepted(kind, spec+".version=1.37.1")).testedBy("internal/forecast/versions_test.go", "func TestVersionsWithoutPrefix"),
		inCRD("clusterName is immutable", rejected(kind, "clusterName cannot be changed", "spec.clusterName=b", spec+".clusterName=b").onUpdate()),
		inCRD("nodeDeletionTimeoutSeconds is 10", accepted(kind)).stores(spec + ".deletion={nodeDeletionTimeoutSeconds: 10}"),
	}
}

func taintRules(kind, spec string) []webhookRule {
	taint := func(name, key, want string) webhookRule {
		return inCRD(name, rejected(kind, want, spec+".taints=[{key: "+key+", effect: NoSchedule, propagation: Always}]"))
	}
	const reserved, byControllers = "taints of controllers are reserved", "are set by controllers"
	return []webhookRule{
		taint(reserved, "node.cluster.x-k8s.io/uninitialized", byControllers), taint(reserved, "node.cluster.x-k8s.io/outdated-revision", byControllers),
		taint(reserved, "node.kubernetes.io/not-ready", byControllers), taint(reserved, "node.cloudprovider.kubernetes.io/shutdown", byControllers),
		taint("out-of-service is not reserved", "node.kubernetes.io/out-of-service", ""),
		taint("the taint of masters is obsolete", "node-role.kubernetes.io/master", "choose another key"),
		taint("the key of a taint is that of a label", "example.com/"+strings.Repeat("a", 64), "use at most 253 characters before its"),
	}
}

func configRules(kind, spec string) []webhookRule {
	refused := func(name, want, set string) webhookRule { return inCRD(name, rejected(kind, want, spec+"."+set)) }
	const secret = "{secret: {name: s, key: k}}"
	return append(all("Ignition supports a part of the fields", ignitionCases(kind, spec)),
		refused("a file has one source", "content and contentFrom exclude each other", "files=[{path: /a, content: a, contentFrom: "+secret+"}]"),
		refused("the Secret of a file has a name", "Required value", "files=[{path: /a, contentFrom: {secret: {key: k}}}]"),
		refused("the Secret of a file has a key", "Required value", "files=[{path: /a, contentFrom: {secret: {name: s}}}]"),
		refused("paths of files are unique", "two files have the same path", "files=[{path: /a, content: a}, {path: /a, content: b}]"),
		refused("a password has one source", "passwd and passwdFrom exclude each other", "users=[{name: u, passwd: x, passwdFrom: "+secret+"}]"),
		refused("the Secret of a password has a name", "Required value", "users=[{name: u, passwdFrom: {secret: {key: k}}}]"),
		refused("the Secret of a password has a key", "Required value", "users=[{name: u, passwdFrom: {secret: {name: s}}}]"),
		refused("ignition needs its format", "set format to ignition", "ignition={containerLinuxConfig: {strict: true}}"),
		refused("partitions fit their disk", "take more than the whole disk", "diskSetup={partitions: [{device: /dev/sdb, diskLayout: [{percentage: 60}, {percentage: 41}]}]}"),
		refused("a kubeconfig has one way to authenticate", "has either authProvider or exec",
			"joinConfiguration={discovery: {file: {kubeConfigPath: /k, kubeConfig: {user: {authProvider: {name: a}, exec: {command: b}}}}}}"),
	)
}

func workerRules(kind string) []webhookRule {
	const skip, unknownCheck = "machineset.cluster.x-k8s.io/skip-preflight-checks", "names an unknown check"
	const bound = "cluster.x-k8s.io/cluster-api-autoscaler-node-group-"
	annotated := func(name, value string) ruleCase {
		return accepted(kind, "metadata.annotations={"+name+": '"+value+"'}")
	}
	return []webhookRule{
		inCRD("the template has the same clusterName", rejected(kind, "the same as clusterName", "spec.template.spec.clusterName=b")),
		inCRD("workers lack the taint of control planes", rejected(kind, "is for machines of the control plane", "spec.template.spec.taints="+controlPlaneTaint)),
		inCRD("replicas is 1", accepted(kind)).stores("spec.replicas=1"),
		inController("replicas follows the autoscaler's bounds", kind, "internal/model/machines/autoscaler_test.go", "func TestAutoscalerReplicas"),
		inCRD("the autoscaler's bounds are numbers", annotated(bound+"min-size", "one")).warns("min-size is no number"),
		inCRD("the autoscaler's bounds are numbers", annotated(bound+"max-size", "2.5")).warns("max-size is no number"),
		inCRD("the autoscaler's bounds are numbers", annotated(bound+"max-size", "25")),
		inCRD("skipped checks exist", annotated(skip, "KubeadmVersionSkew,all")).warns(unknownCheck),
		inCRD("skipped checks exist", annotated(skip, "all").onUpdate()).warns(unknownCheck),
		inCRD("skipped checks exist", annotated(skip, "KubeadmVersionSkew, ControlPlaneIsStable")),
		inCRD("skipped checks exist", accepted(kind, "spec.replicas=2").onUpdate(annotated(skip, "all").set...)),
	}
}

// sharedRules are tested in all their forms.
func sharedRules() []webhookRule {
	const validSelector, validMetadata, validNames = "the selector is valid", "labels and annotations of the template are valid", "the naming template gives valid names"
	var rules []webhookRule
	for _, kind := range []string{"MachineSet", "MachineDeployment"} {
		rules = slices.Concat(rules, all(validSelector, invalidSelectorCases(kind, "selector")), all("the selector matches the template", selectorMatchCases(kind)),
			all(validNames, machineNamingCases(kind, "spec")), all(validMetadata, metadataCases(kind, "spec.template.metadata", "pool: a, ")))
	}
	for _, kind := range []string{"MachinePool", "KubeadmControlPlaneTemplate", "KubeadmConfigTemplate", "DockerMachineTemplate", "DockerClusterTemplate"} {
		rules = append(rules, all(validMetadata, metadataCases(kind, "spec.template.metadata", ""))...)
	}
	for kind, spec := range map[string]string{"KubeadmControlPlane": "spec", "KubeadmControlPlaneTemplate": "spec.template.spec"} {
		rules = slices.Concat(rules, all(validMetadata, metadataCases(kind, spec+".machineTemplate.metadata", "")), all(validNames, machineNamingCases(kind, spec)),
			all("lifetimes of certificates, timeouts and the tag of CoreDNS fit", controlPlaneCases(kind, spec)))
	}
	return slices.Concat(rules, all(validSelector, invalidSelectorCases("ClusterResourceSet", "clusterSelector")),
		all(validSelector, invalidSelectorCases("MachineHealthCheck", "selector")), all("the selectors are valid", drainRuleSelectorCases()))
}

var coreRules = []webhookRule{
	inCRD("the name is the value of a label", rejected("Cluster", "choose one of at most 63 characters", "metadata.name="+strings.Repeat("a", 64))),
	inCRD("it refers to something", rejected("Cluster", "a Cluster needs at least one of infrastructureRef, controlPlaneRef and topology", "spec.infrastructureRef=", "spec.controlPlaneRef=")),
	inCRD("controlPlaneRef stays", rejected("Cluster", "controlPlaneRef cannot be removed", "spec.controlPlaneRef=").onUpdate()),
	inCRD("infrastructureRef stays", rejected("Cluster", "infrastructureRef cannot be removed", "spec.infrastructureRef=").onUpdate()),
	inCRD("topology stays", rejected("Cluster", "topology cannot be removed", "spec.topology=").onUpdate("spec.topology={classRef: {name: c}, version: v1.37.1}")),
	inCRD("networks are in CIDR notation", rejected("Cluster", "not a network in CIDR notation", "spec.clusterNetwork.pods.cidrBlocks=[10.244.0.0]")),
	inCRD("networks are in CIDR notation", rejected("Cluster", "not a network in CIDR notation", "spec.clusterNetwork.services.cidrBlocks=[10.300.0.0/16]")),
	inCRD("networks are in CIDR notation", accepted("Cluster", "spec.clusterNetwork.pods.cidrBlocks=[10.244.0.1/16]")),
	inCRD("a version gets its v", accepted("Cluster", "spec.topology={classRef: {name: c}, version: 1.34.8}")),

	inCRD("workers lack the taint of control planes", accepted("Machine", "spec.taints="+controlPlaneTaint)).warns("this Machine is a worker"),
	inCRD("workers lack the taint of control planes", accepted("Machine", "spec.taints="+controlPlaneTaint, "metadata.labels={cluster.x-k8s.io/control-plane: ''}")),
	inController("it gets the label of its cluster", "Machine", "internal/controllers/machine/plan.go", "apply.Object.SetLabels"),
	inController("it gets the label of its cluster", "MachineSet", "internal/controllers/machineset/plan.go", "adopt.Object.SetLabels"),
	inController("it gets the label of its cluster", "MachineDeployment", "internal/controllers/machinedeployment/plan.go", "adopt.Object.SetLabels"),
	inController("it gets the label of its cluster", "MachinePool", "internal/controllers/machinepool/plan.go", "apply.Object.SetLabels"),
	inController("it gets the label of its cluster", "MachineHealthCheck", "internal/controllers/machinehealthcheck/plan.go", "adopt.Object.SetLabels"),

	inCRD("an empty selector gets labels", accepted("MachineSet", "spec.selector={}", "spec.template.metadata=")),
	inCRD("an empty selector gets labels", accepted("MachineDeployment", "spec.selector={matchLabels: null}", "spec.template.metadata=")),
	inCRD("an empty selector gets labels", accepted("MachineDeployment", "spec.selector={matchLabels: {}}",
		"metadata.annotations={cluster.x-k8s.io/cluster-api-autoscaler-node-group-max-size: '3'}")).warns("the autoscaler counts all Machines"),
	inCRD("the naming template has random", rejected("MachineSet", "use {{ .random }} in the template", "spec.machineNaming={template: worker}")),
	inCRD("the naming template has random", rejected("MachineDeployment", "use {{ .random }} in the template", "spec.machineNaming={template: worker}")),
	inController("the naming template can be evaluated", "MachineSet", "internal/controllers/machineset/testdata/invalid_naming.txtar", "outcome: Blocked InvalidMachineNaming"),
	inCRD("the name is the value of a label", rejected("MachineDeployment", "choose one of at most 63 characters", "metadata.name="+strings.Repeat("a", 64))),
	inCRD("rollouts surge by 1", accepted("MachineDeployment")).stores("spec.rollout={strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}"),
	inCRD("limits are numbers or percentages", rejected("MachineDeployment", "give maxSurge as a number", "spec.rollout={strategy: {rollingUpdate: {maxSurge: many}}}")),
	inCRD("limits are numbers or percentages", rejected("MachineDeployment", "give maxUnavailable as a number", "spec.rollout={strategy: {rollingUpdate: {maxUnavailable: few}}}")),
	inCRD("limits are numbers or percentages", rejected("MachineDeployment", "give maxInFlight as a number", "spec.remediation={maxInFlight: some}")),
	inCRD("one limit is above 0", rejected("MachineDeployment", "no Machine could ever be replaced", "spec.rollout={strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 0}}}")),

	inCRD("the selector is not empty", rejected("MachineHealthCheck", "an empty selector would pick every Machine", "spec.selector={}")),
	inCRD("the selector names no other cluster", rejected("MachineHealthCheck", "the selector names another cluster", "spec.selector={matchLabels: {cluster.x-k8s.io/cluster-name: other}}")),
	inCRD("the selector names no other cluster", accepted("MachineHealthCheck", "spec.selector={matchLabels: {cluster.x-k8s.io/cluster-name: base}}")),
	inCRD("clusterName is immutable", rejected("MachineHealthCheck", "clusterName cannot be changed", "spec.clusterName=other").onUpdate()),
	inCRD("Nodes have 10 minutes to start", accepted("MachineHealthCheck")).stores("spec.checks.nodeStartupTimeoutSeconds=600"),
	inCRD("Nodes have at least 30 seconds", rejected("MachineHealthCheck", "set nodeStartupTimeoutSeconds to 30 or more", "spec.checks.nodeStartupTimeoutSeconds=29")),
	inCRD("the limit is a number or a percentage", rejected("MachineHealthCheck", "a percentage such as 40%", "spec.remediation.triggerIf={unhealthyLessThanOrEqualTo: some}")),

	inCRD("only Drain has an order", rejected("MachineDrainRule", "only pods that are evicted have an order", "spec.drain={behavior: Skip, order: 1}")),
	inCRD("only Drain has an order", rejected("MachineDrainRule", "only pods that are evicted have an order", "spec.drain={behavior: WaitCompleted, order: 0}")),
}

var controlPlaneRules = []webhookRule{
	inCRD("replicas is 1", accepted("KubeadmControlPlane", "spec.replicas=")).stores("spec.replicas=1"),
	inCRD("replicas is above 0", rejected("KubeadmControlPlane", "needs at least one machine", "spec.replicas=0")),
	inCRD("replicas is odd with stacked etcd", rejected("KubeadmControlPlane", "replicas has to be odd", "spec.replicas=2")),
	inCRD("replicas is odd with stacked etcd", accepted("KubeadmControlPlane", "spec.replicas=2", externalEtcd)),
	inController("the same holds for the scale", "KubeadmControlPlane", "test/api/crds_test.go", `{"KubeadmControlPlane", 2, "replicas has to be odd"}`),
	inCRD("the version is semantic", rejected("KubeadmControlPlane", "such as v1.37.1", "spec.version=1.36.x")),
	inCRD("a version gets its v", accepted("KubeadmControlPlane", "spec.version=1.36.3")).
		testedBy("internal/forecast/versions_test.go", "func TestVersionsWithoutPrefix"),
	inController("no minor version is skipped", "KubeadmControlPlane", "test/api/crds_test.go", `"v1.38.0", skippedMinorError`),
	inCRD("the infrastructure has a kind", rejected("KubeadmControlPlane", "spec.machineTemplate.", "spec.machineTemplate.spec.infrastructureRef.kind=")),
	inCRD("rollouts surge by 1", accepted("KubeadmControlPlane")).stores("spec.rollout={strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1}}}"),
	inCRD("the strategy is RollingUpdate", rejected("KubeadmControlPlane", "Unsupported value", "spec.rollout={strategy: {type: OnDelete}}")),
	inCRD("maxSurge is 0 or 1", rejected("KubeadmControlPlane", "maxSurge of a control plane is 0 or 1", "spec.rollout={strategy: {rollingUpdate: {maxSurge: 2}}}")),
	inCRD("maxSurge is 0 or 1", rejected("KubeadmControlPlaneTemplate", "maxSurge of a control plane is 0 or 1", "spec.template.spec.rollout={strategy: {rollingUpdate: {maxSurge: 2}}}")),
	inCRD("maxSurge can be text", accepted("KubeadmControlPlane", "spec.rollout={strategy: {rollingUpdate: {maxSurge: '1'}}}")),
	inCRD("no surge needs 3 replicas", rejected("KubeadmControlPlane", "needs at least 3 replicas", "spec.replicas=1", "spec.rollout={strategy: {rollingUpdate: {maxSurge: 0}}}")),
	inCRD("no surge needs 3 replicas", rejected("KubeadmControlPlane", "needs at least 3 replicas", "spec.replicas=1", "spec.rollout={strategy: {rollingUpdate: {maxSurge: '0'}}}")),
	inCRD("the naming template has random", rejected("KubeadmControlPlane", "use {{ .random }} in the template", "spec.machineNaming={template: cp}")),
	inController("the naming template can be evaluated", "KubeadmControlPlane", "internal/controllers/kubeadmcontrolplane/testdata/bad_naming.txtar", "outcome: Blocked InvalidMachineNaming"),
	inCRD("tags of images are valid", rejected("KubeadmControlPlane", "not a tag of an image", `spec.kubeadmConfigSpec.clusterConfiguration.dns={imageTag: "v1 14"}`)),
	inCRD("tags of images are valid", rejected("KubeadmControlPlane", "not a tag of an image", `spec.kubeadmConfigSpec.clusterConfiguration.etcd.local.imageTag=3.6+1`)),
	inController("the Corefile can be migrated", "KubeadmControlPlane", "internal/controllers/kubeadmcontrolplane/testdata/addons/coredns_downgrade.txtar", "outcome: Blocked CoreDNSDowngrade"),
	inCRD("etcd is local or external", rejected("KubeadmControlPlane", "etcd is either local or external", `spec.kubeadmConfigSpec.clusterConfiguration.etcd.external={endpoints: ["https://e:2379"], caFile: /c, certFile: /d, keyFile: /e}`)),
	inCRD("etcd stays where it is", rejected("KubeadmControlPlane", "etcd cannot be moved", externalEtcd).onUpdate()),
	inCRD("some fields are immutable", rejected("KubeadmControlPlane", "clusterConfiguration.certificatesDir cannot be changed", "spec.kubeadmConfigSpec.clusterConfiguration.certificatesDir=/pki").onUpdate()),
	inCRD("some fields are immutable", rejected("KubeadmControlPlane", "caCertificateValidityPeriodDays cannot be changed", "spec.kubeadmConfigSpec.clusterConfiguration.caCertificateValidityPeriodDays=100").onUpdate()),
	inCRD("some fields are immutable", rejected("KubeadmControlPlane", "controlPlaneEndpoint cannot be changed", "spec.kubeadmConfigSpec.clusterConfiguration.controlPlaneEndpoint=a:6443").onUpdate()),
	inCRD("the template is immutable", rejected("KubeadmControlPlaneTemplate", "spec.template.spec cannot be changed", `spec.template.spec.kubeadmConfigSpec.preKubeadmCommands=["false"]`).onUpdate()),
}

var otherRules = []webhookRule{
	inCRD("the strategy is ApplyOnce", accepted("ClusterResourceSet")).stores("spec.strategy=ApplyOnce"),
	inCRD("the strategy is immutable", rejected("ClusterResourceSet", "strategy cannot be changed", "spec.strategy=Reconcile").onUpdate()),
	inCRD("the selector is not empty", rejected("ClusterResourceSet", "an empty clusterSelector would pick no Cluster", "spec.clusterSelector={}")),
	inCRD("the selector is immutable", rejected("ClusterResourceSet", "clusterSelector cannot be changed", "spec.clusterSelector.matchLabels={cni: other}").onUpdate()),
	inCRD("clusterName is immutable", rejected("ClusterResourceSetBinding", "clusterName cannot be changed", "spec.clusterName=b").onUpdate()),

	inCRD("the address is one", rejected("IPAddress", "must be an IP address", "spec.address=10.0.0.256")),
	inCRD("the gateway is an address", rejected("IPAddress", "must be an IP address", "spec.gateway=router")),
	inCRD("the prefix fits the address", rejected("IPAddress", "greater than or equal to 0", "spec.prefix=-1")),
	inCRD("the prefix fits the address", rejected("IPAddress", "an IPv4 address has 32 bits", "spec.prefix=33")),
	inCRD("the prefix fits the address", accepted("IPAddress", "spec.address='fd00::5'", "spec.prefix=128")),
	inCRD("the prefix fits the address", rejected("IPAddress", "less than or equal to 128", "spec.address='fd00::5'", "spec.prefix=129")),
	setting("annotations={slipway.dev/delete-protection: 'false'}").warns("did you mean slipway.dev/deletion-protection?"),
	setting("annotations={slipway.dev/nothing-like-it: a}").warns("nothing-like-it is unknown"),
	setting("annotations={slipway.dev/addons: 'storage,loadbalancer'}").warns("some of storage,load-balancer,metrics"),
	setting("annotations={slipway.dev/safe-defaults: 'true'}").warns("it is for: KubeadmControlPlane"),
	setting("labels={slipway.dev/network-policies: 'true'}").warns("make it an annotation"),
	setting("annotations={slipway.dev/network-policies: 'True', slipway.dev/moves: '1', example.com/addons: a}"),
	inCRD("the pool is that of the claim", accepted("IPAddress", "spec.claimRef.name=stored", "spec.poolRef.name=other")).warns("spec.poolRef is another pool"),
	inCRD("the pool is that of the claim", accepted("IPAddress", "spec.claimRef.name=stored")),
	inCRD("the claim may be missing", accepted("IPAddress", "spec.poolRef.name=other")),
	inCRD("the spec is immutable", rejected("IPAddress", "cannot be changed", "spec.address=10.0.0.6").onUpdate()),
	inCRD("the spec is immutable", rejected("IPAddressClaim", "cannot be changed", "spec.poolRef.name=other").onUpdate()),

	inCRD("failure domains are sorted", rejected("DockerCluster", "sort them by name", "spec.failureDomains=[{name: a}, {name: c}, {name: b}]")),
	inCRD("failure domains are sorted", rejected("DockerClusterTemplate", "sort them by name", "spec.template.spec.failureDomains=[{name: b}, {name: a}]")),
	inCRD("failure domains are sorted", rejected("DevCluster", "sort them by name", "spec.backend.docker.failureDomains=[{name: b}, {name: a}]")),
	inCRD("failure domains are sorted", rejected("DevClusterTemplate", "sort them by name", "spec.template.spec.backend.docker.failureDomains=[{name: b}, {name: a}]")),
	inCRD("the port is 6443", accepted("DockerCluster", "spec.controlPlaneEndpoint={host: a}")).testedBy("internal/providers/docker/dockercluster/testdata/endpoint_without_port.txtar", "port: 6443"),
	inCRD("the backend is docker", accepted("DevCluster", "spec.backend={}")).testedBy("internal/providers/docker/conversion/conversion_test.go", "func TestEmptyBackendIsDocker"),
	inCRD("the backend is docker", accepted("DevMachine", "spec.backend={}")),
	inCRD("the backend is docker", accepted("DevClusterTemplate", "spec.template.spec.backend={}")),
	inCRD("the backend is docker", accepted("DevMachineTemplate", "spec.template.spec.backend={}")),
	inCRD("the image is immutable", rejected("DockerMachine", "spec.customImage cannot be changed", "spec.customImage=other").onUpdate()),
	inCRD("the image is immutable", rejected("DevMachine", "docker.customImage cannot be changed", "spec.backend.docker.customImage=other").onUpdate()),
	inCRD("the image is immutable", rejected("DevMachine", "docker.customImage cannot be changed", "spec.backend={}").onUpdate()),
	inCRD("the template is immutable", rejected("DockerMachineTemplate", "make another template", "spec.template.spec.customImage=other").onUpdate()),
	inCRD("the template is immutable", rejected("DockerClusterTemplate", "make another template", "spec.template.spec.failureDomains=[{name: fd2}]").onUpdate()),
	inCRD("the template is immutable", rejected("DevMachineTemplate", "make another template", "spec.template.spec.backend.docker.customImage=other").onUpdate()),
	inCRD("the template is immutable", rejected("DevClusterTemplate", "make another template", "spec.template.spec.backend.docker.failureDomains=[{name: a}]").onUpdate()),
}

func setting(metadata string) webhookRule {
	return inCRD("Slipway's settings are understood", accepted("Cluster", "metadata."+metadata))
}
