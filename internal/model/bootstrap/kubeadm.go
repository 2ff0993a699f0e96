// SPDX-License-Identifier: Apache-2.0

package bootstrap

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/model/bootstrap/ignition"
)

// Paths on the machine, from the bootstrap contract or kubeadm's defaults.
const (
	initConfigPath  = "/run/kubeadm/kubeadm.yaml"
	joinConfigPath  = "/run/kubeadm/kubeadm-join-config.yaml"
	placeholderPath = "/run/cluster-api/placeholder"
	// SentinelPath is the file that a machine creates after kubeadm has succeeded; providers check it.
	SentinelPath           = "/run/cluster-api/bootstrap-success.complete"
	defaultCertificatesDir = "/etc/kubernetes/pki"
)

func configPath(in Input) string {
	switch {
	case isIgnition(in.Spec):
		return ignition.KubeadmConfig
	case in.Step == Init:
		return initConfigPath
	}
	return joinConfigPath
}

// kubeadmFiles returns kubeadm's configuration, a placeholder that creates the sentinel's directory, and the
// discovery kubeconfig if one is configured.
func kubeadmFiles(in Input, format *kubeadmFormat) ([]file, error) {
	render := joinConfiguration
	if in.Step == Init {
		render = initConfiguration
	}
	text, err := render(in, format)
	if err != nil {
		return nil, err
	}
	// The user's commands may append such a document, and kubeadm refuses a second one.
	if in.Step == Init && !editsConfiguration(in.Spec) {
		text += in.defaults().KubeletDocument()
	}
	var files []file
	if in.Step != Init {
		discovery, err := discoveryFile(in)
		if err != nil {
			return nil, err
		}
		files = append(files, discovery...)
	}
	if joinsWithBundle(in) {
		signer, err := signerFile(in)
		if err != nil {
			return nil, err
		}
		files = append(files, signer)
	}
	if isIgnition(in.Spec) {
		return append(files, file{path: configPath(in), permissions: "0600", content: "---\n" + strings.TrimPrefix(text, "---\n")}), nil
	}
	return append(files,
		file{path: configPath(in), owner: rootOwner, permissions: "0640", content: text},
		file{path: placeholderPath, owner: rootOwner, permissions: "0640", content: "This file is here so that its folder is: the machine leaves a sentinel there when kubeadm has succeeded.\n"},
	), nil
}

// kubeadmCommand runs kubeadm and creates the sentinel only on success.
func kubeadmCommand(in Input) (string, error) {
	command := "kubeadm join --config " + configPath(in)
	if in.Step == Init {
		command = "kubeadm init --config " + configPath(in)
	}
	if level := in.Spec.Verbosity; level != nil {
		if *level < 0 {
			return "", fmt.Errorf("spec.verbosity: %d is negative; give 0 to 10", *level)
		}
		command += fmt.Sprintf(" --v %d", *level)
	}
	if joinsWithBundle(in) {
		command = bundleJoinCommand(in, command)
	}
	succeed := " && echo success > " + SentinelPath
	if !isIgnition(in.Spec) {
		return command + succeed, nil
	}
	if joinsWithBundle(in) {
		command += " || exit" // set -e disregards a failure before &&
	}
	return command + "\nmkdir -p /run/cluster-api" + succeed + "\nmv " + ignition.KubeadmConfig + " /tmp/", nil
}

// initConfiguration returns kubeadm.yaml: a ClusterConfiguration and an InitConfiguration.
func initConfiguration(in Input, format *kubeadmFormat) (string, error) {
	cluster, err := clusterConfiguration(in, format)
	if err != nil {
		return "", err
	}
	const path = "spec.initConfiguration"
	spec := in.Spec.InitConfiguration
	registration, err := format.registration(path+".nodeRegistration", spec.NodeRegistration)
	if err != nil {
		return "", err
	}
	init := wireInit{
		wireTypeMeta:     format.typeMeta("InitConfiguration"),
		NodeRegistration: registration,
		LocalAPIEndpoint: localAPIEndpoint(spec.LocalAPIEndpoint),
		SkipPhases:       spec.SkipPhases,
		Patches:          patches(spec.Patches),
		Timeouts:         format.timeouts(path+".timeouts", spec.Timeouts),
	}
	// v1beta3 has this timeout in the API server's section.
	if !format.isV1Beta4 && spec.Timeouts.ControlPlaneComponentHealthCheckSeconds != nil {
		if cluster.APIServer == nil {
			cluster.APIServer = &wireComponent{}
		}
		cluster.APIServer.TimeoutForControlPlane = durationOfSeconds(spec.Timeouts.ControlPlaneComponentHealthCheckSeconds)
	}
	for i, token := range spec.BootstrapTokens {
		// kubeadm defaults ttl to a day and then refuses its own default together with expires.
		if !token.Expires.IsZero() {
			return "", fmt.Errorf("%s.bootstrapTokens[%d].expires: kubeadm does not accept it in configuration files; use ttlSeconds", path, i)
		}
		value := token.Token.String()
		if value == "" {
			return "", fmt.Errorf("%s.bootstrapTokens[%d].token: it is missing; create one with kubeadm token generate", path, i)
		}
		wire := wireToken{Token: value, Description: token.Description, TTL: durationOfSeconds(token.TTLSeconds), Usages: token.Usages, Groups: token.Groups}
		init.BootstrapTokens = append(init.BootstrapTokens, wire)
	}
	if len(init.BootstrapTokens) == 0 && in.Discovery.Token != "" {
		if _, err := bootstrapv1.NewBootstrapTokenString(in.Discovery.Token); err != nil || in.Discovery.TokenTTL < time.Second {
			return "", errors.New("render bootstrap data: the token for kubeadm init is malformed, or its lifetime is under a second")
		}
		init.BootstrapTokens = []wireToken{{Token: in.Discovery.Token, TTL: in.Discovery.TokenTTL.Truncate(time.Second).String()}}
	}
	return encodeDocuments(cluster, init)
}

// joinConfiguration returns kubeadm-join-config.yaml.
func joinConfiguration(in Input, format *kubeadmFormat) (string, error) {
	const path = "spec.joinConfiguration"
	spec := in.Spec.JoinConfiguration
	registration, err := format.registration(path+".nodeRegistration", spec.NodeRegistration)
	if err != nil {
		return "", err
	}
	discovery, err := tokenOrFileDiscovery(in)
	if err != nil {
		return "", err
	}
	join := wireJoin{
		wireTypeMeta:     format.typeMeta("JoinConfiguration"),
		NodeRegistration: registration,
		CACertPath:       spec.CACertPath,
		Discovery:        discovery,
		SkipPhases:       spec.SkipPhases,
		Patches:          patches(spec.Patches),
		Timeouts:         format.timeouts(path+".timeouts", spec.Timeouts),
	}
	if !format.isV1Beta4 {
		// v1beta3 has one timeout for discovery and the kubelet's TLS bootstrap.
		join.Discovery.Timeout = durationOfSeconds(spec.Timeouts.DiscoverySeconds)
		if spec.Timeouts.ControlPlaneComponentHealthCheckSeconds != nil {
			format.addIgnored(path + ".timeouts.controlPlaneComponentHealthCheckSeconds")
		}
	}
	switch {
	case in.Step == JoinControlPlane:
		join.ControlPlane = &wireJoinControlPlane{}
		if spec.ControlPlane != nil {
			join.ControlPlane.LocalAPIEndpoint = localAPIEndpoint(spec.ControlPlane.LocalAPIEndpoint)
		}
	case spec.ControlPlane != nil:
		return "", errors.New("spec.joinConfiguration.controlPlane: it is set, but the machine is a worker; remove it, or label the Machine cluster.x-k8s.io/control-plane")
	case in.TaintUninitialized:
		addUninitializedTaint(&join)
	}
	return encodeDocuments(join)
}

// addUninitializedTaint adds the taint to the user's taints. Workers have no default taints that a list would
// replace.
func addUninitializedTaint(join *wireJoin) {
	taint := clusterv1.NodeUninitializedTaint
	if join.NodeRegistration == nil {
		join.NodeRegistration = &wireRegistration{}
	}
	var taints []corev1.Taint
	if join.NodeRegistration.Taints != nil {
		taints = slices.Clone(*join.NodeRegistration.Taints)
	}
	if !slices.ContainsFunc(taints, func(t corev1.Taint) bool { return t.MatchTaint(&taint) }) {
		taints = append(taints, taint)
	}
	join.NodeRegistration.Taints = &taints
}

// clusterConfiguration returns kubeadm's ClusterConfiguration.
func clusterConfiguration(in Input, format *kubeadmFormat) (*wireCluster, error) {
	const path = "spec.clusterConfiguration"
	spec := in.Spec.ClusterConfiguration
	out := &wireCluster{
		wireTypeMeta:         format.typeMeta("ClusterConfiguration"),
		ClusterName:          in.ClusterName,
		KubernetesVersion:    "v" + format.kubernetes.String(),
		ControlPlaneEndpoint: spec.ControlPlaneEndpoint,
		Networking: wireNetworking{
			ServiceSubnet: strings.Join(in.Network.ServiceCIDRs, ","),
			PodSubnet:     strings.Join(in.Network.PodCIDRs, ","),
			DNSDomain:     in.Network.ServiceDomain,
		},
		CertificatesDir: spec.CertificatesDir,
	}
	if out.ControlPlaneEndpoint == "" {
		out.ControlPlaneEndpoint = in.ControlPlaneEndpoint
	}
	if out.ControlPlaneEndpoint == "" {
		return nil, errors.New("the Cluster's spec.controlPlaneEndpoint: it is not set, so the certificates would not contain the address that nodes use; wait for the infrastructure to set it, or set it")
	}
	if spec.DNS.ImageRepository != "" || spec.DNS.ImageTag != "" {
		out.DNS = &wireDNS{ImageRepository: spec.DNS.ImageRepository, ImageTag: spec.DNS.ImageTag}
	}
	if err := format.fillSettings(path, spec, out); err != nil {
		return nil, err
	}
	return out, nil
}

// fillSettings fills in the settings that may change in an existing cluster, unlike its name and addresses.
func (format *kubeadmFormat) fillSettings(path string, spec bootstrapv1.ClusterConfiguration, out *wireCluster) error {
	out.ImageRepository, out.FeatureGates = spec.ImageRepository, format.featureGates(spec.FeatureGates)
	var err error
	if out.APIServer, err = format.component(path+".apiServer", spec.APIServer.ExtraArgs, spec.APIServer.ExtraVolumes, spec.APIServer.ExtraEnvs); err != nil {
		return err
	}
	if len(spec.APIServer.CertSANs) > 0 {
		if out.APIServer == nil {
			out.APIServer = &wireComponent{}
		}
		out.APIServer.CertSANs = spec.APIServer.CertSANs
	}
	manager, scheduler := spec.ControllerManager, spec.Scheduler
	if out.ControllerManager, err = format.component(path+".controllerManager", manager.ExtraArgs, manager.ExtraVolumes, manager.ExtraEnvs); err != nil {
		return err
	}
	if out.Scheduler, err = format.component(path+".scheduler", scheduler.ExtraArgs, scheduler.ExtraVolumes, scheduler.ExtraEnvs); err != nil {
		return err
	}
	if out.Etcd, err = format.etcd(path+".etcd", spec.Etcd); err != nil {
		return err
	}
	format.fillCertificateSettings(path, spec, out)
	return nil
}

// fillCertificateSettings fills in fields of v1beta4. Lifetime and algorithm of the CAs apply to all versions,
// because kubeadm does not generate those. With v1beta3, certificates that kubeadm signs have its defaults.
func (format *kubeadmFormat) fillCertificateSettings(path string, spec bootstrapv1.ClusterConfiguration, out *wireCluster) {
	if !format.isV1Beta4 {
		if spec.EncryptionAlgorithm != "" {
			format.addIgnored(path + ".encryptionAlgorithm")
		}
		if spec.CertificateValidityPeriodDays != 0 {
			format.addIgnored(path + ".certificateValidityPeriodDays")
		}
		return
	}
	const day = 24 * time.Hour
	out.EncryptionAlgorithm = string(spec.EncryptionAlgorithm)
	if days := spec.CertificateValidityPeriodDays; days != 0 {
		out.CertificateValidityPeriod = (time.Duration(days) * day).String()
	}
	if days := spec.CACertificateValidityPeriodDays; days != 0 {
		out.CACertificateValidityPeriod = (time.Duration(days) * day).String()
	}
}

// featureGates adds ControlPlaneKubeletLocalMode from Kubernetes 1.31 to 1.35: the kubelet of a new control
// plane then uses the local API server instead of the load balancer, so it is never newer than its API server
// during an upgrade. kubeadm 1.36 and later always do this.
func (format *kubeadmFormat) featureGates(gates map[string]bool) map[string]bool {
	const localMode = "ControlPlaneKubeletLocalMode"
	if _, set := gates[localMode]; set || !format.minorBetween(31, 35) {
		return gates
	}
	out := map[string]bool{localMode: true}
	for gate, on := range gates {
		out[gate] = on
	}
	return out
}

func (format *kubeadmFormat) etcd(path string, etcd bootstrapv1.Etcd) (*wireEtcd, error) {
	local, external := etcd.Local, etcd.External
	if len(external.Endpoints) > 0 {
		if local.DataDir != "" || local.ImageTag != "" || local.ImageRepository != "" || len(local.ExtraArgs) > 0 {
			return nil, fmt.Errorf("%s: local and external exclude each other; remove one", path)
		}
		for _, field := range [][2]string{{"caFile", external.CAFile}, {"certFile", external.CertFile}, {"keyFile", external.KeyFile}} {
			if field[1] == "" {
				return nil, fmt.Errorf("%s.external.%s: it is missing; give the path on the machine", path, field[0])
			}
		}
		return &wireEtcd{External: &wireExternalEtcd{Endpoints: external.Endpoints, CAFile: external.CAFile, CertFile: external.CertFile, KeyFile: external.KeyFile}}, nil
	}
	arguments, err := format.arguments(path+".local.extraArgs", local.ExtraArgs)
	if err != nil {
		return nil, err
	}
	out := &wireLocalEtcd{
		ImageRepository: local.ImageRepository, ImageTag: local.ImageTag, DataDir: local.DataDir,
		ExtraArgs: arguments, ExtraEnvs: format.environment(path+".local.extraEnvs", local.ExtraEnvs),
		ServerCertSANs: local.ServerCertSANs, PeerCertSANs: local.PeerCertSANs,
	}
	if isZero(*out) {
		return nil, nil
	}
	return &wireEtcd{Local: out}, nil
}
