// SPDX-License-Identifier: Apache-2.0

// Package monitoring tests deploy/monitoring with promtool, and with a Prometheus that scrapes slipway up. It requires
// SLIPWAY_TEST_PROMETHEUS=1 and both programs in PATH; TestQueries also SLIPWAY_TEST_BINARIES.
package monitoring
