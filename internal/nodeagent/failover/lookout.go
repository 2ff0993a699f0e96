// SPDX-License-Identifier: Apache-2.0

package failover

import (
	"cmp"
	"errors"
	"fmt"
	"log"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/slipway-project/slipway/internal/nodeagent/kubeapi"
	"github.com/slipway-project/slipway/internal/nodeagent/node"
)

const (
	// dialLimit covers several SYNs.
	dialLimit = 4 * time.Second
	// pausePerNode keeps the cost of the lists independent of the cluster's size.
	pausePerNode = 20 * time.Millisecond

	notReadyPatch = `{"metadata":{"resourceVersion":%q},"status":{"conditions":[{"type":"Ready","status":"False","reason":"NodeUnreachable",` +
		`"message":"the node neither renews its Lease nor answers on the kubelet's port","lastTransitionTime":%q}]}}`
)

// lookout marks the Pods of a dead node as not ready. Kubernetes does the same after 50 seconds, which begin again with each new leader of
// kube-controller-manager. It cannot be faster, because it does not distinguish a dead node from a kubelet whose connection hangs.
type lookout struct {
	own, admin kubeapi.Client
	answers    func(address string) bool
	beats      map[string]*heartbeat
}

// heartbeat is the last renewal of a Node's Lease. seen is by the local clock, because that of the node may be wrong.
type heartbeat struct {
	renewTime string
	seen      time.Time
	handled   bool
}

// object has the used fields of Leases, Nodes and Pods.
type object struct {
	Metadata struct {
		Name, Namespace, ResourceVersion string
		Annotations                      map[string]string
	}
	Spec struct {
		RenewTime            string
		LeaseDurationSeconds int
	}
	Status struct {
		Conditions      []condition
		Addresses       []struct{ Type, Address string }
		DaemonEndpoints struct{ KubeletEndpoint struct{ Port int } }
	}
}

type condition struct{ Type, Status string }

func (o object) ready() bool { return slices.Contains(o.Status.Conditions, condition{"Ready", "True"}) }

func (l *lookout) step(n *node.Node) error {
	if err := cmp.Or(l.own.Load(n.Tree, kubeapi.KubeletConfig), l.admin.Load(n.Tree, kubeapi.AdminConfig)); err != nil {
		return err
	}
	// This read needs etcd's quorum, so a control plane that is cut off judges no node.
	var leases struct{ Items []object }
	api := l.admin.At(l.own.Server)
	if err := api.Get("/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases", &leases); err != nil {
		return err
	}
	silent := l.silentNodes(leases.Items, n.Now())
	problems := make([]error, len(silent))
	var group sync.WaitGroup
	for i, name := range silent {
		beat := l.beats[name]
		group.Go(func() { beat.handled, problems[i] = l.withdraw(api, name, n.Now()) })
	}
	group.Wait()
	n.Sleep(time.Duration(len(leases.Items)) * pausePerNode)
	return errors.Join(problems...)
}

// silentNodes returns none if most fall silent at once. The fault is then more likely that of the control plane.
func (l *lookout) silentNodes(leases []object, now time.Time) (names []string) {
	beats := map[string]*heartbeat{}
	for _, lease := range leases {
		name := lease.Metadata.Name
		beats[name] = l.beats[name]
		if beats[name] == nil || beats[name].renewTime != lease.Spec.RenewTime {
			beats[name] = &heartbeat{renewTime: lease.Spec.RenewTime, seen: now}
		}
		// A kubelet renews after a quarter of the duration. It gets half as long again: 15 seconds by default.
		if !beats[name].handled && now.Sub(beats[name].seen) > time.Duration(lease.Spec.LeaseDurationSeconds)*time.Second*3/8 {
			names = append(names, name)
		}
	}
	l.beats = beats
	if 2*len(names) > len(leases) {
		return nil
	}
	return names
}

// withdraw leaves the Node to Kubernetes, so no eviction or repair begins earlier. A kubelet that returns corrects its Pods.
func (l *lookout) withdraw(api kubeapi.Client, name string, now time.Time) (done bool, err error) {
	var silent object
	if err := api.Get("/api/v1/nodes/"+name, &silent); err != nil || !silent.ready() {
		return err == nil, err
	}
	var addresses []string
	for _, address := range silent.Status.Addresses {
		if address.Type == "InternalIP" {
			addresses = append(addresses, net.JoinHostPort(address.Address, fmt.Sprint(silent.Status.DaemonEndpoints.KubeletEndpoint.Port)))
		}
	}
	if len(addresses) == 0 || slices.ContainsFunc(addresses, l.answers) {
		return false, nil
	}
	var pods struct{ Items []object }
	if err := api.Get("/api/v1/pods?fieldSelector=spec.nodeName%3D"+name, &pods); err != nil {
		return false, err
	}
	for _, pod := range pods.Items {
		// The controllers would take a mirror Pod that is not ready, on a Node that is, for a failure of that component.
		if meta := pod.Metadata; pod.ready() && meta.Annotations["kubernetes.io/config.mirror"] == "" {
			patch := fmt.Sprintf(notReadyPatch, meta.ResourceVersion, now.UTC().Format(time.RFC3339))
			err = cmp.Or(err, api.Patch("/api/v1/namespaces/"+meta.Namespace+"/pods/"+meta.Name+"/status", patch))
		}
	}
	if err == nil {
		log.Printf("Node %s does not answer, so its Pods have left their Services", name)
	}
	return err == nil, err
}

// answers is true for a refusal too: the kernel runs, and Pods serve without their kubelet.
func answers(address string) bool {
	connection, err := net.DialTimeout("tcp", address, dialLimit)
	if err == nil {
		_ = connection.Close()
		return true
	}
	failure, _ := errors.AsType[net.Error](err)
	return !errors.Is(err, syscall.EHOSTUNREACH) && (failure == nil || !failure.Timeout())
}
