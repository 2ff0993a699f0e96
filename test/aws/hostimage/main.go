// SPDX-License-Identifier: Apache-2.0

// Command hostimage builds the image of the test's host, for which the test's own network lacks a mirror. Run it in the root of the
// repository.
package main

import (
	"context"
	"log"

	"github.com/slipway-project/slipway/test/testhosts"
)

func main() {
	if err := testhosts.EnsureImage(context.Background(), "."); err != nil {
		log.Fatal(err)
	}
}
