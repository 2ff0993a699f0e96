// SPDX-License-Identifier: Apache-2.0

package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// guesses answer commands and flags of other programs that have no exact equivalent. command is the path before one of the words.
var guesses = []struct{ command, words, advice string }{
	{"", "init install start", "to start a management cluster: slipway up --detach; to add a provider to it: slipway provider install NAME"},
	{"", "stop", "to stop the management cluster: slipway down"},
	{"", "uninstall destroy", "to delete a cluster: slipway delete cluster NAME; to remove the management cluster: slipway reset"},
	{"", "generate template", "to print the objects of a new cluster: slipway create cluster NAME --dry-run -o yaml"},
	{"", "edit patch label annotate set replace update", "edit the output of: slipway get manifest CLUSTER; then run: slipway apply -f FILE"},
	{"", "diff", "to see the effects of a file: slipway plan -f FILE"},
	{"", "wait watch", "to wait for a cluster: slipway rollout status cluster/NAME"},
	{"", "events debug doctor diagnose", "to find the cause of a problem: slipway why cluster/NAME"},
	{"", "export kubeconfig", "for a kubeconfig: slipway get kubeconfig CLUSTER --merge; for logs: slipway support-bundle --help"},
	{"", "load", "to load an image into a cluster: slipway image load IMAGE --cluster NAME"},
	{"", "build", "to build a node image: slipway image build"},
	{"", "alpha pause resume restart", "for rollouts, see: slipway rollout --help"},
	{"", "web gui console", "to open the web UI: slipway ui"},
	{"", "rbac auth user users", "for users and their rights, see: slipway access --help"},
	{"", "rollback history", noRevisions},
	{"rollout", "undo history", noRevisions},
	{"get", "nodes node no", "each node has a Machine: slipway get machines"},
	{"get", "pods pod po", "kubectl lists the Pods of a cluster with the output of: slipway get kubeconfig CLUSTER"},
	{"get", "all events machinedeployment machineset machinepool kubeadmcontrolplane", "to see the objects of a cluster: slipway describe cluster NAME"},
	{"get", "maintenancepolicy maintenancepolicies maintenance", "to list the policies and their windows: kubectl get maintenancepolicies"},
	{"get", "helmreleaseproxy helmreleaseproxies releases", "to list the releases of a chart: slipway describe chart NAME"},
	{"get", "clustersettings settings", "run: kubectl get clustersettings; for the values of a cluster: slipway describe cluster NAME"},
	{"delete", "helmchartproxy chart", "to uninstall a chart from all of its clusters: kubectl delete helmchartproxy NAME"},
	{"describe", "machine host machinedeployment machineset machinepool kubeadmcontrolplane", "to see the state of any object: slipway why KIND/NAME"},
	{"delete", "machine node", "for fewer machines: slipway scale cluster NAME --workers 1; to replace one: kubectl delete machine NAME"},
	{"delete", "-f --filename --all", "delete each cluster by its name: slipway delete cluster NAME; for charts and policies, use kubectl delete"},
	{"delete cluster", "--all -A --all-namespaces", "delete each cluster by its name; to list them: slipway get clusters"},
	{"upgrade", "plan apply", "for Kubernetes: slipway upgrade cluster NAME --to VERSION --dry-run; for providers, see: slipway provider --help"},
	{"create", "host", "to add a host: slipway host add USER@ADDRESS"},
	{"create", "namespace ns clusterclass", "write the object into a file, and run: slipway create -f FILE"},
	{"create cluster", "-f --filename --config", "for a file with the objects of a cluster: slipway create -f FILE"},
	{"create cluster", "--template --values", "use a provider's --flavor, or a ClusterClass: slipway create cluster NAME --class CLASS --set KEY=VALUE"},
	{"create cluster", "--nodes --replicas --agents --servers", "to set the size: slipway create cluster NAME --control-planes 3 --workers 2"},
	{"scale cluster", "--replicas --nodes --count", "set one or both numbers with: slipway scale cluster NAME --workers 3 --control-planes 3"},
	{"up", "-d --daemon --background", "to run in the background: slipway up --detach"},
	{"move", "--to-directory", "clusters move into one encrypted file: slipway move --to-file FILE; to keep them here: slipway backup FILE"},
	{"move", "--from-directory", "only Slipway's own files can be imported: slipway move --from-file FILE --key KEY-FILE"},
	{"pivot", "--to --to-kubeconfig", "the target is the cluster that you name; for another management cluster: slipway move --to KUBECONFIG"},
}

const noRevisions = "to undo a change, apply the earlier file: slipway apply -f FILE"

func adviceFor(command *cobra.Command, word string) string {
	if kind := kindOfWord(word); kind != nil {
		word = kind.words[0]
	}
	path := strings.Join(pathOf(command), " ")
	for _, guess := range guesses {
		if guess.command == path && slices.Contains(strings.Fields(guess.words), word) {
			return guess.advice
		}
	}
	return ""
}
