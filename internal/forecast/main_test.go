// SPDX-License-Identifier: Apache-2.0

package forecast

import (
	"flag"
	"log"
	"testing"
)

// shortTests are those of make test. Nearly all tests here are scenarios that take seconds, so the exceptions are listed.
const shortTests = "^(TestGuard|TestForecastNewCluster|TestForecastMatchesOutcome|TestUpgradeInPlace|TestWaves|" +
	"TestSettingsPrecedeTheFirstMachine|TestARevertTakesASettingBack|TestHistoriesDoNotMatter)$"

func TestMain(m *testing.M) {
	flag.Parse()
	if run := flag.Lookup("test.run").Value; testing.Short() && run.String() == "" {
		if err := run.Set(shortTests); err != nil {
			log.Fatal(err)
		}
	}
	m.Run()
}
