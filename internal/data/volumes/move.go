// SPDX-License-Identifier: Apache-2.0

package volumes

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/slipway-project/slipway/internal/model/volumes"
	"github.com/slipway-project/slipway/internal/model/volumes/volumetasks"
	"github.com/slipway-project/slipway/internal/nodeagent/protocol"
	"github.com/slipway-project/slipway/internal/providers/access"
)

// A first pass that takes longer than longPass is repeated, so that the last one has less to do.
const longPass, maxFirstPasses = time.Minute, 3

func (j *job) move(ctx context.Context) error {
	source, sourceErr := j.connect(ctx, j.Record.Source.Machine)
	target, err := j.connect(ctx, j.Record.Target.Machine)
	if err := cmp.Or(sourceErr, err); err != nil {
		return err
	}
	for range maxFirstPasses {
		began, before := time.Now(), int64(0)
		for _, v := range j.Record.Volumes {
			if err := j.transfer(ctx, source, target, v, before); err != nil {
				return err
			}
			before += v.Bytes
		}
		if j.Verb == volumetasks.LastPass || time.Since(began) < longPass {
			break
		}
	}
	return nil
}

// transfer gives both machines a new key. The data takes the direct way between them.
func (j *job) transfer(ctx context.Context, source, target access.Node, v volumetasks.Volume, before int64) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	last, seed := j.Verb == volumetasks.LastPass, make([]byte, ed25519.SeedSize)
	_, _ = rand.Read(seed) // it never fails
	var port atomic.Int64
	starting, listens := context.WithCancel(ctx)
	defer listens()
	received := make(chan error, 1)
	go func() {
		_, err := j.run(ctx, target, session{
			VolumeJob: protocol.VolumeJob{Verb: "receive", Folders: []string{v.Folder}, Last: last, Seed: seed, Address: target.Address},
			onReport: func(report protocol.VolumeReport) {
				if report.Port != 0 {
					port.Store(int64(report.Port))
					listens()
				}
			},
		})
		received <- err
		if err != nil || port.Load() == 0 {
			time.AfterFunc(time.Second, cancel) // the sender may have the better explanation
		}
	}()
	sent, err := j.run(ctx, source, session{
		VolumeJob: protocol.VolumeJob{Verb: "send", Folders: []string{volumes.FolderOf(&v.Old)}, Last: last, Stopped: last, Fenced: j.Record.Fenced, Seed: seed},
		onReport:  func(report protocol.VolumeReport) { j.progress(before + report.Done) },
		address: func() string {
			<-starting.Done()
			return net.JoinHostPort(target.Address, fmt.Sprint(port.Load()))
		},
	})
	j.result.Sent += sent.Sent
	if err == nil {
		return <-received
	}
	// The failure of one side breaks the connection of the other. A receiver succeeds without a port if an earlier process has completed the copy.
	select {
	case cause := <-received:
		neverListened := port.Load() == 0
		receiverFailed := cause != nil && (ctx.Err() != nil || reasonOf(cause) != protocol.Interrupted)
		if neverListened || receiverFailed {
			return cause
		}
	case <-time.After(2 * time.Second):
	}
	return err
}

func (j *job) remove(ctx context.Context, machine string, folders []string) error {
	_, err := j.runOn(ctx, machine, session{VolumeJob: protocol.VolumeJob{Verb: "remove", Folders: folders, Stopped: true}})
	return err
}
