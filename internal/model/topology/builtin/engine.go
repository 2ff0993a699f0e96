// SPDX-License-Identifier: Apache-2.0

package builtin

import "regexp"

// EngineSocket is the variable with which the control planes of containers mount the socket of their engine, as a pivot needs.
const EngineSocket = "engineSocket"

// SocketInNodes is not in /run, over which a node mounts another file system.
const SocketInNodes = "/docker.sock"

// engineSocket keeps the variable from being a way to mount any folder. The provider applies the administrator's policy as to every mount.
var engineSocket = regexp.MustCompile(`^/.*[.]sock$`)

// IsEngineSocket reports whether a path is a valid value of EngineSocket.
func IsEngineSocket(path string) bool { return engineSocket.MatchString(path) }
