// SPDX-License-Identifier: Apache-2.0

package rules

import (
	"fmt"

	bootstrapv1 "github.com/slipway-project/slipway/api/bootstrap/v1beta2"
)

// Finding is a setting that fails on the machine. It is an error with the path, the value and the reason.
type Finding struct {
	Path string
	// Value is the value as the user wrote it; empty if the finding is about a whole section.
	Value string
	// Reason continues the sentence after the value, and ends with the next step.
	Reason string
}

// Error escapes the value, which may contain control characters.
func (f Finding) Error() string {
	if f.Value == "" {
		return f.Path + ": " + f.Reason
	}
	return fmt.Sprintf("%s: %q %s", f.Path, f.Value, f.Reason)
}

// Settings are the settings of a machine for kubeadm.
type Settings struct {
	Spec bootstrapv1.KubeadmConfigSpec
	// Path is the path of Spec in its object, such as spec.kubeadmConfigSpec.
	Path string
	// KubernetesVersion is the version of the machine, such as v1.37.1.
	KubernetesVersion string
	Network           Network
	// Endpoint is host:port of the Cluster; empty if it is not known yet.
	Endpoint string
	// Replaced reports whether the machine replaces a value of Spec before kubeadm reads it, so that it cannot be judged here.
	Replaced func(value string) bool
}

// Init returns the settings that kubeadm init refuses, in the order of the fields.
func (s Settings) Init() []Finding {
	j := s.judge()
	cluster := s.Spec.ClusterConfiguration
	j.findings = Networks(s.Network, cluster)
	j.clusterConfiguration(s.Path+".clusterConfiguration", cluster)
	if cluster.ControlPlaneEndpoint == "" {
		j.hostPort("the Cluster's spec.controlPlaneEndpoint", s.Endpoint)
	}
	path, spec := s.Path+".initConfiguration", s.Spec.InitConfiguration
	j.bootstrapTokens(path+".bootstrapTokens", spec.BootstrapTokens)
	j.nodeRegistration(path+".nodeRegistration", spec.NodeRegistration)
	j.localEndpoint(path+".localAPIEndpoint", spec.LocalAPIEndpoint)
	return j.findings
}

// Join returns the settings that kubeadm join refuses, in the order of the fields.
func (s Settings) Join() []Finding {
	j := s.judge()
	path, spec := s.Path+".joinConfiguration", s.Spec.JoinConfiguration
	j.nodeRegistration(path+".nodeRegistration", spec.NodeRegistration)
	j.caCertPath(path+".caCertPath", spec.CACertPath)
	j.discovery(path+".discovery", spec.Discovery)
	if spec.ControlPlane != nil {
		j.localEndpoint(path+".controlPlane.localAPIEndpoint", spec.ControlPlane.LocalAPIEndpoint)
	}
	return j.findings
}

func (s Settings) judge() *judge {
	replaced := s.Replaced
	if replaced == nil {
		replaced = func(string) bool { return false }
	}
	return &judge{Settings: s, replaced: replaced}
}

// judge collects findings.
type judge struct {
	Settings
	replaced func(string) bool
	findings []Finding
}

// check adds a finding for a value that is set, is not replaced on the machine, and is not valid.
func (j *judge) check(path, value string, valid func(string) bool, reason string) {
	if value != "" && !j.replaced(value) && !valid(value) {
		j.findings = append(j.findings, Finding{Path: path, Value: value, Reason: reason})
	}
}
