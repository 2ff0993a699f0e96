// SPDX-License-Identifier: Apache-2.0

// Package v1beta1 compares our API version v1beta1 with Cluster API's: its schemas, its conversion functions, and a client
// with its Go types. It is a separate Go module, so that no shipped module depends on Cluster API.
package v1beta1
