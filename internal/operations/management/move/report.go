// SPDX-License-Identifier: Apache-2.0

package move

import (
	"cmp"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// State is the result of a move for one unit.
type State string

// The results.
const (
	// Movable passed the checks of a dry run.
	Movable State = "Movable"
	// Moved is managed by the target, or is in the file.
	Moved State = "Moved"
	// Stayed was not touched.
	Stayed State = "Stayed"
	// RolledBack is managed by the source again.
	RolledBack State = "RolledBack"
	// Interrupted waits for a command that continues its move or rolls it back.
	Interrupted State = "Interrupted"
)

// Ref names an object.
type Ref struct{ Kind, Namespace, Name string }

func (r Ref) String() string {
	if r.Namespace == "" {
		return r.Kind + " " + r.Name
	}
	return r.Kind + " " + r.Namespace + "/" + r.Name
}

func refTo(o *unstructured.Unstructured) Ref { return Ref{o.GetKind(), o.GetNamespace(), o.GetName()} }

func compareRefs(a, b Ref) int {
	return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

// Result is the outcome for a Cluster, or for another object that moves by itself, such as a free Host.
type Result struct {
	Root Ref
	// Objects includes the root.
	Objects []Ref
	State   State
	// Copy means that the root is the paused copy of a move to this side, which a rollback deletes.
	Copy bool
	// Problem is the reason why it has not moved.
	Problem error
}

// Report is the outcome of a command.
type Report struct {
	Results []Result
	// Shared are copied, and stay in the source too.
	Shared []Ref
	// Left stay in the source only: unrelated objects in the selected namespaces, and referenced objects of other kinds.
	Left []Ref
	// Withdrawn describes the requests in a file that would have destroyed something.
	Withdrawn []string
}

func (m *mover) report() Report {
	var report Report
	shared, left := map[Ref]bool{}, maps.Clone(m.left)
	for _, o := range m.extras {
		shared[refTo(o)] = true
	}
	for _, j := range m.jobs {
		result := Result{Root: refTo(j.root), State: j.state, Copy: markOf(j.root).Phase == arriving, Problem: j.problem}
		for _, o := range j.members {
			result.Objects = append(result.Objects, refTo(o))
			delete(left, refTo(o))
		}
		if j.state == Moved || j.state == Movable {
			report.Withdrawn = append(report.Withdrawn, j.withdrawn...)
			for _, o := range j.shared {
				shared[refTo(o)] = true
			}
		}
		report.Results = append(report.Results, result)
	}
	maps.DeleteFunc(left, func(ref Ref, _ bool) bool { return shared[ref] })
	report.Shared, report.Left = slices.SortedFunc(maps.Keys(shared), compareRefs), slices.SortedFunc(maps.Keys(left), compareRefs)
	return report
}
