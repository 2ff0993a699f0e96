// SPDX-License-Identifier: Apache-2.0

// Package supportbundle collects objects, events, explanations, versions and logs in one archive without secrets. No failure ends the
// collection; the archive lists the missing parts.
package supportbundle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/slipway-project/slipway/internal/model/plan"
	"github.com/slipway-project/slipway/internal/operations"
	"github.com/slipway-project/slipway/internal/operations/inspection/redaction"
	"github.com/slipway-project/slipway/internal/operations/inspection/remedy"
	"github.com/slipway-project/slipway/internal/providers/nodelogs"
	"github.com/slipway-project/slipway/internal/system/terminal"
)

// Options select the content, and limit it.
type Options struct {
	// Server is nil if the management cluster does not answer, and Unreachable has the cause.
	Server      *Server
	Unreachable error
	// Namespace and Cluster are empty for all.
	Namespace, Cluster string
	// Home is the data directory of the management cluster; empty if it is not on this machine. Status describes it.
	Home   string
	Status func(context.Context) (string, error)
	// Version is that of this program.
	Version string
	// Explain formats as slipway why does.
	Explain func(remedy.Explanation) string

	Tail, MaxMachines int
	// MaxMiB limits the files before compression.
	MaxMiB  int
	Timeout time.Duration
}

// Validate returns a usage error.
func (o Options) Validate() error {
	switch {
	case o.Tail < 1 || o.Tail > nodelogs.MaxLines:
		return operations.UsageErrorf("--tail must be from 1 to %d, not %d", nodelogs.MaxLines, o.Tail)
	case o.MaxMachines < 0:
		return operations.UsageErrorf("--max-machines must not be negative")
	case o.MaxMiB < 1 || o.MaxMiB > 1024:
		return operations.UsageErrorf("--max-size must be from 1 to 1024 (MiB), not %d", o.MaxMiB)
	case o.Timeout <= 0:
		return operations.UsageErrorf("--timeout must be positive")
	}
	return nil
}

// Bundle is the collected content.
type Bundle struct {
	Files map[string]string
	// Missing has one line for each cause.
	Missing []string
}

type collector struct {
	Options
	redactor *redaction.Redactor
	// objects and events are the selected ones, with their secrets.
	objects, events []*unstructured.Unstructured
	// unlearned has the namespaces with values that could not be read, or "" for all.
	unlearned map[string]bool

	mutex    sync.Mutex
	files    map[string]string
	size     int
	versions map[string]string
	// missing has the parts by their cause.
	missing map[string][]string
}

// Collect reads the most useful parts first, because the limits drop the last ones.
func Collect(ctx context.Context, options Options) Bundle {
	c := &collector{Options: options, unlearned: map[string]bool{}, files: map[string]string{}, missing: map[string][]string{}}
	c.versions = map[string]string{"slipway": fmt.Sprintf("%s (%s, %s/%s)", c.Version, runtime.Version(), runtime.GOOS, runtime.GOARCH)}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	// A part that hangs must leave time for the others.
	within := func(share time.Duration, collect func(context.Context)) {
		ctx, cancel := context.WithTimeout(ctx, c.Timeout/share)
		defer cancel()
		collect(ctx)
	}
	learner := redaction.NewLearner()
	if c.Server == nil {
		c.unlearned[""] = true
		c.miss("objects, events and the logs of machines", c.Unreachable)
	} else {
		within(2, func(ctx context.Context) { c.readObjects(ctx, learner) })
	}
	c.redactor = learner.Redactor()
	if c.Home != "" {
		within(8, c.addHome)
	}
	if c.Server != nil {
		within(8, c.addServer)
		within(8, c.addExplanations)
		c.addEvents(ctx)
		c.addObjects(ctx)
		c.addMachines(ctx)
	}
	return c.finish()
}

func (c *collector) finish() Bundle {
	if len(c.unlearned) > 0 {
		c.miss("the search for your secret values", errors.New("not all Secrets and objects could be read, so messages and logs can still quote their values"))
	}
	bundle := Bundle{Files: c.files}
	for cause, parts := range c.missing {
		slices.Sort(parts)
		bundle.Missing = append(bundle.Missing, terminal.EscapeLine(plan.JoinFirst(parts, 5, ", ")+": "+c.redactor.Text(cause)))
	}
	slices.Sort(bundle.Missing)
	c.files["missing.txt"] = cmp.Or(strings.Join(bundle.Missing, "\n"), "Nothing is missing.") + "\n"
	for _, name := range slices.Sorted(maps.Keys(c.versions)) {
		c.files["versions.txt"] += terminal.EscapeLine(name+": "+c.versions[name]) + "\n"
	}
	return bundle
}

// add appends redacted text to a file. Readers print the files on terminals.
func (c *collector) add(name, text string) {
	text = terminal.Escape(text)
	c.mutex.Lock()
	fits := c.size+len(text) <= c.MaxMiB<<20
	if fits {
		c.files[name] += text
		c.size += len(text)
	}
	c.mutex.Unlock()
	if !fits {
		c.miss(name, fmt.Errorf("the limit of %d MiB is reached; name a cluster, or raise --max-size", c.MaxMiB))
	}
}

// miss records a failure, and reports whether there was one.
func (c *collector) miss(part string, err error) bool {
	if err == nil {
		return false
	}
	cause := err.Error()
	if errors.Is(err, context.DeadlineExceeded) {
		cause = "the time has run out; raise --timeout"
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.missing[cause] = append(c.missing[cause], part)
	return true
}
