// SPDX-License-Identifier: Apache-2.0

package webui

import (
	"mime"
)

// SetMediaTypes sets the types of the page's files for this process. The registry of Windows can name others, which browsers refuse.
func SetMediaTypes() {
	for extension, kind := range map[string]string{".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml"} {
		_ = mime.AddExtensionType(extension, kind) // all are valid
	}
}
