// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"regexp"
	"slices"
	"strings"

	clusterv1 "github.com/slipway-project/slipway/api/core/v1beta2"
	"github.com/slipway-project/slipway/internal/engine"
	"github.com/slipway-project/slipway/internal/operations/inspection/diagnosis"
	"github.com/slipway-project/slipway/internal/system/phrase"
)

// lostConnection matches the cause that every condition of every Machine reports while its workload cluster is not
// connected, and that their owners list for each of them.
var lostConnection = regexp.MustCompile(`((?:` + engine.ErrNotConnected.Error() + `|no connection to Cluster ).*?)(?:; Machine \S+: |\n|$)`)

// stateConnectionOnce leaves a lost connection to the line with the root cause.
func (e *Explanation) stateConnectionOnce(root diagnosis.Problem) {
	found := lostConnection.FindStringSubmatch(root.Condition.Message)
	if found == nil && root.Condition.Reason != clusterv1.ConnectionDownReason {
		return
	}
	// A single mention may follow what the lost connection blocks.
	if len(lostConnection.FindAllString(root.Condition.Message, 2)) > 1 {
		e.RootCause = root.String() + ": " + phrase.OneLine(found[1])
	}
	for i := range e.Chain {
		condition := &e.Chain[i].Condition
		condition.Message = strings.Join(slices.DeleteFunc(strings.Split(condition.Message, "\n"), func(line string) bool {
			return line == root.Condition.Message || lostConnection.MatchString(line)
		}), "\n")
	}
}
