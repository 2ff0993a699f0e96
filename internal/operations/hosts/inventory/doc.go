// SPDX-License-Identifier: Apache-2.0

// Package inventory adds, checks, releases and removes Hosts, and finds out beforehand whether they suffice for a cluster or a rollout.
//
// Only Add connects to hosts, to pin their keys and to test the login. Everything else is a request to the controllers.
package inventory
