// SPDX-License-Identifier: Apache-2.0

// Package nodeimage builds the binaries and images of a cluster without pulling any image: the
// Kubernetes binaries of a version, the node image that runs them (slipway/node:<version>), the image
// of the load balancer (slipway/haproxy) and the image of the pod network's agent
// (slipway.dev/network), which other node images need. For hosts it packs the same programs and images into
// bundles (package bundles), without a container engine and also for another architecture.
//
// This package assembles the images; package parts obtains their programs, such as Kubernetes or etcd. Each part has the first origin
// that works: the installed package of slipway, the official release (package releases), or its sources.
// The sources are Go modules, pinned in go.sum: one for each Kubernetes minor version (v1.37/) with a
// separate module for CoreDNS, one for the container runtime (runtime/: containerd, network plugins, pause)
// and one each for the add-ons (addons/) and the agents of the pod network (../podnetwork) and of nodes (../nodeagent). Go's checksum database verifies
// patch releases of Kubernetes other than the pinned one. Everything else comes from Debian packages
// (packages debian and debianbase).
//
// These packages own the build cache (package buildenv). Programs of the requested version in the cache stay
// in use whatever their origin is, so builds need a network only for missing parts, and a Go toolchain only
// to compile them.
//
// It writes only to the cache and to the image store of the Docker engine. It does not use the
// management cluster, start containers or select the versions of machines.
package nodeimage
