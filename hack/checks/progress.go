// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"time"

	"github.com/slipway-project/slipway/internal/system/files"
)

const progressFile = ".cache/shards.json"

// progress has the steps that have passed with a tree, so that an interrupted run can continue.
type progress struct {
	path string
	// tree is the hash of the tested files.
	tree   string
	passes map[string]pass
}

type pass struct {
	Tree    string
	Seconds float64
	Ended   time.Time
	Results []result
}

func (r runner) readProgress() (p *progress, err error) {
	p = &progress{path: filepath.Join(r.checkout, progressFile)}
	p.passes = p.read()
	p.tree, err = r.tree.hash()
	return p, err
}

func (p *progress) read() map[string]pass {
	var passes map[string]pass
	if text, err := os.ReadFile(p.path); err != nil || json.Unmarshal(text, &passes) != nil || passes == nil {
		return map[string]pass{} // all steps run
	}
	return passes
}

func (p *progress) has(step string) bool { return p.passes[step].Tree == p.tree }

func (p *progress) passesOf(s shard) (passes []pass) {
	for _, step := range s.Steps {
		if p.has(s.nameOf(step)) {
			passes = append(passes, p.passes[s.nameOf(step)])
		}
	}
	return passes
}

// add writes a pass at once, so that not even SIGKILL loses it. It keeps the passes that another run has written meanwhile.
func (p *progress) add(o outcome) error {
	added := map[string]pass{o.Name: {Tree: p.tree, Seconds: o.wall.Seconds(), Ended: time.Now().Truncate(time.Second), Results: o.results}}
	all := p.read()
	maps.Copy(p.passes, added)
	maps.Copy(all, added)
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
