// SPDX-License-Identifier: Apache-2.0

// Package webhook serves API version v1beta1 to a Kubernetes API server: it converts objects, and validates writes in
// that version by the rules of v1beta2. Requests in v1beta2 pass no admission webhook.
//
// slipway up serves Handler with certificates of its data directory. For other management clusters, Server keeps an
// authority in a Secret, and publishes it in the CRDs.
package webhook
