// SPDX-License-Identifier: Apache-2.0

package containers

// isUpgraded reports whether an engine with another ID than the recorded one is the same engine. Docker 20.10 derives
// its ID from a key file that later releases ignore, so an upgrade changes it. The management cluster's network keeps
// its own ID. An engine that was replaced long ago can have a network of that name, but not with that ID.
//
// Records of earlier versions lack the network's ID; then the engine must have the network and the recorded address.
func isUpgraded(recorded, engine Engine) bool {
	if recorded.ID == "" || engine.ID == "" || recorded.Name != engine.Name || engine.Network == "" {
		return false
	}
	if recorded.Network == "" {
		return recorded.Host == engine.Host
	}
	return recorded.Network == engine.Network
}
