// SPDX-License-Identifier: Apache-2.0

package plan

import "slices"

// Together returns writes to a workload cluster as a group, which the engine sends at once. None of them may depend on another one.
// Other kinds of actions keep their order.
func Together(actions ...Action) []Action {
	actions = slices.Clone(actions)
	for i := 1; i < len(actions); i++ {
		switch action := actions[i].(type) {
		case Create:
			action.WithPrevious = true
			actions[i] = action
		case Apply:
			action.WithPrevious = true
			actions[i] = action
		case Patch:
			action.WithPrevious = true
			actions[i] = action
		}
	}
	return actions
}

// FirstGroup returns the first action, and those that go together with it.
func FirstGroup(actions []Action) []Action {
	count, cluster := 1, actions[0].Target().Cluster
	for cluster.Name != "" && count < len(actions) && goesWithPrevious(actions[count]) && actions[count].Target().Cluster == cluster {
		count++
	}
	return actions[:count]
}

func goesWithPrevious(action Action) bool {
	switch action := action.(type) {
	case Create:
		return action.WithPrevious
	case Apply:
		return action.WithPrevious
	case Patch:
		return action.WithPrevious
	}
	return false
}
