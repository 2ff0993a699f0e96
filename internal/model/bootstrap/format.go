// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// kubeadmFormat is kubeadm's configuration format for one Kubernetes version. It collects the settings that
// this format does not support.
type kubeadmFormat struct {
	kubernetes *version.Version
	isV1Beta4  bool
	// ignored is the source of Output.Ignored.
	ignored []string
}

// newKubeadmFormat selects the format. Kubernetes 1.22 introduced v1beta3; 1.31 introduced v1beta4 and
// deprecated v1beta3; 1.37 no longer reads v1beta3.
func newKubeadmFormat(kubernetesVersion string) (*kubeadmFormat, error) {
	const where = "the Machine's spec.version"
	if kubernetesVersion == "" {
		return nil, fmt.Errorf("%s: it is not set; set it to a Kubernetes version such as v1.37.1", where)
	}
	parsed, err := version.ParseSemantic(kubernetesVersion)
	if err != nil {
		return nil, fmt.Errorf("%s: %q is not a Kubernetes version such as v1.37.1", where, kubernetesVersion)
	}
	if !parsed.AtLeast(version.MustParseSemantic("v1.22.0-0")) {
		return nil, fmt.Errorf("%s: kubeadm of %s does not read the oldest supported configuration (v1beta3); use Kubernetes v1.22.0 or later", where, kubernetesVersion)
	}
	return &kubeadmFormat{kubernetes: parsed, isV1Beta4: parsed.Major() > 1 || parsed.Minor() >= 31}, nil
}

func (format *kubeadmFormat) typeMeta(kind string) wireTypeMeta {
	if format.isV1Beta4 {
		return wireTypeMeta{APIVersion: "kubeadm.k8s.io/v1beta4", Kind: kind}
	}
	return wireTypeMeta{APIVersion: "kubeadm.k8s.io/v1beta3", Kind: kind}
}

// minorBetween compares minor versions of Kubernetes 1 (inclusive), with pre-releases.
func (format *kubeadmFormat) minorBetween(first, last uint) bool {
	return format.kubernetes.Major() == 1 && format.kubernetes.Minor() >= first && format.kubernetes.Minor() <= last
}

// addIgnored records a setting that this version's format does not support.
func (format *kubeadmFormat) addIgnored(path string) {
	format.ignored = append(format.ignored, fmt.Sprintf("%s: kubeadm supports it from Kubernetes v1.31 on; it has no effect on %s", path, "v"+format.kubernetes.String()))
}

// isZero is used to omit empty sections.
func isZero(value any) bool { return reflect.ValueOf(value).IsZero() }

// durationOfSeconds returns a Go duration, or "" for nil.
func durationOfSeconds(value *int32) string {
	if value == nil {
		return ""
	}
	return (time.Duration(*value) * time.Second).String()
}

func localAPIEndpoint(spec bootstrapv1.APIEndpoint) *wireEndpoint {
	if spec.AdvertiseAddress == "" && spec.BindPort == 0 {
		return nil
	}
	return &wireEndpoint{AdvertiseAddress: spec.AdvertiseAddress, BindPort: spec.BindPort}
}

func patches(spec bootstrapv1.Patches) *wirePatches {
	if spec.Directory == "" {
		return nil
	}
	return &wirePatches{Directory: spec.Directory}
}

// arguments returns a list in v1beta4, where a flag may occur several times, and a map in v1beta3.
func (format *kubeadmFormat) arguments(path string, arguments []bootstrapv1.Arg) (any, error) {
	if len(arguments) == 0 {
		return nil, nil
	}
	list := make([]wireArg, 0, len(arguments))
	values := make(map[string]string, len(arguments))
	for i, argument := range arguments {
		if argument.Name == "" {
			return nil, fmt.Errorf("%s[%d].name: it is missing; give the flag's name without dashes", path, i)
		}
		value := ""
		if argument.Value != nil {
			value = *argument.Value
		}
		if _, found := values[argument.Name]; found && !format.isV1Beta4 {
			return nil, fmt.Errorf("%s[%d]: flag %q is given twice, which kubeadm allows from Kubernetes v1.31 on; join the values or use a later version", path, i, argument.Name)
		}
		values[argument.Name] = value
		list = append(list, wireArg{Name: argument.Name, Value: value})
	}
	if format.isV1Beta4 {
		return list, nil
	}
	return values, nil
}

func (format *kubeadmFormat) environment(path string, variables *[]bootstrapv1.EnvVar) []corev1.EnvVar {
	if variables == nil || len(*variables) == 0 {
		return nil
	}
	if !format.isV1Beta4 {
		format.addIgnored(path)
		return nil
	}
	out := make([]corev1.EnvVar, 0, len(*variables))
	for _, variable := range *variables {
		out = append(out, variable.EnvVar)
	}
	return out
}

// component returns nil for a component without settings.
func (format *kubeadmFormat) component(path string, arguments []bootstrapv1.Arg, volumes []bootstrapv1.HostPathMount, variables *[]bootstrapv1.EnvVar) (*wireComponent, error) {
	wireArguments, err := format.arguments(path+".extraArgs", arguments)
	if err != nil {
		return nil, err
	}
	out := wireComponent{ExtraArgs: wireArguments, ExtraEnvs: format.environment(path+".extraEnvs", variables)}
	var names []string
	for i, volume := range volumes {
		if slices.Contains(names, volume.Name) {
			return nil, fmt.Errorf("%s.extraVolumes[%d].name: %q is given twice, and the pod would be refused; choose another name", path, i, volume.Name)
		}
		names = append(names, volume.Name)
		out.ExtraVolumes = append(out.ExtraVolumes, wireVolume{
			Name: volume.Name, HostPath: volume.HostPath, MountPath: volume.MountPath, PathType: volume.PathType,
			ReadOnly: volume.ReadOnly != nil && *volume.ReadOnly,
		})
	}
	if isZero(out) {
		return nil, nil
	}
	return &out, nil
}

func (format *kubeadmFormat) registration(path string, spec bootstrapv1.NodeRegistrationOptions) (*wireRegistration, error) {
	arguments, err := format.arguments(path+".kubeletExtraArgs", spec.KubeletExtraArgs)
	if err != nil {
		return nil, err
	}
	out := wireRegistration{
		Name: spec.Name, CRISocket: spec.CRISocket, KubeletExtraArgs: arguments,
		IgnorePreflightErrors: spec.IgnorePreflightErrors, ImagePullPolicy: spec.ImagePullPolicy,
		// Cloned, because a taint may be added.
		Taints: cloneTaints(spec.Taints),
	}
	if spec.ImagePullSerial != nil {
		if format.isV1Beta4 {
			out.ImagePullSerial = spec.ImagePullSerial
		} else {
			format.addIgnored(path + ".imagePullSerial")
		}
	}
	if isZero(out) {
		return nil, nil
	}
	return &out, nil
}

// cloneTaints preserves the difference between nil (kubeadm's default taints) and empty (no taints).
func cloneTaints(taints *[]corev1.Taint) *[]corev1.Taint {
	if taints == nil {
		return nil
	}
	out := append([]corev1.Taint{}, *taints...)
	return &out
}

// timeouts exist in v1beta4. v1beta3 has two of them elsewhere, which the callers fill in; the others are
// ignored.
func (format *kubeadmFormat) timeouts(path string, spec bootstrapv1.Timeouts) *wireTimeouts {
	if !format.isV1Beta4 {
		for _, field := range []struct {
			name  string
			value *int32
		}{
			{"etcdAPICallSeconds", spec.EtcdAPICallSeconds},
			{"kubeletHealthCheckSeconds", spec.KubeletHealthCheckSeconds},
			{"kubernetesAPICallSeconds", spec.KubernetesAPICallSeconds},
			{"tlsBootstrapSeconds", spec.TLSBootstrapSeconds},
		} {
			if field.value != nil {
				format.addIgnored(path + "." + field.name)
			}
		}
		return nil
	}
	out := wireTimeouts{
		ControlPlaneComponentHealthCheck: durationOfSeconds(spec.ControlPlaneComponentHealthCheckSeconds),
		KubeletHealthCheck:               durationOfSeconds(spec.KubeletHealthCheckSeconds),
		KubernetesAPICall:                durationOfSeconds(spec.KubernetesAPICallSeconds),
		EtcdAPICall:                      durationOfSeconds(spec.EtcdAPICallSeconds),
		TLSBootstrap:                     durationOfSeconds(spec.TLSBootstrapSeconds),
		Discovery:                        durationOfSeconds(spec.DiscoverySeconds),
	}
	if isZero(out) {
		return nil
	}
	return &out
}
