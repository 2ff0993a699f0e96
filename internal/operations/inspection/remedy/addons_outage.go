// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	controlplanev1 "github.com/slipway-project/slipway/api/controlplane/v1beta2"
	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/deploy/network"
	"github.com/slipway-project/slipway/internal/model/addons"
	"github.com/slipway-project/slipway/internal/model/machines"
	"github.com/slipway-project/slipway/internal/model/objects/conditions"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/system/foreign"
	"github.com/slipway-project/slipway/internal/system/shell"
)

func (a Advisor) adviseInWorkload(text, arguments string, values ...any) []Suggestion {
	return append([]Suggestion{advice(text)}, a.runInWorkload(arguments, values...)...)
}

// nextInWorkload leaves out the command that gets the kubeconfig.
func (a Advisor) nextInWorkload(arguments string, values ...any) Suggestion {
	return a.runInWorkload(arguments, values...)[1]
}

func (a Advisor) listAddons(text string) []Suggestion {
	return []Suggestion{advice(text), run("slipway addons list %s%s", a.Tree.Cluster.Name, operations.NamespaceFlag(a.Tree.Cluster.Namespace))}
}

func (a Advisor) forAbsentAddon(name string, absence addons.Absence) (steps []Suggestion) {
	cluster, namespace := a.Tree.Cluster, addons.WorkloadOf(name).Namespace
	switch {
	case absence == addons.ScaledToZero && name == addons.CoreDNS:
		steps = a.adviseInWorkload("start its Pods again:", "-n kube-system scale deployment coredns --replicas=2")
	case absence == addons.ScaledToZero:
		steps = a.adviseInWorkload("start its Pod again:", "-n %s scale deployment %s --replicas=1", namespace, name)
	case absence == addons.OnNoNode:
		steps = a.adviseInWorkload("undo the last change of its template:", "-n %s rollout undo daemonset %s", namespace, name)
	case absence == addons.OfNoPod:
		steps = a.adviseInWorkload("select the Pods of CoreDNS again:", "-n kube-system set selector service kube-dns k8s-app=kube-dns")
	case name == addons.Network && addons.Encrypts(cluster): // the plain manifest would not encrypt
		steps = a.listAddons("the controllers install it with encryption; this shows what they wait for:")
	case name == addons.Network && addons.Selected(cluster, addons.Policies): // the plain manifest would remove the rights for policies
		steps = a.listAddons("the controllers install it again; this shows whether the cluster refuses it:")
	case name == addons.Network:
		steps = a.adviseInWorkload("install the Pod network again:", "apply -f -")
		steps[2] = run("kubectl get configmap %s%s -o %s | kubectl --kubeconfig %s apply -f -",
			network.ConfigMapName, operations.NamespaceFlag(cluster.Namespace), `jsonpath={.data.network\.yaml}`, cluster.Name+".kubeconfig")
	case name == addons.KubeProxy:
		steps = a.reinstallAddon("install it again", name)
	default:
		steps = a.reinstallAddon("install it again", addons.CoreDNS)
	}
	const onPurpose = "if you have replaced it on purpose, "
	annotate := "give the control plane the annotation "
	if cluster.Spec.Topology.IsDefined() { // the variable kubeProxy is only for new clusters
		annotate = "give spec.topology.controlPlane.metadata of the Cluster the annotation "
	}
	switch name {
	case addons.Network:
		steps = append(steps, advice(onPurpose+"remove the label cni from the Cluster"))
	case addons.KubeProxy:
		steps = append(steps, advice(onPurpose+annotate+controlplanev1.SkipKubeProxyAnnotation))
	case addons.CoreDNS, addons.DNSService:
		steps = append(steps, advice(onPurpose+annotate+controlplanev1.SkipCoreDNSAnnotation))
	}
	return steps
}

// reinstallAddon has one step only if no machine takes the request.
func (a Advisor) reinstallAddon(text, name string) []Suggestion {
	for _, m := range a.Tree.Machines {
		running := m.DeletionTimestamp == nil && conditions.HasStatus(m.Status.Conditions, clusterv1.NodeReadyCondition, metav1.ConditionTrue)
		takesRequests := slices.Contains([]string{"DockerMachine", "DevMachine", "HostMachine"}, m.Spec.InfrastructureRef.Kind)
		if machines.IsControlPlane(&m) && running && takesRequests {
			return []Suggestion{advice(text + ":"),
				run("kubectl annotate --overwrite machine %s%s %s=%s", m.Name, operations.NamespaceFlag(m.Namespace), addons.ReinstallAnnotation, name)}
		}
	}
	return []Suggestion{advice(text + `: run "kubeadm upgrade node phase addon ` + name + `" as root on a control plane`)}
}

// forCorefile follows a step that has got the kubeconfig.
func (a Advisor) forCorefile() []Suggestion {
	steps := []Suggestion{advice("if the fault is in the Corefile, correct it; this prints it:"), a.nextInWorkload("-n kube-system get configmap coredns -o yaml")}
	reinstall := a.reinstallAddon("or return to the default Corefile, which drops your changes to it", addons.CoreDNS)
	if len(reinstall) == 1 {
		return steps
	}
	// One line, because the later commands alone would keep the Corefile. The new Pods wait for the ConfigMap, and have no back-off.
	remove := a.nextInWorkload("-n kube-system delete configmap coredns --ignore-not-found")
	restart := a.nextInWorkload("-n kube-system delete pod -l k8s-app=kube-dns --wait=false")
	return append(steps, reinstall[0], run("%s && %s && %s", shell.Words(remove.Text), shell.Words(reinstall[1].Text), shell.Words(restart.Text)))
}

const admitDNS = `{"apiVersion":"networking.k8s.io/v1","kind":"NetworkPolicy","metadata":{"name":"admit-dns"},"spec":{"podSelector":{"matchLabels":` +
	`{"k8s-app":"kube-dns"}},"ingress":[{"ports":[{"port":53,"protocol":"UDP"},{"port":53}]}]}}`

// forNetworkReport answers the report of a node's agent.
func (a Advisor) forNetworkReport(trouble addons.Trouble) []Suggestion {
	onNode := func(command string) []Suggestion {
		return []Suggestion{advice(`run "` + command + `" as root on Node ` + trouble.Node + ", and correct the configuration that has made this change")}
	}
	restartProxy := a.adviseInWorkload("restart the kube-proxy of that Node, which writes all its rules again:",
		"-n kube-system delete pod -l k8s-app=kube-proxy --field-selector spec.nodeName=%s", trouble.Node)
	firewall := advice("if it lasts, check the routes and the firewall of Node " + trouble.Node + ", and the network between the nodes")
	switch fault := trouble.Fault; {
	case fault == foreign.ChainDrops && trouble.Obstacle != "":
		return onNode("nft " + shell.Quote("add chain "+trouble.Obstacle+" { policy accept; }"))
	case fault == foreign.RouteDiscards && trouble.Obstacle != "":
		return onNode("ip route flush exact " + shell.Quote(trouble.Obstacle))
	case fault == foreign.ForwardingOff:
		return onNode("sysctl net.ipv6.conf.all.forwarding=1")
	case fault == foreign.NoPeerAnswers && trouble.Obstacle != "":
		return []Suggestion{advice("allow UDP port " + trouble.Obstacle + " in both directions between Node " + trouble.Node +
			" and all other nodes, in your provider's firewall and in your own rules on the hosts; the Node then recovers by itself")}
	case fault == foreign.NoPeerAnswers, fault == foreign.PodsCutOff, fault == foreign.ChainDrops, fault == foreign.RouteDiscards:
		return []Suggestion{firewall}
	case fault == foreign.ServicesFail:
		return append(restartProxy, firewall)
	case fault == foreign.DNSDenied:
		steps := a.adviseInWorkload("add a policy that admits queries:", "apply -f -")
		steps[2] = run("echo %s | kubectl --kubeconfig %s -n kube-system apply -f -", admitDNS, a.Tree.Cluster.Name+".kubeconfig")
		return steps
	case fault == foreign.DNSUnresolved:
		return append(a.adviseInWorkload("read the log of CoreDNS:", "-n kube-system logs -l k8s-app=kube-dns --tail 20"), a.forCorefile()...)
	}
	// A rollout keeps DNS up for the other nodes.
	return append(restartProxy, advice("and CoreDNS:"), a.nextInWorkload("-n kube-system rollout restart deployment coredns"), firewall)
}
