// SPDX-License-Identifier: Apache-2.0

package foreign

// SSHLoginRefused reports that a server has accepted none of the keys.
func SSHLoginRefused(err error) bool {
	return errorHasFold(err, "unable to authenticate", "too many authentication failures")
}

// JumpTargetRefused reports ECONNREFUSED in the message of a jump host, which has the words of its system.
func JumpTargetRefused(message string) bool { return textHas(message, "refused") }
