// SPDX-License-Identifier: Apache-2.0

// Package moveprobe asks the controllers of a move's target whether they can take over the clusters. An answer also shows that
// they run, and are new enough for moves. Package probe answers.
package moveprobe
