// SPDX-License-Identifier: Apache-2.0

// Package machine reconciles Machines: it connects a Machine with its bootstrap object, its infrastructure
// object and its Node, and deletes them in order.
//
// It owns the bootstrap and infrastructure objects, copies their results to the Machine, finds the Node by its
// provider ID, and syncs labels, annotations and taints to it. It never creates bootstrap or infrastructure
// objects (the creator of the Machine does) and never touches a host. It sets the condition UpToDate only for
// Machines of a MachineDeployment; other owners set it themselves.
//
// # One apply for all fields of the Machine
//
// The finalizer, the owner, the cluster label, spec.bootstrap.dataSecretName and spec.providerID are written by
// one server-side apply, because an apply removes fields that it no longer contains. The status's
// initialization flags are set only after the spec has the corresponding fields, so clients that see a flag can
// use the field.
//
// # Deletion
//
// The steps are: wait for another control plane, wait for pre-drain hooks, drain the Node, detach volumes, wait
// for pre-terminate hooks, delete the infrastructure object, delete the bootstrap object, delete the Node and
// its Pods of DaemonSets, remove the finalizer. Each step derives its state from the observed objects, so it can be repeated after a
// crash. The steps for the Node are skipped if the whole cluster, the control plane or the last control-plane
// Machine is deleted; pre-terminate hooks are never skipped. A control plane does not count as deleted if it
// cannot be read, or if its last Machine still waits for a successor.
//
// A restore of etcd may undo a drain. So a worker that still has its host waits for the end of the restore, and then begins with
// the first step.
//
// The Machine must not disappear before its host, which the infrastructure object represents. Three cases are
// critical when that object seems not to exist:
//
//   - The cache is behind. So a deletion also reads missing objects from the API server.
//   - A MachineSet or control plane creates the object after this read, because it has not seen the deletion yet. The object
//     has the Machine as its controller. If the Machine is gone, the garbage collector deletes the object, and the provider
//     cleans up: it adds its finalizer before it creates a host. If the Machine still exists, the new object's event
//     triggers another reconcile.
//   - The object belongs to another Machine with the same reference. Then it is not deleted, and the second Machine is
//     blocked as long as both exist.
//
// If the API does not have the kind (there is no such CRD, or it serves a kind with another spelling), no
// object can exist and the deletion continues. If the CRD exists but implements no supported contract, or its
// objects cannot be listed, the deletion is blocked until a user resolves it.
//
// After the host is deleted, an unreachable workload cluster delays the deletion by at most
// nodeDeletionTimeoutSeconds, counted from the deletion or the last successful probe, whichever is later. The
// cluster's own node lifecycle controller removes the remaining Node. Before that, an unreachable cluster
// blocks the deletion until the timeouts for draining and volumes, which are unlimited by default, because the
// host may have the last copy of a workload's data. The condition Deleting names the annotation to continue
// without waiting.
//
// # Draining
//
// The Node is cordoned. Then each plan reads its Pods, the MachineDrainRules and the PodDisruptionBudgets
// again, because no events announce changes. plan_drainrules.go determines the order of Pods, package drains
// predicts whether the API server allows an eviction. The drain of a deletion only evicts Pods, and deletes none: users override a
// budget with the Machine's timeout or annotation, or delete the Pod. plan_drainblocks.go has the Pods for which a drain does not wait.
//
// A drain after which the Node returns first decides whether each Pod can leave; see plan_drainreturn.go.
//
// # Taints
//
// The Node's taints have no per-item field owners, so server-side apply cannot separate the Machine's taints
// from others. The annotation taints-from-machine records each taint from before it is added until after it is
// removed.
package machine
