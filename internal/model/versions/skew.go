// SPDX-License-Identifier: Apache-2.0

package versions

import (
	"fmt"

	"k8s.io/apimachinery/pkg/util/version"
)

// MaxKubeletSkew is the number of minor versions by which a kubelet may be older than an API server.
const MaxKubeletSkew = 3

// KubeletTooOld reports whether a kubelet is too old for an API server of its major version.
func KubeletTooOld(kubelet, apiServer *version.Version) bool {
	return kubelet.Major() == apiServer.Major() && kubelet.Minor()+MaxKubeletSkew < apiServer.Minor()
}

// KubeletTooNew compares minor versions, so workers can get a patch release before the control plane.
func KubeletTooNew(kubelet, apiServer *version.Version) bool {
	return kubelet.Major() > apiServer.Major() || kubelet.Major() == apiServer.Major() && kubelet.Minor() > apiServer.Minor()
}

// KubeadmCanJoin reports whether kubeadm of a version joins a control plane, which requires the same minor version.
func KubeadmCanJoin(kubeadm, controlPlane *version.Version) bool {
	return kubeadm.Major() == controlPlane.Major() && kubeadm.Minor() == controlPlane.Minor()
}

// Step is the kind of a change of a control plane's version.
type Step int

// API servers of one cluster differ by one minor version at most, and kubeadm does not downgrade.
const (
	Supported Step = iota
	Downgrade
	OtherMajor
	SkipsMinor
)

// StepBetween classifies a change of a control plane's version.
func StepBetween(from, to *version.Version) Step {
	switch {
	case to.LessThan(from):
		return Downgrade
	case to.Major() != from.Major():
		return OtherMajor
	case to.Minor() > from.Minor()+1:
		return SkipsMinor
	default:
		return Supported
	}
}

// NextMinor returns the minor version after a release, such as v1.38.
func NextMinor(release *version.Version) string {
	return fmt.Sprintf("v%d.%d", release.Major(), release.Minor()+1)
}

// Between returns the versions through which a control plane must pass: the newest known release of each minor version between two
// versions. If one is not known, it returns only that minor version as missing.
func Between(from, to *version.Version, known []string) (path []string, missing string) {
	for StepBetween(from, to) == SkipsMinor {
		var newest *version.Version
		name := ""
		for _, text := range known {
			candidate, err := Parse(text)
			ofNextMinor := err == nil && candidate.Major() == from.Major() && candidate.Minor() == from.Minor()+1
			if ofNextMinor && (newest == nil || !candidate.LessThan(newest)) {
				newest, name = candidate, Full(text)
			}
		}
		if newest == nil {
			return nil, NextMinor(from)
		}
		path, from = append(path, name), newest
	}
	return path, ""
}
