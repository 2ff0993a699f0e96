// SPDX-License-Identifier: Apache-2.0

package remedy

import (
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/diagnosis"
)

func (Advisor) forLostQuorum(cause diagnosis.Problem) []Suggestion {
	return []Suggestion{
		advice("if the machines can return, start them, and nothing is lost. Otherwise recover from a survivor or a snapshot; recent writes may be lost:"),
		run("slipway recover cluster %s%s", cause.GetName(), operations.NamespaceFlag(cause.GetNamespace())),
	}
}

func (Advisor) forRestore(cause diagnosis.Problem) []Suggestion {
	return []Suggestion{
		advice("follow the restore; if it cannot finish, add --again to start over:"),
		run("slipway recover cluster %s%s", cause.GetName(), operations.NamespaceFlag(cause.GetNamespace())),
	}
}
