// SPDX-License-Identifier: Apache-2.0

// Package buildenv has the surroundings of all builds: their options and progress, the lock and the space of the cache, and hashes of inputs.
package buildenv
