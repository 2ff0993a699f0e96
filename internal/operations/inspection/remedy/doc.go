// SPDX-License-Identifier: Apache-2.0

// Package remedy explains why an object is not ready, with the commands to run next.
package remedy
