// SPDX-License-Identifier: Apache-2.0

package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/slipway-project/slipway/internal/system/files"
)

// takeSlot returns the step of the full tier that this run of the gate adds, or nil if none rotates.
//
// The slot advances with each commit that changes the table of passes, so neither a repeated run nor a fix gets another one. Until the
// gate has passed with a slot, the machine also remembers it, because a fix may come with a new table. Such a slot is required.
func (r runner) takeSlot(l *list) (*step, error) {
	slots := slices.DeleteFunc(slices.Clone(l.Full), func(s shard) bool { return !s.Slot })
	if len(slots) == 0 {
		return nil, nil
	}
	remembered, _ := os.ReadFile(r.slotFile) // usually there is none
	at := slices.IndexFunc(slots, func(s shard) bool { return s.Name == strings.TrimSpace(string(remembered)) })
	repeated := at >= 0
	if !repeated {
		text, err := git(r.tree.root, "rev-list", "--count", "HEAD", "--", tableFile)
		if err != nil {
			return nil, err
		}
		changes, err := strconv.Atoi(text)
		if err != nil {
			return nil, err
		}
		at = changes % len(slots)
	}
	s := slots[at]
	if err := errors.Join(os.MkdirAll(filepath.Dir(r.slotFile), 0o755), files.Replace(r.slotFile, []byte(s.Name+"\n"), 0o644)); err != nil {
		return nil, fmt.Errorf("remember the slot: %w", err)
	}
	fmt.Fprintf(r.out, "The rotating slot of this run is %s.\n", s.Name)
	return &step{Required: repeated, Name: "slot " + s.Name, Run: strings.TrimSpace(s.Prepare + "\n" + s.Run)}, nil
}

func (r runner) releaseSlot() {
	_ = os.Remove(r.slotFile) // at worst, the next run repeats the slot
}
