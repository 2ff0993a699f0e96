// SPDX-License-Identifier: Apache-2.0

package foreign

import "strings"

// cutMark ends the text of a runtime extension that was too long.
const cutMark = " ..."

// CutExtensionText limits the text of a runtime extension to a number of bytes.
func CutExtensionText(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + cutMark
}

// BeforeCut returns a message up to the place where CutExtensionText has cut the text in it; empty if it has not.
func BeforeCut(message string) string { return message[:max(strings.LastIndex(message, cutMark), 0)] }
