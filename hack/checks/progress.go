// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/system/files"
)

const progressFile = ".cache/shards.json"

// progress has the steps that have passed with a tree, so that an interrupted run can continue.
type progress struct {
	path string
	// code is the state of the tested files without Markdown, and all that with it.
	code, all state
	passes    map[string]pass
}

// state has no commit if the files are uncommitted.
type state struct{ hash, commit string }

// failedPrefix marks the entry of a shard that has failed.
const failedPrefix = "failed: "

type pass struct {
	Tree    string
	Seconds float64
	Ended   time.Time
	Results []result
}

func (r runner) readProgress() (p *progress, err error) {
	p = &progress{path: filepath.Join(r.checkout, progressFile)}
	p.passes = p.read()
	p.code.commit, p.all.commit = r.tree.commit(false), r.tree.commit(true)
	if p.code.hash, err = r.tree.hash(false); err == nil {
		p.all.hash, err = r.tree.hash(true)
	}
	return p, err
}

func (p *progress) stateOf(s shard) state {
	if s.Markdown {
		return p.all
	}
	return p.code
}

func (p *progress) read() map[string]pass {
	var passes map[string]pass
	if text, err := os.ReadFile(p.path); err != nil || json.Unmarshal(text, &passes) != nil || passes == nil {
		return map[string]pass{} // all steps run
	}
	return passes
}

func (p *progress) hasPassed(s shard, step step) bool {
	return p.passes[s.nameOf(step)].Tree == p.stateOf(s).hash
}

func (p *progress) hasFailed(s shard) bool {
	return p.passes[failedPrefix+s.Name].Tree == p.stateOf(s).hash
}

func (p *progress) passesOf(s shard) (passes []pass) {
	for _, step := range s.Steps {
		if p.hasPassed(s, step) {
			passes = append(passes, p.passes[s.nameOf(step)])
		}
	}
	return passes
}

// add writes the end of a step at once, so that not even SIGKILL loses it. It keeps the passes that another run has written meanwhile.
func (p *progress) add(s shard, o outcome) error {
	name, entry := o.Name, pass{Tree: p.stateOf(s).hash, Seconds: o.wall.Seconds(), Ended: time.Now().Truncate(time.Second), Results: o.results}
	if o.failed() {
		name, entry.Results = failedPrefix+s.Name, nil
	}
	all := p.read()
	p.passes[name], all[name] = entry, entry
	text, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return errors.Join(os.MkdirAll(filepath.Dir(p.path), 0o755), files.Replace(p.path, text, 0o644))
}

// sumOf returns the passes of several steps as one.
func sumOf(passes []pass) (sum pass) {
	for _, p := range passes {
		sum.Seconds, sum.Results = sum.Seconds+p.Seconds, append(sum.Results, p.Results...)
		if p.Ended.After(sum.Ended) {
			sum.Ended = p.Ended
		}
	}
	return sum
}
