// SPDX-License-Identifier: Apache-2.0

// Package proxies applies the environment variables HTTP_PROXY, HTTPS_PROXY and NO_PROXY to connections to clusters.
//
// A company's proxy leads to other networks and cannot reach this machine and its containers. Clients therefore connect to
// these directly, whether NO_PROXY lists them or not. All other servers follow the variables.
package proxies
