// SPDX-License-Identifier: Apache-2.0

package sourcetree

import (
	"regexp"
	"strings"
	"testing"
)

// maxManualWords is about the size of k0s's manual. Words count as for wc -w, with tables and examples.
const maxManualWords = 60_000

// pageForUsers leaves out the generated reference, the decisions and the pages for developers.
var pageForUsers = regexp.MustCompile(`^docs/([^/]+|(start|guides|concepts)/.+)\.md$`)

func TestManualIsShort(t *testing.T) {
	words := 0
	for _, page := range files(t, pageForUsers.MatchString) {
		words += len(strings.Fields(read(t, page)))
	}
	if words > maxManualWords {
		t.Errorf("the pages for users have %d words, at most %d: explain each subject on one page, and link to it", words, maxManualWords)
	}
}
