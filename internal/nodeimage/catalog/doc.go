// SPDX-License-Identifier: Apache-2.0

// Package catalog finds the sources, in a checkout or in this program, and lists the Kubernetes versions that they can build.
package catalog
