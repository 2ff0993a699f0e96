// SPDX-License-Identifier: Apache-2.0

// Command cloudcontroller stands in for the cloud controller manager of AWS in a Pod of the workload cluster. It gives each new
// Node the provider ID, the zone and the address of its instance, removes its taint, and deletes the Nodes of terminated instances.
// Its argument is the URL of the simulator.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net/http"
	"os"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

const uninitializedTaint = "node.cloudprovider.kubernetes.io/uninitialized"

type instance struct{ ID, Zone, Address string }

func main() {
	config, err := rest.InClusterConfig()
	if err != nil {
		log.Fatal(err)
	}
	nodes := corev1client.NewForConfigOrDie(config).Nodes()
	for ; ; time.Sleep(2 * time.Second) {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		if err := reconcile(ctx, nodes, os.Args[1]); err != nil {
			log.Print(err)
		}
		cancel()
	}
}

func reconcile(ctx context.Context, nodes corev1client.NodeInterface, cloud string) error {
	// The Nodes come first, so that each of them is older than the list of instances.
	list, err := nodes.List(ctx, metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		return err
	}
	instances, err := readInstances(ctx, cloud)
	if err != nil {
		return err
	}
	var errs []error
	for _, node := range list.Items {
		switch its, exists := instances[node.Name]; {
		case exists && slices.ContainsFunc(node.Spec.Taints, isUninitialized):
			errs = append(errs, initialize(ctx, nodes, &node, its))
		case !exists && !slices.ContainsFunc(node.Status.Conditions, isReady):
			errs = append(errs, nodes.Delete(ctx, node.Name, metav1.DeleteOptions{}))
		}
	}
	return errors.Join(errs...)
}

func isUninitialized(taint corev1.Taint) bool { return taint.Key == uninitializedTaint }

func isReady(condition corev1.NodeCondition) bool {
	return condition.Type == corev1.NodeReady && condition.Status == corev1.ConditionTrue
}

// readInstances returns the instances by their private DNS names.
func readInstances(ctx context.Context, cloud string) (map[string]instance, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, cloud+"/instances", nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var instances map[string]instance
	return instances, json.NewDecoder(response.Body).Decode(&instances)
}

// initialize removes the taint last, so that a failure is repeated.
func initialize(ctx context.Context, nodes corev1client.NodeInterface, node *corev1.Node, its instance) error {
	node.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: its.Address}, {Type: corev1.NodeInternalDNS, Address: node.Name}}
	node, err := nodes.UpdateStatus(ctx, node, metav1.UpdateOptions{})
	if err != nil {
		return err
	}
	node.Spec.ProviderID = "aws:///" + its.Zone + "/" + its.ID
	node.Spec.Taints = slices.DeleteFunc(node.Spec.Taints, isUninitialized)
	metav1.SetMetaDataLabel(&node.ObjectMeta, corev1.LabelTopologyZone, its.Zone)
	_, err = nodes.Update(ctx, node, metav1.UpdateOptions{})
	return err
}
