// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/slipway-project/slipway/internal/system/files"
)

const (
	passedFile = ".cache/shards.json"
	// stepLimit ends a step that hangs.
	stepLimit = 90 * time.Minute
)

// passed has the steps that have passed, by "shard/step".
type passed map[string]pass

type pass struct {
	Tree    string
	Seconds float64
}

// runShards runs the named shards, or all.
func (r runner) runShards(ctx context.Context, l *list, names []string) error {
	for _, name := range names {
		if !slices.Contains(l.shardNames(), name) {
			return fmt.Errorf("there is no shard %q; the shards are: %s", name, strings.Join(l.shardNames(), " "))
		}
	}
	shards := slices.DeleteFunc(l.Shards, func(s shard) bool { return len(names) > 0 && !slices.Contains(names, s.Name) })
	hash, err := r.tree.hash()
	if err != nil {
		return err
	}
	done := passed{}
	if text, err := r.tree.read(passedFile); err != nil || json.Unmarshal(text, &done) != nil {
		done = passed{} // all steps run
	}
	var all []outcome
	rows := "SHARD\tRESULT\tSTEPS\tFROM EARLIER RUNS\tMINUTES\n"
	for _, s := range shards {
		missing := slices.DeleteFunc(slices.Clone(s.Steps), func(step step) bool { return done[s.Name+"/"+step.Name].Tree == hash })
		outcomes, err := r.runShard(ctx, s, missing, done, hash)
		if err != nil {
			return err
		}
		all = append(all, outcomes...)
		rows += s.row(outcomes, done, hash, len(s.Steps)-len(missing))
	}
	fmt.Fprintln(r.out, "\n== summary")
	failure := r.printFailures(slices.DeleteFunc(all, func(o outcome) bool { return o.interrupted }))
	table := tabwriter.NewWriter(r.out, 0, 0, 3, ' ', 0)
	fmt.Fprint(table, rows)
	if failure == nil && ctx.Err() != nil {
		failure = errReported
	}
	if failure != nil {
		defer fmt.Fprintln(r.out, "The same command continues with the steps that have not passed.")
	} else if len(all) == 0 {
		defer fmt.Fprintf(r.out, "All steps have passed with this tree. To repeat them: rm %s\n", passedFile)
	}
	return errors.Join(failure, table.Flush())
}

// runShard records each pass at once, so that not even SIGKILL loses it.
func (r runner) runShard(ctx context.Context, s shard, missing []step, done passed, hash string) (outcomes []outcome, err error) {
	if len(missing) > 0 && s.Prepare != "" {
		missing = slices.Insert(missing, 0, step{Name: "prepare", Run: s.Prepare, Required: true})
	}
	for _, step := range missing {
		if ctx.Err() != nil {
			break
		}
		step.Name = s.Name + "/" + step.Name
		limited, cancel := context.WithTimeoutCause(ctx, stepLimit, fmt.Errorf("it has taken %s", stepLimit))
		o := r.runStep(limited, step)
		cancel()
		o.interrupted = o.failed() && ctx.Err() != nil
		if outcomes = append(outcomes, o); o.failed() {
			if step.Required {
				break
			}
			continue
		}
		done[step.Name] = pass{hash, o.wall.Seconds()}
		text, _ := json.MarshalIndent(done, "", "  ")
		path := filepath.Join(r.tree.root, passedFile)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), files.Replace(path, text, 0o644)); err != nil {
			return outcomes, err
		}
	}
	return outcomes, nil
}

// row returns the shard's line of the table. Its minutes count the steps that have passed, without the preparation.
func (s shard) row(outcomes []outcome, done passed, hash string, earlier int) string {
	count, seconds := 0, 0.0
	for _, step := range s.Steps {
		if pass := done[s.Name+"/"+step.Name]; pass.Tree == hash {
			count, seconds = count+1, seconds+pass.Seconds
		}
	}
	result := "interrupted"
	switch {
	case count == len(s.Steps):
		result = "passed"
	case slices.ContainsFunc(outcomes, func(o outcome) bool { return o.failed() && !o.interrupted }):
		result = "FAILED"
	case len(outcomes) == 0:
		result = "not started"
	}
	return fmt.Sprintf("%s\t%s\t%d/%d\t%d\t%.1f\n", s.Name, result, count, len(s.Steps), earlier, seconds/60)
}
