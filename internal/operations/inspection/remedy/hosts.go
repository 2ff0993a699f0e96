// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"net"
	"slices"
	"strconv"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	hostsv1 "github.com/slipway-project/slipway/api/hosts/v1alpha1"
	infrav1 "github.com/slipway-project/slipway/api/infrastructure/v1beta2"
	"github.com/slipway-project/slipway/internal/model/hosts"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/clusters/machineimage"
	"github.com/slipway-project/slipway/internal/operations/hosts/inventory"
	"github.com/slipway-project/slipway/internal/operations/inspection/clustertree"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
)

func (Advisor) forNoHost(cause diagnosis.Problem) []Suggestion {
	namespace := operations.NamespaceFlag(cause.GetNamespace())
	if hosts.EndpointHostTaken.Holds(cause.Facts) {
		return []Suggestion{
			advice("another Host does not help: keep one control plane, and update it in place as docs/guides/in-place.md describes"),
			advice("if its Machine was deleted, see docs/guides/hosts.md#without-an-endpoint"),
		}
	}
	steps := []Suggestion{advice("the machine takes the next Host that is free and fits; add one:"), run("slipway host add USER@ADDRESS --key FILE%s", namespace)}
	if quarantined := cause.Outcome.Awaited.Name; quarantined != "" {
		steps = append(steps, advice("or clean a quarantined one:"), run("slipway host release %s%s", quarantined, namespace))
	}
	return append(steps, advice("or solve the findings of the others:"), run("slipway host check%s", namespace))
}

// host has only a name without the right to read it.
func (a Advisor) host(namespace, name string) *hostsv1.Host {
	host := &hostsv1.Host{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	if a.ReadTemplate != nil {
		if object, _ := a.ReadTemplate(clustertree.HostKind.GroupKind(), name); object != nil {
			_ = runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, host)
		}
	}
	return host
}

func (a Advisor) forHostCluster(cause diagnosis.Problem) []Suggestion {
	switch awaited := cause.Outcome.Awaited; awaited.Kind {
	case "":
		return a.forEndpoint(cause)
	case hostsv1.HostKind:
		return hostSteps(a.host(cause.GetNamespace(), awaited.Name))
	}
	return []Suggestion{advice("to store the key again:"), run("slipway host add USER@ADDRESS --key FILE%s", operations.NamespaceFlag(cause.GetNamespace()))}
}

func (a Advisor) forHostMachine(cause diagnosis.Problem) []Suggestion {
	name, _, _ := unstructured.NestedString(cause.Content(), "spec", "claim", "host")
	if name == "" {
		return nil
	}
	host, owner := a.host(cause.GetNamespace(), name), metav1.GetControllerOf(cause)
	if owner == nil {
		return hostSteps(host)
	}
	logs, replace := machineLogs(cause.GetNamespace(), owner.Name), deleteMachine(cause.GetNamespace(), owner.Name)
	switch reason := cause.Condition.Reason; reason {
	case hostsv1.BundleNotAvailableReason:
		for _, machine := range a.Tree.Machines {
			if architecture := host.Status.System.Architecture; machine.Name == owner.Name && architecture != "" {
				build := machineimage.BundleBuild(machine.Spec.Version, architecture)
				return []Suggestion{advice("on the machine of the controllers, build the bundle:"), {Text: build.Command, Command: true}}
			}
		}
		return nil
	case hosts.PortsClosedReason:
		return []Suggestion{
			advice("allow these ports among all servers of the cluster in your provider's firewall; the installation then continues by itself"),
			advice("docs/guides/firewalls.md#ports lists all ports"),
		}
	case hostsv1.HostLostReason:
		if host.UID != "" { // it was released, or installed again
			return []Suggestion{{Text: inventory.Command("check", host), Command: true}, advice("restore the Host, or replace the Machine:"), replace}
		}
		return []Suggestion{
			advice("take the Host from a management backup:"),
			run("slipway restore FILE --key KEY-FILE --object %s%s", "host/"+name, operations.NamespaceFlag(cause.GetNamespace())),
			advice("or replace the Machine:"), replace,
		}
	case infrav1.FailedReason:
		return []Suggestion{logs, advice("a failed bootstrap is not repeated; replace the Machine:"), replace}
	case "", "Bootstrapping", "KubeletRestarting":
		return append([]Suggestion{logs}, hostSteps(host)...)
	}
	if cause.GetDeletionTimestamp() == nil && hasError(host, hostsv1.CheckConnection, hostsv1.CheckClaim) {
		if diagnosis.FailedMachine(a.Tree, cause) == nil && !hasError(host, hostsv1.CheckClaim) && cause.Condition.Type == hostsv1.HostHealthyCondition {
			return hostSteps(host) // its node may work
		}
		return append(hostSteps(host), advice("if the host does not return, replace the Machine, which needs a spare Host:"), replace)
	}
	return hostSteps(host)
}

func (Advisor) forHost(cause diagnosis.Problem) []Suggestion {
	host := &hostsv1.Host{}
	if runtime.DefaultUnstructuredConverter.FromUnstructured(cause.Content(), host) != nil {
		return nil
	}
	return hostSteps(host)
}

func hostSteps(host *hostsv1.Host) []Suggestion {
	var steps []Suggestion
	if hasError(host, hostsv1.CheckHostKey, hostsv1.CheckLogin) {
		destination := host.Spec.User + "@" + net.JoinHostPort(host.Spec.Address, strconv.Itoa(int(host.Spec.Port)))
		steps = append(steps, advice("to accept a changed host key, or to store another key with --key FILE:"),
			run("slipway host add %s --name %s%s", destination, host.Name, operations.NamespaceFlag(host.Namespace)))
	}
	release := inventory.Command("release", host)
	switch {
	case inventory.Quarantined(host) && host.Spec.Claim != nil && host.Spec.Claim.Phase == hostsv1.ClaimActive:
		return append(steps, advice("if its machine exists nowhere, destroy its node:"), Suggestion{Text: release + " --force", Command: true})
	case inventory.Quarantined(host):
		return append(steps, advice("when the cause is solved, clean the host:"), Suggestion{Text: release, Command: true})
	case host.Status.State == hostsv1.HostForeign:
		return append(steps, advice("if the cluster of that claim is gone, destroy its node:"), Suggestion{Text: release + " --force", Command: true})
	case hasError(host, hostsv1.CheckConnection):
		return append(steps, advice("switch the host on or connect it, and check it:"), Suggestion{Text: inventory.Command("check", host), Command: true})
	}
	return append(steps, advice("check the host, also after each remedy:"), Suggestion{Text: inventory.Command("check", host), Command: true})
}

func hasError(host *hostsv1.Host, checks ...hostsv1.Check) bool {
	return slices.ContainsFunc(host.Status.Findings, func(finding hostsv1.Finding) bool {
		return finding.Severity == hostsv1.SeverityError && slices.Contains(checks, finding.Check)
	})
}
