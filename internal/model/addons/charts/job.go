// SPDX-License-Identifier: Apache-2.0

package charts

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/slipway-project/slipway/internal/model/addons/helm"
	"github.com/slipway-project/slipway/internal/model/objects/facts"
	"github.com/slipway-project/slipway/internal/model/plan"
)

// System names the operator that runs Helm in the background.
const System = "helm"

// Verb is the work of a job.
type Verb string

// The verbs of Run. Cancel ends the running job of the object.
const (
	Resolve   Verb = "look up the version of"
	Apply     Verb = "install or upgrade"
	Settle    Verb = "end the interrupted operation on"
	Uninstall Verb = "uninstall"
	Cancel    Verb = "stop the work on"
)

// SuccessorFails begins the error of an Uninstall that has not started.
const SuccessorFails = "the earlier release stays, because its successor would fail: "

// TimedOut is a fact of a release whose failure is the end of Helm's wait for Pods or hooks.
const TimedOut facts.Name = "HelmTimedOut"

// Run starts a job for an object, unless it has a running one.
type Run struct {
	Object plan.Ref
	Verb   Verb
	// Inputs identifies everything whose change deserves another attempt at once.
	Inputs string
	// Attempt distinguishes repetitions, which the engine would otherwise delay further.
	Attempt int
	// Request contains secrets.
	Request helm.Request `json:"-"`
}

// Target implements plan.Operation.
func (r Run) Target() plan.Ref { return r.Object }

func (r Run) String() string { return fmt.Sprintf("%s %s", r.Verb, r.Object) }

// Job is the last Run of an object in this process. A new process starts without, and finds the state in the workload cluster.
type Job struct {
	Verb   Verb
	Inputs string
	// Attempts and Failures count the runs with this Verb and these Inputs. A success resets Failures.
	Attempts, Failures int
	// Ended is zero while the job runs.
	Ended time.Time
	// Err is from the last attempt that has ended.
	Err *helm.Error
	// Chart is the result of Resolve.
	Chart helm.Chart
}

// Jobs reports on the jobs of this process.
type Jobs interface {
	// Job returns nil if an object has none.
	Job(object plan.Ref) *Job
	// Watch reports the end of each job for a kind, until the context ends.
	Watch(ctx context.Context, kind string, ended func(types.NamespacedName))
}

// Running reports whether a job, which may be nil, has not ended.
func (j *Job) Running() bool { return j != nil && j.Ended.IsZero() }

// Of reports whether a Run repeats a job, which may be nil.
func (j *Job) Of(run Run) bool { return j != nil && j.Verb == run.Verb && j.Inputs == run.Inputs }

// Failed ignores the wait for another process or for the cluster.
func (j *Job) Failed() bool {
	return j.Err != nil && j.Err.Reason != helm.ReasonReleaseBusy && j.Err.Reason != helm.ReasonClusterUnreachable
}

// RetryAt returns the earliest time for a repetition. Each failed upgrade runs the hooks and adds a revision, unlike a failed download.
func (j *Job) RetryAt() time.Time {
	const first = 10 * time.Second
	longest := 30 * time.Minute
	if !j.Failed() {
		longest = first
	} else if j.Err.Reason == helm.ReasonChartUnavailable || j.Err.Reason == helm.ReasonChartNotFound {
		longest = 2 * time.Minute
	}
	return j.Ended.Add(min(first<<min(j.Failures, 10), longest))
}
