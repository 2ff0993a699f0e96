// SPDX-License-Identifier: Apache-2.0

// Package workload connects to workload clusters. For each cluster it has one connection, which it creates in
// the background from the Secret <cluster>-kubeconfig, probes, and replaces when it fails; a cache of the
// Nodes; a summary of the add-ons; and a stream of changes.
//
// It makes no decisions about clusters or machines. It writes only on behalf of the engine, which uses its
// writers and its operator for etcd.
//
// # Life of a connection
//
// The first call of Reader, Writer or Probe for a cluster starts one goroutine. It reads the Secret, requests
// /readyz of the API server, fills the Node cache, and then probes every ten seconds. It retries every failure:
// a missing Secret, an invalid kubeconfig, a server that refuses, hangs or has a certificate of another CA.
// Probe and the errors report the cause. Retries start every half second, and slow down to every ten seconds
// after three minutes. So a new cluster is connected within half a second of its first answer, and a cluster
// that is down for a day costs little.
//
// While a cluster is settled and its Nodes are watched over HTTP/2, that watch replaces two of three probes. A
// ping follows ten seconds of silence, and fails after five more like a probe. After any other end of the watch,
// the next probe is sent.
//
// A probe that times out closes all connections to the server, because a half-open one (after a load balancer
// has forgotten it) would make the next probe fail too. A failed probe is repeated after two seconds. After
// five failures in a row, the connection is replaced.
//
// After each failed probe, the Secret is read again, because a new CA or address first shows as a failure.
// Until the next success, Reader and Writer return errors, so that callers do not wait for a server that does
// not answer. After three or more failures, a success also replaces the connection: the watch behind the cache
// may be in a long back-off by then, and a new list costs one request.
//
// A connection ends with its Cluster. The deletion is watched, and every attempt and every probe also checks
// that the Cluster exists, because a reconcile that started before the deletion may request the connection
// again.
//
// # Access to etcd
//
// Members of etcd and single API servers are reached by port-forwards through the cluster's API server, with
// one connection per Node. Each view reads the members again; only connections and the client certificate are
// reused. Settled clusters keep their connections between views. See docs/adr/0008.
package workload
