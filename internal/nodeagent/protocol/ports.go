// SPDX-License-Identifier: Apache-2.0

package protocol

// The command "ports ADDRESS" prints PortsListening, and then a line such as udp/8483 for each port at which a trial's packet arrives.
// For each line of its input, with words such as udp/10.0.0.1:8483, it sends these packets and prints PortsSent.
const PortsListening, PortsSent = "listening", "sent"

// MirroredUDP in place of udp in such a word sends the packet from the port to which it goes.
const MirroredUDP = "mirrored"
