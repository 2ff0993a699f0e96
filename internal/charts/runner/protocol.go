// SPDX-License-Identifier: Apache-2.0

package runner

import (
	"bufio"
	"encoding/json"
	"io"
	"time"

	"github.com/slipway-project/slipway/internal/charts/sources"
	"github.com/slipway-project/slipway/internal/model/addons/helm"
)

// ChildArgument is the only argument of a child. Its input is a Job as a line of JSON, then the payload, and stays open for
// as long as the parent wants the result. Its output is Answers in JSON.
const ChildArgument = "__helm"

// OutOfMemory is in the error output of a child at its memory limit. Go's runtime uses the same words.
const OutOfMemory = "out of memory"

// Operation is the kind of a Job.
type Operation string

// Select finds a version in an index, and Settle marks an interrupted revision as failed. helm.Client describes the others.
const (
	Select    Operation = "select"
	Settle    Operation = "settle"
	Apply     Operation = "apply"
	Uninstall Operation = "uninstall"
	Render    Operation = "render"
)

// Job is the whole input of a child.
type Job struct {
	helm.Request
	Operation Operation
	Chart     helm.Chart
	Limits    Limits
	// Proxy leads to the workload cluster.
	Proxy string
	// Payload is an archive or an index.
	Payload     []byte `json:"-"`
	PayloadSize int
}

// Timeout is the time for each hook and each wait.
func (j Job) Timeout() time.Duration {
	if j.Options.Timeout == nil || j.Options.Timeout.Duration <= 0 {
		return 10 * time.Minute
	}
	return min(j.Options.Timeout.Duration, 24*time.Hour)
}

// Answer is the result of a Job.
type Answer struct {
	// Prepared reports that the chart's templates have ended. Another Answer follows.
	Prepared bool
	Error    *helm.Error
	Entry    sources.Entry
	Rendered helm.Rendered
}

func writeJob(input io.Writer, job Job) error {
	// The child gets no credentials of repositories.
	job.Source, job.PayloadSize = helm.Source{Name: job.Source.Name, Version: job.Source.Version}, len(job.Payload)
	if err := json.NewEncoder(input).Encode(job); err != nil {
		return err
	}
	_, err := input.Write(job.Payload)
	return err
}

// ReadJob reads the input of a child.
func ReadJob(input io.Reader) (job Job, err error) {
	reader := bufio.NewReader(input)
	line, err := reader.ReadBytes('\n')
	if err != nil {
		return job, err
	}
	if err := json.Unmarshal(line, &job); err != nil {
		return job, err
	}
	job.Payload = make([]byte, job.PayloadSize)
	_, err = io.ReadFull(reader, job.Payload)
	return job, err
}
