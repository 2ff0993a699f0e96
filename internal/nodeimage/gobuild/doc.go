// SPDX-License-Identifier: Apache-2.0

// Package gobuild finds the toolchains for Go and C, and compiles programs reproducibly, with an estimate of the remaining time.
package gobuild
