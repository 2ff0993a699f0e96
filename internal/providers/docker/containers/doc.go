// SPDX-License-Identifier: Apache-2.0

// Package containers manages the Docker objects of one management cluster: its network, load balancers and node
// containers. It uses the Docker API (Docker Engine API 1.40 or later, or Podman's Docker-compatible socket).
//
// Reads (Machine, LoadBalancer, Network, Image, BootState, Orphans, ...) return facts for observers. A nil error with
// Exists false means that the object does not exist; an error means that its state is unknown. Writes (CreateMachine,
// DeleteMachine, UpdateLoadBalancer, DeleteNetwork, ...) perform one operation. Each can be repeated after a crash at
// any point, because it finds existing objects by name and label.
//
// With Options.RecordPath the package records in a file which engine runs the containers, and refuses any other
// engine.
//
// The package makes no decisions and does not access the management cluster's API. A client never adopts, changes or
// deletes containers, volumes or networks without the labels of its ID. Client.For serves moved clusters, which keep
// the ID of their first management cluster.
package containers
