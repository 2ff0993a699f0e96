// SPDX-License-Identifier: Apache-2.0

// Package oci writes layers and archives of images, and loads them into the container engine.
package oci
