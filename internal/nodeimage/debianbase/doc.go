// SPDX-License-Identifier: Apache-2.0

// Package debianbase installs the Debian packages of images into the cache, and extracts single programs with their libraries.
package debianbase
