// SPDX-License-Identifier: Apache-2.0

package machineupdate

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/slipway-project/slipway/internal/model/inplace"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/model/objects/records"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// verify does not trust the updater, which may have changed nothing.
func verify(s state) plan.Decision {
	problem := s.Workload.Err
	if s.Workload.OK() {
		problem = unverified(s)
	}
	switch {
	case problem == "":
		return s.advance(inplace.Recording, "the cluster reports the result")
	case !s.expired():
		return s.stay(problem)
	case !s.record.Extension && !s.record.Irreversible:
		record := s.record.At(inplace.RollingBack, s.Now)
		record.Problem = records.Short(s.timedOut(problem))
		return s.write(record, record.Problem)
	case s.Workload.OK():
		return s.fail(s.timedOut(problem), true)
	default:
		return withoutEvidence(s, problem)
	}
}

// unverified returns the first difference from the result; empty if there is none.
func unverified(s state) string {
	node, version := s.Workload.Value.Node, s.record.Version
	if version == s.Machine.Spec.Version && !s.record.Damaged {
		version = "" // a custom image may always have had another one
	}
	switch {
	case !conditions.NodeReady(node):
		return fmt.Sprintf("Node %s is not Ready", s.Machine.Status.NodeRef.Name)
	case !hasVersion(node.Status.NodeInfo.KubeletVersion, version):
		return fmt.Sprintf("Node %s does not report version %s", node.Name, version)
	case !machines.IsControlPlane(s.Machine):
		return ""
	}
	for _, component := range []string{"etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"} {
		name, pods := component+"-"+node.Name, s.Workload.Value.Pods
		at := slices.IndexFunc(pods, func(pod corev1.Pod) bool { return pod.Name == name })
		switch {
		case at < 0 && component == "etcd": // external; the control plane checks the members of a stacked one
		case at < 0 || !conditions.PodReady(&pods[at]):
			return fmt.Sprintf("Pod %s is not Ready", name)
		case component != "etcd" && version != "" && !slices.ContainsFunc(pods[at].Spec.Containers, runs(version)):
			return fmt.Sprintf("Pod %s does not run version %s", name, version)
		}
	}
	return ""
}

func runs(version string) func(corev1.Container) bool {
	return func(container corev1.Container) bool {
		image, _, _ := strings.Cut(container.Image, "@")
		return hasVersion(image[strings.LastIndex(image, ":")+1:], strings.ReplaceAll(version, "+", "_"))
	}
}

// hasVersion allows the suffix of a distribution.
func hasVersion(reported, version string) bool {
	suffix, found := strings.CutPrefix(reported, version)
	return version == "" || found && (suffix == "" || strings.ContainsAny(suffix[:1], "-+_"))
}
