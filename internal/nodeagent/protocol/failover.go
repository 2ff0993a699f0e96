// SPDX-License-Identifier: Apache-2.0

package protocol

// FailoverUnit runs on the control planes of clusters that have several.
const FailoverUnit = "slipway-failover.service"
