// SPDX-License-Identifier: Apache-2.0

package network

// EncryptionImage is the series of the Pod network's agent that can encrypt, and serve load balancers on the nodes' addresses.
const EncryptionImage = "slipway.dev/network:v0.3"
