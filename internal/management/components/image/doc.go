// SPDX-License-Identifier: Apache-2.0

// Package image takes a program out of a container image in a registry, without a container engine.
package image
