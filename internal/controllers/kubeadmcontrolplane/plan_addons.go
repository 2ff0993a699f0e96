// SPDX-License-Identifier: Apache-2.0

package kubeadmcontrolplane

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/version"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/bootstrap"
	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/model/versions"
)

const (
	kubeadmConfigName = "kubeadm-config"
	kubeadmConfigKey  = "ClusterConfiguration"
	kubeProxyName     = addons.KubeProxy
)

var (
	configMapKind  = corev1.SchemeGroupVersion.WithKind("ConfigMap")
	daemonSetKind  = appsv1.SchemeGroupVersion.WithKind("DaemonSet")
	deploymentKind = appsv1.SchemeGroupVersion.WithKind("Deployment")
)

// updateClusterConfiguration updates the configuration that kubeadm join reads, before the first
// Machine joins with a new spec. It returns nil when the configuration is up to date, or unknown
// because the workload cluster is unreachable; no Machine joins then.
func updateClusterConfiguration(s *state) *plan.Decision {
	if problem := cmp.Or(unsupportedVersionChange(s), protectSecrets(s)); problem != nil {
		return problem
	}
	if !s.Addons.Observed {
		return nil
	}
	uploaded, problem := uploadedConfiguration(s.Snapshot)
	if problem != nil {
		return problem
	}
	spec := s.ControlPlane.Spec
	if s.keepsVersion && uploaded.KubernetesVersion() == spec.Version {
		return nil
	}
	text, err := uploaded.WithSettings(spec.Version, defaultsOf(s.Snapshot).Components(spec.KubeadmConfigSpec.ClusterConfiguration))
	if err != nil {
		return blockOnAddon("InvalidSpec", err.Error(), s.Snapshot)
	}
	if text == s.Addons.KubeadmConfig.Data[kubeadmConfigKey] {
		return nil
	}
	if newer := machineWithNewerVersion(s); newer != "" {
		return new(plan.Wait("WaitingForMachineDeletion", fmt.Sprintf("Machine %s has a later version than spec.version %s and did not join; "+
			"it has to be deleted before others join with the earlier version", newer, spec.Version)))
	}
	created, problem := createJoinObjects(s.Snapshot)
	if problem != nil {
		return problem
	}
	reason := "Machines of " + spec.Version + " join with it"
	return new(plan.Act("UpdatingClusterConfiguration", "", append(created, patchConfigMap(s.Snapshot, kubeadmConfigName, s.Addons.KubeadmConfig, reason,
		dataChange{key: kubeadmConfigKey, text: text}))...))
}

// updateAddons updates kube-proxy and CoreDNS once all Machines have spec.version, and the workers its images.
func updateAddons(s *state) *plan.Decision {
	if !s.Addons.Observed || !allAtVersion(s.Snapshot) {
		return nil
	}
	actions := updateKubeProxy(s.Snapshot)
	dns, problem := updateCoreDNS(s.Snapshot)
	actions = append(actions, dns...)
	if len(actions) > 0 {
		return cmp.Or(waitForAddonImages(s), new(plan.Act("UpdatingAddons", "", actions...)))
	}
	return problem
}

// allAtVersion reports whether all Machines have a Node and spec.version, including Machines that are
// being deleted. Before that, a new kube-proxy could be newer than an API server.
func allAtVersion(s Snapshot) bool {
	for _, machine := range s.Machines {
		if machine.Spec.Version != s.ControlPlane.Spec.Version || !machine.Status.NodeRef.IsDefined() {
			return false
		}
	}
	return len(s.Machines) > 0
}

// uploadedConfiguration parses the configuration that kubeadm has uploaded, or explains why it cannot
// be used.
func uploadedConfiguration(s Snapshot) (bootstrap.UploadedConfig, *plan.Decision) {
	configMap := fmt.Sprintf("ConfigMap kube-system/%s of Cluster %s", kubeadmConfigName, s.Cluster.Name)
	const upload = "upload it again, on a control-plane Machine, with kubeadm init phase upload-config kubeadm --config FILE"
	if s.Addons.KubeadmConfig == nil {
		return bootstrap.UploadedConfig{}, blockOnAddon("KubeadmConfigMissing", configMap+" is missing, and Machines need it to join: "+upload, s)
	}
	text, found := s.Addons.KubeadmConfig.Data[kubeadmConfigKey]
	if !found {
		return bootstrap.UploadedConfig{}, blockOnAddon("KubeadmConfigInvalid", configMap+" has no key "+kubeadmConfigKey+", and Machines need it to join: "+upload, s)
	}
	uploaded, err := bootstrap.ParseUploadedConfig(text)
	if err != nil {
		return bootstrap.UploadedConfig{}, blockOnAddon("KubeadmConfigInvalid", fmt.Sprintf("%s, key %s: %v; Machines need it to join: correct it, or %s", configMap, kubeadmConfigKey, err, upload), s)
	}
	return uploaded, nil
}

// blockOnAddon rechecks, because no event reports a correction in the workload cluster.
func blockOnAddon(reason, message string, s Snapshot) *plan.Decision {
	return new(plan.Block(reason, message).RecheckAt(s.Now.Add(recheckHealthy)))
}

// unsupportedVersionChange blocks a spec.version that is earlier than that of a joined Machine, or more
// than one minor version later.
func unsupportedVersionChange(s *state) *plan.Decision {
	wanted, err := version.ParseSemantic(s.ControlPlane.Spec.Version)
	if err != nil {
		return nil // specProblem reports it
	}
	for _, machine := range s.all {
		runs := inplace.DataVersion(machine.Machine)
		current, err := version.ParseSemantic(runs)
		if err != nil || !machine.Status.NodeRef.IsDefined() {
			continue
		}
		switch versions.StepBetween(current, wanted) {
		case versions.Downgrade:
			return new(plan.Block("VersionDowngrade", fmt.Sprintf("spec.version is %s and Machine %s runs %s; a control plane cannot be downgraded: set spec.version to %s or later",
				s.ControlPlane.Spec.Version, machine.Name, runs, runs)))
		case versions.OtherMajor, versions.SkipsMinor:
			return new(plan.Block("VersionSkipped", fmt.Sprintf("spec.version is %s and Machine %s runs %s; a control plane is upgraded one minor version at a time: set spec.version to a %s version first",
				s.ControlPlane.Spec.Version, machine.Name, runs, versions.NextMinor(current))))
		}
	}
	return nil
}

// machineWithNewerVersion returns the name of a Machine with a later version than spec.version; empty
// when there is none. It has not joined, because unsupportedVersionChange checks the joined ones.
func machineWithNewerVersion(s *state) string {
	wanted, err := version.ParseSemantic(s.ControlPlane.Spec.Version)
	if err != nil {
		return ""
	}
	for _, machine := range s.all {
		if current, err := version.ParseSemantic(machine.Spec.Version); err == nil && wanted.LessThan(current) {
			return machine.Name
		}
	}
	return ""
}

// updateKubeProxy sets the image that kubeadm deploys with spec.version.
func updateKubeProxy(s Snapshot) []plan.Action {
	if _, skipped := s.ControlPlane.Annotations[controlplanev1.SkipKubeProxyAnnotation]; skipped || s.Addons.KubeProxy == nil {
		return nil
	}
	image := fmt.Sprintf("%s/%s:%s", imageRepository(s.ControlPlane), kubeProxyName, addons.ProxyTag(s.ControlPlane.Spec.Version))
	at, found := s.Addons.KubeProxy.container(kubeProxyName)
	if !found || s.Addons.KubeProxy.Containers[at].Image == image {
		return nil
	}
	return []plan.Action{plan.Patch{
		Ref:        workloadRef(s, daemonSetKind, kubeProxyName, s.Addons.KubeProxy.UID),
		Operations: append(testUID(s.Addons.KubeProxy.UID), s.Addons.KubeProxy.setImage(at, image)...),
		Reason:     "all Machines of the control plane run " + s.ControlPlane.Spec.Version,
	}}
}

func imageRepository(controlPlane *controlplanev1.KubeadmControlPlane) string {
	if set := controlPlane.Spec.KubeadmConfigSpec.ClusterConfiguration.ImageRepository; set != "" {
		return set
	}
	return bootstrap.DefaultImageRepository
}

// workloadRef refers to an object in kube-system of the workload cluster.
func workloadRef(s Snapshot, kind schema.GroupVersionKind, name string, uid types.UID) plan.Ref {
	return plan.Ref{GroupVersionKind: kind, Namespace: metav1.NamespaceSystem, Name: name, UID: uid, Cluster: clusterKey(s)}
}

func testUID(uid types.UID) []plan.PatchOperation {
	return []plan.PatchOperation{{Op: "test", Path: "/metadata/uid", Value: string(uid)}}
}

func replaceIfUnchanged(path string, before, after any) []plan.PatchOperation {
	return []plan.PatchOperation{{Op: "test", Path: path, Value: before}, {Op: "replace", Path: path, Value: after}}
}

// container returns the index of a container.
func (p PodTemplate) container(name string) (int, bool) {
	at := slices.IndexFunc(p.Containers, func(container ContainerImage) bool { return container.Name == name })
	return at, at >= 0
}

// setImage changes the image of a container, provided that its name and image are still the same.
func (p PodTemplate) setImage(at int, image string) []plan.PatchOperation {
	path := "/spec/template/spec/containers/" + strconv.Itoa(at)
	return append([]plan.PatchOperation{{Op: "test", Path: path + "/name", Value: p.Containers[at].Name}},
		replaceIfUnchanged(path+"/image", p.Containers[at].Image, image)...)
}

type dataChange struct{ key, text string }

// patchConfigMap changes keys of a ConfigMap in the workload cluster, provided that they have not
// changed since they were read. A key with an unchanged text is only compared.
func patchConfigMap(s Snapshot, name string, config *ConfigData, reason string, changes ...dataChange) plan.Patch {
	operations := testUID(config.UID)
	for _, change := range changes {
		path := "/data/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(change.key)
		switch before, found := config.Data[change.key]; {
		case !found:
			operations = append(operations, plan.PatchOperation{Op: "add", Path: path, Value: change.text})
		case before == change.text:
			operations = append(operations, plan.PatchOperation{Op: "test", Path: path, Value: before})
		default:
			operations = append(operations, replaceIfUnchanged(path, before, change.text)...)
		}
	}
	return plan.Patch{Ref: workloadRef(s, configMapKind, name, config.UID), Operations: operations, Reason: reason}
}
