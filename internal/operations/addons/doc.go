// SPDX-License-Identifier: Apache-2.0

// Package addons has the decisions of commands that select the add-ons of a cluster and the addresses of its load balancer.
package addons
