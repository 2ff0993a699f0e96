// SPDX-License-Identifier: Apache-2.0

// Package hooks has the requests and responses of Cluster API's Runtime SDK, and the pure rules for them. Package
// engine/extensions makes the calls (docs/adr/0054-runtime-extensions.md).
package hooks
